//! The `format:` of a source, a file or an operation, as written in an integration.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use encoding_rs::Encoding;
use serde::Deserialize;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Deserializer, Error as _, IntoDeserializer as _, MapAccess, Visitor};
use syncline_model::document::{Item, suggest};

use super::edi::{EdiStandard, Guide, GuideChoice, Guides, RECEIPT};
use super::statement::{BankLayout, SettlementLayout};

/// The format of a body, with all that is needed to read and write it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BodyFormat {
    /// The kind of format.
    pub kind: FormatKind,
    /// The declared encoding of its text.
    pub(super) encoding: Option<&'static Encoding>,
    /// Elements that are lists also if there is only one, as the end of their path.
    pub(super) lists: Vec<Vec<String>>,
    /// Members that are files, as the end of their path.
    pub(super) blobs: Vec<Vec<String>>,
    /// Prefixes for element names, by namespace.
    pub(super) namespaces: BTreeMap<String, String>,
    /// The order of the elements in an element, by its name.
    pub(super) order: BTreeMap<String, Vec<String>>,
    /// The version of SOAP.
    pub(super) version: SoapVersion,
    /// The CSV dialect of tables.
    pub(super) dialect: Dialect,
    /// The names of guides that are used instead of those named after their document types.
    pub(super) guide_names: Vec<String>,
    /// The guide for each type of document.
    pub(super) guides: GuideChoice,
    /// The layouts that the integration declares for its banks' tables.
    pub(super) banks: Option<Arc<[BankLayout]>>,
    /// Those for providers' settlement files; `None` if the source does not take them.
    pub(super) settlements: Option<Arc<[SettlementLayout]>>,
}

/// The kinds of format.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FormatKind {
    /// JSON.
    #[default]
    Json,
    /// `application/x-www-form-urlencoded`.
    Form,
    /// XML.
    Xml,
    /// XML in a SOAP envelope.
    Soap,
    /// One text.
    Text,
    /// A table with column names.
    Csv,
    /// Fields and files, each a part of the body.
    Multipart,
    /// ANSI X12 documents.
    X12,
    /// UN/EDIFACT documents.
    Edifact,
    /// SWIFT MT940 bank statements.
    Mt940,
    /// One file of any type, passed by reference.
    Blob,
    /// Bank statements as camt, MT940, OFX, BAI2, CSV or a workbook.
    Statement,
}

/// The versions of SOAP.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
pub enum SoapVersion {
    /// SOAP 1.1.
    #[default]
    #[serde(rename = "1.1")]
    V11,
    /// SOAP 1.2.
    #[serde(rename = "1.2")]
    V12,
}

/// The dialect of a CSV file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Dialect {
    /// The character between cells; `None` to find it in the first row.
    pub delimiter: Option<u8>,
    /// Lines before the column names.
    pub skip: u32,
    /// Columns with numbers that have a decimal comma.
    pub comma_numbers: Vec<String>,
    /// The columns of a written table, in order.
    pub columns: Vec<String>,
}

/// The long form of `format:`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FormatSettings {
    /// The kind of format.
    pub kind: FormatKind,
    /// The encoding of the text, for messages that declare none or a wrong one.
    #[serde(default)]
    pub encoding: Option<String>,
    /// Elements that are lists also if there is only one: a name, or the end of a path such as `Lines/Line`.
    #[serde(default)]
    pub lists: Vec<String>,
    /// Members that are files, which are stored once and passed by reference: a name, the end of a path, or `*` for all files in parts.
    #[serde(default)]
    pub blobs: Vec<String>,
    /// Namespaces by the prefix that their elements have in expressions.
    #[serde(default)]
    pub namespaces: BTreeMap<String, String>,
    /// The order in which a schema wants the elements of an element.
    #[serde(default)]
    pub order: BTreeMap<String, Vec<String>>,
    /// The version of SOAP.
    #[serde(default)]
    pub version: Option<SoapVersion>,
    /// The character between the cells of a table; `tab` for a tabulator.
    #[serde(default)]
    pub delimiter: Option<String>,
    /// Lines before the column names of a table.
    #[serde(default)]
    pub skip: Option<u32>,
    /// Columns whose numbers have a decimal comma.
    #[serde(default)]
    pub comma_numbers: Vec<String>,
    /// The columns of a table that is sent, in order.
    #[serde(default)]
    pub columns: Vec<String>,
    /// Guides for documents whose guide is not called like them, e.g. `acme/850`.
    #[serde(default)]
    pub guides: Vec<String>,
}

