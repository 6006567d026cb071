//! Converts Avro's binary encoding to JSON, in one pass.

use super::{AvroField, AvroSchema, AvroType};
use crate::Error;
use crate::codecs::decimal::ExactNumber;
use crate::codecs::json::{JsonOutput, descend};
use crate::codecs::varint::{read_count, read_long};

impl AvroSchema {
    /// Writes a message as JSON. Returns the full name of its type, if that has one.
    pub(crate) fn decode(&self, mut bytes: &[u8], output: &mut JsonOutput) -> Result<Option<String>, Error> {
        // A topic with several types of messages has a union of them.
        let kind = match &self.root {
            AvroType::Union(branches) => choose(branches, &mut bytes)?,
            kind => kind,
        };
        let mut reader = AvroReader { schema: self, bytes, output };
        reader.read(kind, 0)?;
        if !reader.bytes.is_empty() {
            return Err(Error::new(format!("{} bytes are left after its last field", reader.bytes.len())));
        }
        Ok(if let AvroType::Named(place) = kind { Some(self.named[*place].0.clone()) } else { None })
    }
}

/// Reads an index, and returns that branch of a union or symbol of an enum.
fn choose<'c, T>(choices: &'c [T], bytes: &mut &[u8]) -> Result<&'c T, Error> {
    choices.get(read_count(bytes)?).ok_or_else(|| Error::new("its union or enum has no such member"))
}

/// Takes `size` bytes, or as many as the length before them says.
fn take<'b>(bytes: &mut &'b [u8], size: Option<usize>) -> Result<&'b [u8], Error> {
    let size = size.map_or_else(|| read_count(bytes), Ok)?;
    bytes.split_off(..size).ok_or_else(|| Error::new("the message ends too early"))
}

/// Takes bytes like [`take`], and fails unless there are exactly `N`.
fn take_array<const N: usize>(bytes: &mut &[u8], size: Option<usize>) -> Result<[u8; N], Error> {
    take(bytes, size)?.try_into().map_err(|_length| Error::mismatch(&format!("{N} bytes")))
}

fn take_text<'b>(bytes: &mut &'b [u8]) -> Result<&'b str, Error> {
    str::from_utf8(take(bytes, None)?).map_err(|_invalid| Error::new("a text is not UTF-8"))
}

struct AvroReader<'r> {
    schema: &'r AvroSchema,
    /// The rest of the message.
    bytes: &'r [u8],
    output: &'r mut JsonOutput,
}

impl<'r> AvroReader<'r> {
    fn read(&mut self, kind: &'r AvroType, depth: usize) -> Result<(), Error> {
        match self.schema.resolve(kind) {
            AvroType::Record(fields) => self.read_record(fields, descend(depth)?),
            AvroType::Array(item) => self.read_blocks(item, false, descend(depth)?),
            AvroType::Map(value) => self.read_blocks(value, true, descend(depth)?),
            // No union is a branch of another, so this recursion ends too.
            AvroType::Union(branches) => {
                let branch = choose(branches, &mut self.bytes)?;
                self.read(branch, depth)
            }
            scalar => self.read_scalar(scalar),
        }
    }

    fn read_record(&mut self, fields: &'r [AvroField], depth: usize) -> Result<(), Error> {
        self.output.push("{")?;
        for field in fields {
            self.output.begin_member(&field.name)?;
            self.read(&field.kind, depth).map_err(|error| error.in_field(&field.name))?;
        }
        self.output.push("}")
    }

    /// Reads an array or a map: blocks that each begin with the number of their items, until an empty one.
    fn read_blocks(&mut self, item: &'r AvroType, is_map: bool, depth: usize) -> Result<(), Error> {
        self.output.push(if is_map { "{" } else { "[" })?;
        let mut index = 0;
        while let Some(count) = self.read_block_count()? {
            for _ in 0..count {
                if is_map {
                    self.output.begin_member(take_text(&mut self.bytes)?)?;
                    self.read(item, depth).map_err(Error::in_entry)?;
                } else {
                    self.output.begin_item()?;
                    self.read(item, depth).map_err(|error| error.in_item(index))?;
                }
                index += 1;
            }
        }
        self.output.push(if is_map { "}" } else { "]" })
    }

    fn read_block_count(&mut self) -> Result<Option<usize>, Error> {
        let count = read_long(&mut self.bytes)?;
        if count < 0 {
            // The size of the block in bytes, for readers that skip it.
            read_long(&mut self.bytes)?;
        }
        let count = usize::try_from(count.unsigned_abs()).unwrap_or(usize::MAX);
        self.output.check_room(count)?;
        Ok((count > 0).then_some(count))
    }

    fn read_scalar(&mut self, kind: &AvroType) -> Result<(), Error> {
        let (bytes, output) = (&mut self.bytes, &mut *self.output);
        match kind {
            AvroType::Null => output.push("null"),
            AvroType::Boolean => match take(bytes, Some(1))? {
                [0] => output.push("false"),
                [1] => output.push("true"),
                _ => Err(Error::mismatch("true or false")),
            },
            AvroType::Int => {
                let number = i32::try_from(read_long(bytes)?);
                output.push(&number.map_err(|_large| Error::mismatch("a number of 32 bits"))?.to_string())
            }
            AvroType::Long => output.push(&read_long(bytes)?.to_string()),
            AvroType::Float => output.write_float(f32::from_le_bytes(take_array(bytes, Some(4))?)),
            AvroType::Double => output.write_float(f64::from_le_bytes(take_array(bytes, Some(8))?)),
            AvroType::String => output.write_text(take_text(bytes)?),
            AvroType::Bytes(size) => output.write_bytes(take(bytes, *size)?),
            AvroType::Uuid(size) => {
                let uuid = apache_avro::Uuid::from_bytes(take_array(bytes, *size)?);
                output.write_text(&uuid.to_string())
            }
            AvroType::Decimal { scale, size, .. } => {
                output.push(&ExactNumber::from_bytes(take(bytes, *size)?, *scale)?.to_text())
            }
            AvroType::BigDecimal => {
                let mut both = take(bytes, None)?;
                let digits = take(&mut both, None)?;
                output.push(&ExactNumber::from_bytes(digits, read_long(&mut both)?)?.to_text())
            }
            AvroType::Time(scale) => {
                let count = read_long(bytes)?;
                match scale.format(count) {
                    Some(text) => output.write_text(&text),
                    None => output.push(&count.to_string()),
                }
            }
            AvroType::Enum(symbols) => output.write_text(choose::<String>(symbols, bytes)?),
            AvroType::Array(_)
            | AvroType::Map(_)
            | AvroType::Union(_)
            | AvroType::Record(_)
            | AvroType::Named(_) => {
                unreachable!("`read` has taken the types that have parts")
            }
        }
    }
}
