//! Converts JSON to Avro's binary encoding.

use super::{AvroField, AvroSchema, AvroType};
use crate::Error;
use crate::codecs::json::{JsonTree, descend};
use crate::codecs::time::TimeScale;
use crate::codecs::varint::{write_count, write_long};

/// Values that may be tried for a message, and more for each of its bytes. Unions within unions could otherwise take exponential time.
const STEPS: usize = 100_000;
const STEPS_A_BYTE: usize = 16;

/// Maximum bytes of a decimal of fixed size.
const PADDING_MAX: usize = 128;

impl AvroSchema {
    /// Converts a message, whose text had `json_bytes` bytes.
    pub(crate) fn encode(&self, value: &JsonTree, json_bytes: usize) -> Result<Vec<u8>, Error> {
        let steps_left = json_bytes.saturating_mul(STEPS_A_BYTE).saturating_add(STEPS);
        let mut writer = AvroWriter { schema: self, bytes: Vec::new(), steps_left, is_default: false };
        writer.write(&self.root, value, 0)?;
        Ok(writer.bytes)
    }
}

struct AvroWriter<'w> {
    schema: &'w AvroSchema,
    bytes: Vec<u8>,
    steps_left: usize,
    /// True while the default of a field is written. A schema has bytes and decimals as one character for each byte.
    is_default: bool,
}

impl<'w> AvroWriter<'w> {
    fn write(&mut self, kind: &'w AvroType, value: &JsonTree, depth: usize) -> Result<(), Error> {
        let steps_left = self.steps_left.checked_sub(1);
        self.steps_left = steps_left.ok_or_else(|| Error::new("its schema has too many ways to write it"))?;
        match self.schema.resolve(kind) {
            AvroType::Record(fields) => self.write_record(fields, value, descend(depth)?),
            AvroType::Union(branches) => self.write_union(branches, value, depth),
            AvroType::Array(kind) => {
                let items = value.to_list()?;
                self.begin_block(items.len());
                for (index, item) in items.iter().enumerate() {
                    self.write(kind, item, descend(depth)?).map_err(|error| error.in_item(index))?;
                }
                self.bytes.push(0);
                Ok(())
            }
            AvroType::Map(kind) => {
                let entries = value.to_map()?;
                self.begin_block(entries.len());
                for (key, entry) in entries {
                    self.write_bytes(key.as_bytes(), None)?;
                    self.write(kind, entry, descend(depth)?).map_err(Error::in_entry)?;
                }
                self.bytes.push(0);
                Ok(())
            }
            scalar => self.write_scalar(scalar, value),
        }
    }

    fn begin_block(&mut self, count: usize) {
        if count > 0 {
            write_count(count, &mut self.bytes);
        }
    }

    fn write_record(&mut self, fields: &'w [AvroField], value: &JsonTree, depth: usize) -> Result<(), Error> {
        let members = value.to_map()?;
        if let Some(name) = members.keys().find(|name| fields.iter().all(|field| field.name != **name)) {
            return Err(Error::new("the schema has no such field").in_field(name));
        }
        for field in fields {
            let written = match members.get(&field.name) {
                Some(member) => self.write(&field.kind, member, depth),
                None => self.write_default(field, depth),
            };
            written.map_err(|error| error.in_field(&field.name))?;
        }
        Ok(())
    }

    /// Writes a field that the message lacks: its default, or else null if it may be null.
    fn write_default(&mut self, field: &'w AvroField, depth: usize) -> Result<(), Error> {
        let was_default = std::mem::replace(&mut self.is_default, true);
        let written = self.write(&field.kind, field.default.as_ref().unwrap_or(&JsonTree::Null), depth);
        self.is_default = was_default;
        written.map_err(|_unfit| Error::new("it is missing, and the schema has no default that fits"))
    }

    /// Writes the first branch that fits. Floats and bytes are tried last: the first would round a number, the second take a word for Base64.
    fn write_union(&mut self, branches: &'w [AvroType], value: &JsonTree, depth: usize) -> Result<(), Error> {
        let schema = self.schema;
        let may_fit = |branch: &AvroType| matches!(branch, AvroType::Null) == (*value == JsonTree::Null);
        let mut candidates: Vec<_> =
            branches.iter().enumerate().filter(|(_, branch)| may_fit(branch)).collect();
        candidates.sort_by_key(|(_, branch)| match schema.resolve(branch) {
            AvroType::Float => 2,
            AvroType::Double | AvroType::Bytes(_) => 1,
            _ => 0,
        });
        let start = self.bytes.len();
        let mut errors = Vec::new();
        for (index, branch) in candidates {
            write_count(index, &mut self.bytes);
            let Err(error) = self.write(branch, value, depth) else { return Ok(()) };
            self.bytes.truncate(start);
            errors.push(error);
        }
        let only = errors.pop().filter(|_| errors.is_empty());
        Err(only.unwrap_or_else(|| Error::new("it fits no type of its union")))
    }