impl FormatKind {
    /// Returns the name for sentences.
    pub fn name(self) -> &'static str {
        match self {
            Self::Json => "JSON",
            Self::Form => "a form",
            Self::Xml => "XML",
            Self::Soap => "SOAP",
            Self::Text => "text",
            Self::Csv => "CSV",
            Self::Multipart => "a body in parts",
            Self::X12 => "valid X12",
            Self::Edifact => "valid EDIFACT",
            Self::Mt940 => "valid MT940",
            Self::Blob => "a file",
            Self::Statement => "a valid bank statement",
        }
    }

    /// Returns the word for it in integration files.
    pub fn key(self) -> &'static str {
        match self {
            Self::Json => "json",
            Self::Form => "form",
            Self::Xml => "xml",
            Self::Soap => "soap",
            Self::Text => "text",
            Self::Csv => "csv",
            Self::Multipart => "multipart",
            Self::X12 => "x12",
            Self::Edifact => "edifact",
            Self::Mt940 => "mt940",
            Self::Blob => "blob",
            Self::Statement => "statement",
        }
    }

    /// Returns the standard of interchanges.
    pub(super) fn edi_standard(self) -> Option<EdiStandard> {
        match self {
            Self::X12 => Some(EdiStandard::X12),
            Self::Edifact => Some(EdiStandard::Edifact),
            _ => None,
        }
    }
}

impl BodyFormat {
    /// JSON.
    pub const JSON: Self = Self {
        kind: FormatKind::Json,
        encoding: None,
        lists: Vec::new(),
        blobs: Vec::new(),
        namespaces: BTreeMap::new(),
        order: BTreeMap::new(),
        version: SoapVersion::V11,
        dialect: Dialect { delimiter: None, skip: 0, comma_numbers: Vec::new(), columns: Vec::new() },
        guide_names: Vec::new(),
        guides: GuideChoice::NONE,
        banks: None,
        settlements: None,
    };

    /// Returns the format for JSON.
    pub fn json() -> &'static Self {
        static JSON: BodyFormat = BodyFormat::JSON;
        &JSON
    }

    /// Returns the format of a kind, without settings.
    pub fn of(kind: FormatKind) -> Self {
        Self { kind, guides: choose_builtin(kind), ..Self::default() }
    }

    /// Returns the format of CSV files with these settings.
    ///
    /// # Errors
    /// The setting that is not known.
    pub fn csv(delimiter: Option<String>, encoding: Option<String>, skip: u32) -> Result<Self, String> {
        let settings = FormatSettings {
            kind: FormatKind::Csv,
            encoding,
            lists: Vec::new(),
            blobs: Vec::new(),
            namespaces: BTreeMap::new(),
            order: BTreeMap::new(),
            version: None,
            delimiter,
            skip: Some(skip),
            comma_numbers: Vec::new(),
            columns: Vec::new(),
            guides: Vec::new(),
        };
        settings.compile()
    }

    /// Returns true if a body may hold several documents, see [`BodyFormat::split_documents`].
    pub fn has_documents(&self) -> bool {
        self.kind.edi_standard().is_some()
    }

    /// Returns the guide for a type of message, if its documents have one. That of a receipt is the guide of the document that it is sent as.
    pub fn guide(&self, event_type: &str) -> Option<&Guide> {
        let receipt = if self.kind == FormatKind::X12 { "997" } else { "CONTRL" };
        self.guides.get(if event_type == RECEIPT { receipt } else { event_type })
    }

    /// Chooses the guides of the integration that `item` belongs to. A name without a guide is reported there.
    pub fn resolve_guides(self, item: &Item<'_>) -> Option<Self> {
        let Some(standard) = self.kind.edi_standard() else { return Some(self) };
        let all: &Guides = item.reader().guides();
        match all.choose(standard, &self.guide_names) {
            Ok(guides) => Some(Self { guides, ..self }),
            Err(name) => {
                let known = all.names(standard);
                let fix = match suggest(&name, known.iter().copied()) {
                    Some(near) => format!("did you mean `{near}`?"),
                    None => format!("write edi/{name}.yaml, or use one of: {}", known.join(", ")),
                };
                item.refuse(format!("there is no guide `{name}`"), fix);
                None
            }
        }
    }

    /// Returns true if a body may have files that become blobs, see [`BodyFormat::detach`].
    pub fn has_blobs(&self) -> bool {
        self.kind == FormatKind::Blob || !self.blobs.is_empty()
    }

    /// Returns true for JSON.
    pub fn is_json(&self) -> bool {
        self.kind == FormatKind::Json
    }

    /// Returns the dialect of its tables.
    pub fn dialect(&self) -> &Dialect {
        &self.dialect
    }

    /// Returns the declared encoding.
    pub fn encoding(&self) -> Option<&'static Encoding> {
        self.encoding
    }

    /// Makes the element at the end of `path` a list, also if there is only one or none.
    pub fn add_list(&mut self, path: Vec<String>) {
        if !self.lists.contains(&path) {
            self.lists.push(path);
        }
    }
}

