//! The conversions of Avro and Protobuf, which need their libraries.

mod avro;
mod decimal;
mod json;
mod protobuf;
mod time;
mod varint;

use crate::{DecodedMessage, Error, SchemaCodec};
pub(crate) use avro::AvroSchema;
use json::{JsonOutput, JsonTree};
pub(crate) use protobuf::ProtobufSchema;

impl SchemaCodec for AvroSchema {
    fn to_json(&self, _name: Option<&str>, bytes: &[u8], bytes_max: usize) -> Result<DecodedMessage, Error> {
        let mut output = JsonOutput::new(bytes_max);
        let name = self.decode(bytes, &mut output)?;
        Ok(DecodedMessage { json: output.into_bytes(), name })
    }

    fn to_binary(&self, _name: Option<&str>, json: &[u8]) -> Result<Vec<u8>, Error> {
        self.encode(&JsonTree::parse(json)?, json.len())
    }
}

impl SchemaCodec for ProtobufSchema {
    fn check_name(&self, name: Option<&str>) -> Result<(), Error> {
        self.find_by_name(name).map(drop)
    }

    fn read_name(&self, bytes: &mut &[u8]) -> Result<Option<String>, Error> {
        Ok(Some(self.read_indexes(bytes)?.full_name().to_owned()))
    }

    fn write_name(&self, name: Option<&str>, bytes: &mut Vec<u8>) -> Result<(), Error> {
        protobuf::write_indexes(&self.find_by_name(name)?, bytes);
        Ok(())
    }

    fn to_json(&self, name: Option<&str>, bytes: &[u8], bytes_max: usize) -> Result<DecodedMessage, Error> {
        let mut output = JsonOutput::new(bytes_max);
        let name = protobuf::decode(&self.find_by_name(name)?, bytes, &mut output)?;
        Ok(DecodedMessage { json: output.into_bytes(), name: Some(name) })
    }

    fn to_binary(&self, name: Option<&str>, json: &[u8]) -> Result<Vec<u8>, Error> {
        protobuf::encode(&self.find_by_name(name)?, &JsonTree::parse(json)?)
    }
}

impl Error {
    /// Returns the error for a value that is not `expected`, such as "a number".
    pub(crate) fn mismatch(expected: &str) -> Self {
        Self::new(format!("it must be {expected}"))
    }

    /// Adds that the error is in the field `name`.
    pub(crate) fn in_field(self, name: &str) -> Self {
        Self { path: format!(".{name}{}", self.path), what: self.what }
    }

    /// Adds that the error is in an item of a list.
    pub(crate) fn in_item(self, index: usize) -> Self {
        Self { path: format!("[{index}]{}", self.path), what: self.what }
    }

    /// Adds that the error is in an entry of a map.
    pub(crate) fn in_entry(self) -> Self {
        self.in_field("*")
    }
}
