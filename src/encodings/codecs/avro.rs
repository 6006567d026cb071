//! Avro schemas. The library parses them. Messages are converted by code of our own, straight to and from JSON: that limits the size of the
//! whole result for each source, and keeps decimals exact. The library limits only the nesting and single allocations, and for the whole process.

mod read;
#[cfg(test)]
mod tests;
mod write;

use std::collections::BTreeMap;

use apache_avro::Schema;
use apache_avro::schema::{InnerDecimalSchema, RecordField, UuidSchema};
use serde_json::{Value, json};

use crate::codecs::json::JsonTree;
use crate::codecs::time::TimeScale;
use crate::{Error, SchemaText};

/// Maximum nesting of a schema's JSON, which the library parses by recursion. A record within a record takes three or four levels.
const NESTING_MAX: usize = 100;

/// The attribute that hides a field's default from the library. That refuses schemas with a wrong default, which registries and writers accept.
const DEFAULT: &str = "syncline.default";

const MILLIS: i64 = 1_000;
const MICROS: i64 = 1_000_000;
const NANOS: i64 = 1_000_000_000;

/// A compiled Avro schema.
#[derive(Debug)]
pub(crate) struct AvroSchema {
    root: AvroType,
    /// The types with a name, and their full names.
    named: Vec<(String, AvroType)>,
}

#[derive(Debug)]
enum AvroType {
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    String,
    /// Bytes; so many if the size is fixed.
    Bytes(Option<usize>),
    /// A UUID in bytes; so many if the size is fixed.
    Uuid(Option<usize>),
    Decimal {
        precision: usize,
        scale: i64,
        size: Option<usize>,
    },
    /// A decimal that has its scale with it.
    BigDecimal,
    Time(TimeScale),
    Enum(Vec<String>),
    Array(Box<Self>),
    Map(Box<Self>),
    Union(Vec<Self>),
    Record(Vec<AvroField>),
    /// A place in [`AvroSchema::named`].
    Named(usize),
}

#[derive(Debug)]
struct AvroField {
    name: String,
    kind: AvroType,
    default: Option<JsonTree>,
}

impl AvroSchema {
    pub(crate) fn compile(schema: &SchemaText, references: &[SchemaText]) -> Result<Self, Error> {
        // As fields of one record the schemas are parsed in order, and each sees all types of those before it.
        let mut fields = Vec::new();
        for (place, source) in references.iter().chain([schema]).enumerate() {
            let parsed = serde_json::from_str(&source.text);
            let mut parsed: Value = parsed.map_err(|error| Error::new(format!("not JSON: {error}")))?;
            simplify(&mut parsed, 0)?;
            fields.push(json!({"name": format!("schema{place}"), "type": parsed}));
        }
        let all = Schema::parse(json!({"type": "record", "name": "SynclineSchemas", "fields": fields}));
        let Schema::Record(all) = all.map_err(|error| Error::new(error.to_string()))? else {
            unreachable!("a record is parsed as a record");
        };
        let (mut compiled, mut places) = (Self { root: AvroType::Null, named: Vec::new() }, BTreeMap::new());
        for field in &all.fields {
            compiled.root = compiled.add(&field.schema, &mut places)?;
        }
        Ok(compiled)
    }

    /// Converts a type. One with a name is stored, and its place is added to `places`.
    fn add(&mut self, schema: &Schema, places: &mut BTreeMap<String, usize>) -> Result<AvroType, Error> {
        let name = schema.name().filter(|_| !matches!(schema, Schema::Ref { .. }));
        let Some(name) = name.map(|name| name.fullname(None)) else { return self.convert(schema, places) };
        // A record may refer to itself, so it needs its place first.
        let place = self.named.len();
        self.named.push((name.clone(), AvroType::Null));
        places.insert(name, place);
        self.named[place].1 = self.convert(schema, places)?;
        Ok(AvroType::Named(place))
    }