impl FormatSettings {
    /// Returns the key that the kind of format does not know, if there is one.
    fn find_stray_key(&self) -> Option<&'static str> {
        let is_xml = matches!(self.kind, FormatKind::Xml | FormatKind::Soap);
        let is_form = matches!(self.kind, FormatKind::Form | FormatKind::Multipart);
        let has_files = is_xml || is_form || self.kind == FormatKind::Json;
        let keys = [
            (!self.blobs.is_empty() && !has_files, "blobs"),
            (!self.lists.is_empty() && !is_xml && !is_form, "lists"),
            (!self.namespaces.is_empty() && !is_xml, "namespaces"),
            (!self.order.is_empty() && !is_xml, "order"),
            (self.version.is_some() && self.kind != FormatKind::Soap, "version"),
            (self.delimiter.is_some() && self.kind != FormatKind::Csv, "delimiter"),
            (self.skip.is_some() && self.kind != FormatKind::Csv, "skip"),
            (!self.comma_numbers.is_empty() && self.kind != FormatKind::Csv, "comma_numbers"),
            (!self.columns.is_empty() && self.kind != FormatKind::Csv, "columns"),
            (self.encoding.is_some() && self.kind == FormatKind::Json, "encoding"),
            (!self.guides.is_empty() && self.kind.edi_standard().is_none(), "guides"),
        ];
        keys.into_iter().find(|(is_stray, _)| *is_stray).map(|(_, key)| key)
    }

    fn compile(self) -> Result<BodyFormat, String> {
        if let Some(key) = self.find_stray_key() {
            return Err(format!("`{key}` has no meaning for this kind of format, expected it to be deleted"));
        }
        if self.kind != FormatKind::Multipart && self.blobs.iter().any(|place| place == "*") {
            return Err("only `multipart` tells files from texts, expected names in `blobs` instead of `*`"
                .to_owned());
        }
        let encoding = self.encoding.map(|label| {
            Encoding::for_label(label.as_bytes()).ok_or_else(|| {
                format!("there is no encoding `{label}`, expected e.g. `utf-8`, `windows-1252` or `utf-16le`")
            })
        });
        let delimiter = self.delimiter.map(|text| {
            let text = if text == "tab" { "\t" } else { &text };
            super::rows::parse_delimiter(text)
                .ok_or_else(|| format!("`{text}` cannot separate cells, expected `;`, `,`, `|` or `tab`"))
        });
        Ok(BodyFormat {
            kind: self.kind,
            encoding: encoding.transpose()?,
            lists: split_paths(&self.lists),
            blobs: split_paths(&self.blobs),
            namespaces: self.namespaces,
            order: self.order,
            version: self.version.unwrap_or_default(),
            dialect: Dialect {
                delimiter: delimiter.transpose()?,
                skip: self.skip.unwrap_or_default(),
                comma_numbers: self.comma_numbers,
                columns: self.columns,
            },
            guide_names: self.guides,
            guides: choose_builtin(self.kind),
            banks: None,
            settlements: None,
        })
    }
}

fn split_paths(paths: &[String]) -> Vec<Vec<String>> {
    paths.iter().map(|path| path.split('/').map(str::to_owned).collect()).collect()
}

/// Returns the guides of the program for a kind of format. Those of the integration are not known yet.
fn choose_builtin(kind: FormatKind) -> GuideChoice {
    let guides = kind.edi_standard().map(|standard| Guides::default().choose(standard, &[]));
    guides.and_then(Result::ok).unwrap_or_default()
}

/// Reads a word such as `xml`, or a map with `kind` and further settings.
impl<'de> Deserialize<'de> for BodyFormat {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct ShortOrLong;

        impl<'de> Visitor<'de> for ShortOrLong {
            type Value = BodyFormat;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a format such as `xml`, or a map with its `kind`")
            }

            fn visit_str<E: serde::de::Error>(self, word: &str) -> Result<BodyFormat, E> {
                FormatKind::deserialize(word.into_deserializer()).map(BodyFormat::of)
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<BodyFormat, A::Error> {
                let settings = FormatSettings::deserialize(MapAccessDeserializer::new(map))?;
                settings.compile().map_err(A::Error::custom)
            }
        }

        deserializer.deserialize_any(ShortOrLong)
    }
}
