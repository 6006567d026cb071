//! Converts Avro and Protobuf to and from JSON.