    fn convert(&mut self, schema: &Schema, places: &mut BTreeMap<String, usize>) -> Result<AvroType, Error> {
        Ok(match schema {
            Schema::Null => AvroType::Null,
            Schema::Boolean => AvroType::Boolean,
            Schema::Int => AvroType::Int,
            Schema::Long => AvroType::Long,
            Schema::Float => AvroType::Float,
            Schema::Double => AvroType::Double,
            Schema::String | Schema::Uuid(UuidSchema::String) => AvroType::String,
            Schema::Bytes => AvroType::Bytes(None),
            Schema::Fixed(fixed) | Schema::Duration(fixed) => AvroType::Bytes(Some(fixed.size)),
            Schema::Uuid(UuidSchema::Bytes) => AvroType::Uuid(None),
            Schema::Uuid(UuidSchema::Fixed(fixed)) => AvroType::Uuid(Some(fixed.size)),
            Schema::Decimal(decimal) => AvroType::Decimal {
                precision: decimal.precision.get(),
                scale: i64::try_from(decimal.scale).unwrap_or(i64::MAX),
                size: match &decimal.inner {
                    InnerDecimalSchema::Bytes => None,
                    InnerDecimalSchema::Fixed(fixed) => Some(fixed.size),
                },
            },
            Schema::BigDecimal => AvroType::BigDecimal,
            Schema::Date => AvroType::Time(TimeScale::Date),
            Schema::TimeMillis => AvroType::Time(TimeScale::OfDay(MILLIS)),
            Schema::TimeMicros => AvroType::Time(TimeScale::OfDay(MICROS)),
            Schema::TimestampMillis => AvroType::Time(TimeScale::Instant(MILLIS)),
            Schema::TimestampMicros => AvroType::Time(TimeScale::Instant(MICROS)),
            Schema::TimestampNanos => AvroType::Time(TimeScale::Instant(NANOS)),
            Schema::LocalTimestampMillis => AvroType::Time(TimeScale::Local(MILLIS)),
            Schema::LocalTimestampMicros => AvroType::Time(TimeScale::Local(MICROS)),
            Schema::LocalTimestampNanos => AvroType::Time(TimeScale::Local(NANOS)),
            Schema::Enum(choice) => AvroType::Enum(choice.symbols.clone()),
            Schema::Array(array) => AvroType::Array(Box::new(self.add(&array.items, places)?)),
            Schema::Map(map) => AvroType::Map(Box::new(self.add(&map.types, places)?)),
            Schema::Union(union) => {
                let branches = union.variants().iter().map(|branch| self.add(branch, places));
                AvroType::Union(branches.collect::<Result<_, _>>()?)
            }
            Schema::Record(record) => {
                let fields = record.fields.iter().map(|field| self.convert_field(field, places));
                AvroType::Record(fields.collect::<Result<_, _>>()?)
            }
            Schema::Ref { name } => {
                let place = places.get(&name.fullname(None));
                AvroType::Named(*place.ok_or_else(|| Error::new(format!("there is no type `{name}`")))?)
            }
        })
    }

    fn convert_field(
        &mut self,
        field: &RecordField,
        places: &mut BTreeMap<String, usize>,
    ) -> Result<AvroField, Error> {
        let default = field.custom_attributes.get(DEFAULT);
        let default = default.and_then(|default| JsonTree::parse(default.to_string().as_bytes()).ok());
        Ok(AvroField { name: field.name.clone(), kind: self.add(&field.schema, places)?, default })
    }

    /// Returns the type that a name stands for, or else `kind` itself.
    fn resolve<'s>(&'s self, kind: &'s AvroType) -> &'s AvroType {
        if let AvroType::Named(place) = kind { &self.named[*place].1 } else { kind }
    }
}

/// Checks the nesting of a schema, and hides defaults and aliases from the library, which copies a type for each of its aliases.
fn simplify(schema: &mut Value, depth: usize) -> Result<(), Error> {
    if depth > NESTING_MAX {
        return Err(Error::new(format!("its JSON is nested deeper than {NESTING_MAX} levels")));
    }
    match schema {
        Value::Array(items) => items.iter_mut().try_for_each(|item| simplify(item, depth + 1)),
        Value::Object(members) => {
            members.remove("aliases");
            let default = members.remove("default");
            members.values_mut().try_for_each(|member| simplify(member, depth + 1))?;
            members.extend(default.map(|default| (DEFAULT.to_owned(), default)));
            Ok(())
        }
        _ => Ok(()),
    }
}