    fn write_scalar(&mut self, kind: &AvroType, value: &JsonTree) -> Result<(), Error> {
        match kind {
            AvroType::Bytes(size) | AvroType::Uuid(size) | AvroType::Decimal { size, .. }
                if self.is_default =>
            {
                let bytes: Result<Vec<u8>, _> = value.to_text()?.chars().map(u8::try_from).collect();
                self.write_bytes(&bytes.map_err(|_wide| Error::mismatch("bytes"))?, *size)?;
            }
            AvroType::Null if *value == JsonTree::Null => {}
            AvroType::Null => return Err(Error::mismatch("null")),
            AvroType::Boolean => self.bytes.push(u8::from(value.to_bool()?)),
            AvroType::Int => write_long(value.to_integer::<i32>()?.into(), &mut self.bytes),
            AvroType::Long => write_long(value.to_integer()?, &mut self.bytes),
            AvroType::Float => self.bytes.extend(value.to_float::<f32>()?.to_le_bytes()),
            AvroType::Double => self.bytes.extend(value.to_float::<f64>()?.to_le_bytes()),
            AvroType::String => self.write_bytes(value.to_text()?.as_bytes(), None)?,
            AvroType::Bytes(size) => self.write_bytes(&value.to_bytes()?, *size)?,
            AvroType::Uuid(size) => {
                let uuid = apache_avro::Uuid::try_parse(value.to_text()?);
                self.write_bytes(uuid.map_err(|_invalid| Error::mismatch("a UUID"))?.as_bytes(), *size)?;
            }
            AvroType::Decimal { precision, scale, size } => {
                let number = value.to_decimal()?.rescale(*scale)?;
                if number.count_digits() > *precision {
                    return Err(Error::new(format!("it has more than {precision} digits")));
                }
                self.write_bytes(&extend_sign(number.to_bytes(), *size), *size)?;
            }
            AvroType::BigDecimal => {
                let (number, mut both) = (value.to_decimal()?, Vec::new());
                let digits = number.to_bytes();
                write_count(digits.len(), &mut both);
                both.extend(digits);
                write_long(number.scale().into(), &mut both);
                self.write_bytes(&both, None)?;
            }
            AvroType::Time(scale) => write_long(to_count(*scale, value)?, &mut self.bytes),
            AvroType::Enum(symbols) => {
                let symbol = value.to_text()?;
                let index = symbols.iter().position(|known| known == symbol);
                write_count(index.ok_or_else(|| Error::mismatch("a symbol of its enum"))?, &mut self.bytes);
            }
            AvroType::Array(_)
            | AvroType::Map(_)
            | AvroType::Union(_)
            | AvroType::Record(_)
            | AvroType::Named(_) => {
                unreachable!("`write` has taken the types that have parts")
            }
        }
        Ok(())
    }

    /// Writes bytes of a fixed `size`, or else with their length before them.
    fn write_bytes(&mut self, bytes: &[u8], size: Option<usize>) -> Result<(), Error> {
        match size {
            Some(size) if size != bytes.len() => return Err(Error::mismatch(&format!("{size} bytes"))),
            Some(_) => {}
            None => write_count(bytes.len(), &mut self.bytes),
        }
        self.bytes.extend_from_slice(bytes);
        Ok(())
    }
}

/// Converts the text of a time, or the number that the schema counts in.
fn to_count(scale: TimeScale, value: &JsonTree) -> Result<i64, Error> {
    match (value, scale) {
        (JsonTree::Text(text), _) => scale.parse(text),
        (_, TimeScale::Date | TimeScale::OfDay(super::MILLIS)) => value.to_integer::<i32>().map(i64::from),
        _ => value.to_integer(),
    }
}

/// Widens an integer in two's complement to `size` bytes.
fn extend_sign(bytes: Vec<u8>, size: Option<usize>) -> Vec<u8> {
    let sign = if bytes.first().is_some_and(|first| *first >= 0x80) { 0xff } else { 0 };
    let missing = size.unwrap_or_default().min(PADDING_MAX).saturating_sub(bytes.len());
    std::iter::repeat_n(sign, missing).chain(bytes).collect()
}
