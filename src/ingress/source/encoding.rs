//! The section `encoding:` of a source whose queue has messages in Avro or Protobuf.

use syncline_model::document::{Fields, Item, Spanned};

/// The place of the schemas that a source's messages were written with.
#[derive(Debug)]
pub enum EncodingRule {
    /// Each message begins with the id of its schema in a registry.
    Registry {
        /// The registry's connector.
        connector: Spanned<String>,
        /// True if the keys of the messages are encoded in the same way.
        has_encoded_keys: bool,
    },
    /// All messages have the schema in a file of the integration, and no header.
    File {
        /// Its path below `schemas/`.
        path: Spanned<String>,
        /// The full name of the Protobuf message; `None` for the first of the file.
        message: Option<String>,
    },
}

impl EncodingRule {
    /// Parses the `encoding:` of `source`. Mistakes are reported to the reader.
    pub(super) fn read(mut fields: Fields<'_>, source: &Item<'_>) -> Option<Self> {
        if source.node().get("consume").is_none() {
            fields.item().refuse("`encoding` is for sources with `consume`", "delete it, or write `format`");
        } else if source.node().get("format").is_some() {
            fields.item().refuse("both `encoding` and `format`", "keep one of them");
        }
        let rule = if let Some(path) = fields.optional_text("schema") {
            Some(Self::File { path, message: fields.optional_text("message").map(|message| message.value) })
        } else {
            let has_encoded_keys = fields.boolean("keys", false);
            fields.text("registry").map(|connector| Self::Registry { connector, has_encoded_keys })
        };
        fields.finish();
        rule
    }
}
