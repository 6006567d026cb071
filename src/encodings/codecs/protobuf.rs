//! Protobuf schemas, and the indexes by which the registry's header names one of their messages.

mod read;
#[cfg(test)]
mod tests;
mod write;

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use prost_reflect::prost::Message as _;
use prost_reflect::prost_types::{
    DescriptorProto, EnumDescriptorProto, FileDescriptorProto, UninterpretedOption,
};
use prost_reflect::{FileDescriptor, MessageDescriptor};
use protox::Compiler;
use protox::file::{File, FileResolver, GoogleFileResolver};

use crate::codecs::varint::{read_count, write_count};
use crate::{Error, SchemaText};
pub(crate) use read::decode;
pub(crate) use write::encode;

/// The files besides `google/protobuf` that a registry knows without a reference. Each follows a line `//// NAME`.
const COMMON_FILES: &str = include_str!("protobuf/common.txt");

/// The messages that are written as their only field.
const WRAPPERS: [&str; 11] = [
    "google.protobuf.BoolValue",
    "google.protobuf.BytesValue",
    "google.protobuf.DoubleValue",
    "google.protobuf.FloatValue",
    "google.protobuf.Int32Value",
    "google.protobuf.Int64Value",
    "google.protobuf.ListValue",
    "google.protobuf.StringValue",
    "google.protobuf.Struct",
    "google.protobuf.UInt32Value",
    "google.protobuf.UInt64Value",
];

const ANY_VALUE: &str = "google.protobuf.Value";
const DECIMAL: &str = "confluent.type.Decimal";
const DURATION: &str = "google.protobuf.Duration";
const TIMESTAMP: &str = "google.protobuf.Timestamp";

/// A compiled Protobuf file.
#[derive(Debug)]
pub(crate) struct ProtobufSchema(FileDescriptor);

impl ProtobufSchema {
    pub(crate) fn compile(schema: &SchemaText, references: &[SchemaText]) -> Result<Self, Error> {
        let texts = references.iter().chain([schema]).map(|file| (file.name.clone(), file.text.clone()));
        let mut compiler = Compiler::with_file_resolver(ProtoFiles(texts.collect()));
        // Only this form of the error has the line.
        compiler.open_file(&schema.name).map_err(|error| Error::new(format!("{error:?}")))?;
        let file = compiler.descriptor_pool().get_file_by_name(&schema.name);
        file.map(Self).ok_or_else(|| Error::new(format!("`{}` is not the name of a file", schema.name)))
    }

    /// Returns a message of the file by its full name, or else the first.
    pub(crate) fn find_by_name(&self, name: Option<&str>) -> Result<MessageDescriptor, Error> {
        let Some(name) = name else {
            return self.0.messages().next().ok_or_else(|| Error::new("the schema has no message"));
        };
        let found = self.0.parent_pool().get_message_by_name(name);
        found.filter(|message| message.parent_file() == self.0).ok_or_else(|| {
            let known: Vec<_> =
                self.0.messages().take(10).map(|known| known.full_name().to_owned()).collect();
            Error::new(format!("the schema has no message `{name}`, but {}", known.join(", ")))
        })
    }

    /// Reads the way to a message: a count, the index in the file, and the indexes of nested messages. No index stands for the first message.
    pub(crate) fn read_indexes(&self, bytes: &mut &[u8]) -> Result<MessageDescriptor, Error> {
        let missing = || Error::new("its header names a message that the schema does not have");
        let count = read_count(bytes)?;
        let first = if count == 0 { 0 } else { read_count(bytes)? };
        let mut message = self.0.messages().nth(first).ok_or_else(missing)?;
        for _ in 1..count {
            let nested = message.child_messages().nth(read_count(bytes)?);
            message = nested.ok_or_else(missing)?;
        }
        Ok(message)
    }
}

/// Appends the way to a message; see [`ProtobufSchema::read_indexes`].
pub(crate) fn write_indexes(message: &MessageDescriptor, bytes: &mut Vec<u8>) {
    // The path has pairs of a field of the descriptor and an index.
    let indexes = message.path().iter().skip(1).step_by(2).filter_map(|index| usize::try_from(*index).ok());
    let indexes: Vec<usize> = indexes.collect();
    let indexes = if indexes == [0] { &[] } else { &indexes[..] };
    write_count(indexes.len(), bytes);
    for index in indexes {
        write_count(*index, bytes);
    }
}

/// The texts of a schema and of its references, by name.
struct ProtoFiles(BTreeMap<String, String>);

impl FileResolver for ProtoFiles {
    fn open_file(&self, name: &str) -> Result<File, protox::Error> {
        let find_common =
            || COMMON_FILES.split("//// ").find_map(|file| file.strip_prefix(name)?.strip_prefix('\n'));
        let Some(text) = self.0.get(name).map(String::as_str).or_else(find_common) else {
            return GoogleFileResolver::new().open_file(name);
        };
        let mut file = match STANDARD.decode(text) {
            Ok(bytes) => FileDescriptorProto::decode(&*bytes).map_err(protox::Error::new)?,
            Err(_) => File::from_source(name, text)?.into(),
        };
        file.name = Some(name.to_owned());
        simplify_file(&mut file);
        Ok(File::from_file_descriptor_proto(file))
    }
}

/// Removes what does not affect the conversion: services, extensions and custom options. The library parses the value of an option by recursion,
/// without a limit.
fn simplify_file(file: &mut FileDescriptorProto) {
    (file.options, file.source_code_info) = (None, None);
    file.service.clear();
    file.extension.clear();
    file.message_type.iter_mut().for_each(simplify_message);
    file.enum_type.iter_mut().for_each(simplify_enum);
}

fn simplify_message(message: &mut DescriptorProto) {
    message.extension.clear();
    message.extension_range.clear();
    if let Some(options) = &mut message.options {
        keep_option(&mut options.uninterpreted_option, "map_entry");
    }
    for options in message.field.iter_mut().filter_map(|field| field.options.as_mut()) {
        keep_option(&mut options.uninterpreted_option, "packed");
    }
    for oneof in &mut message.oneof_decl {
        oneof.options = None;
    }
    message.nested_type.iter_mut().for_each(simplify_message);
    message.enum_type.iter_mut().for_each(simplify_enum);
}

fn simplify_enum(choice: &mut EnumDescriptorProto) {
    if let Some(options) = &mut choice.options {
        keep_option(&mut options.uninterpreted_option, "allow_alias");
    }
    for value in &mut choice.value {
        value.options = None;
    }
}

/// Removes all options but the flag `name`.
fn keep_option(options: &mut Vec<UninterpretedOption>, name: &str) {
    options.retain(|option| {
        let is_named = matches!(&option.name[..], [part] if part.name_part == name && !part.is_extension);
        is_named && option.aggregate_value.is_none()
    });
}
