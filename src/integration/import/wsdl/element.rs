//! XML elements in the order of the document, with their namespaces.

use quick_xml::NsReader;
use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};
use quick_xml::name::ResolveResult;

/// The namespace of service descriptions.
pub(super) const WSDL: &str = "http://schemas.xmlsoap.org/wsdl/";

/// The namespace of XML Schema.
pub(super) const XSD: &str = "http://www.w3.org/2001/XMLSchema";

/// Maximum depth of a description.
const DEPTH_MAX: usize = 64;

/// An element with all that is in it.
#[derive(Debug, Default)]
pub(super) struct XmlElement {
    pub(super) namespace: String,
    /// The name without its prefix.
    pub(super) name: String,
    attributes: Vec<(String, String)>,
    pub(super) children: Vec<XmlElement>,
    pub(super) text: String,
}

impl XmlElement {
    /// Returns an attribute's value.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    pub(super) fn children_named<'e>(
        &'e self,
        namespace: &'e str,
        name: &'e str,
    ) -> impl Iterator<Item = &'e Self> {
        self.children.iter().filter(move |child| child.namespace == namespace && child.name == name)
    }

    /// Returns the schemas of a file: itself, or those in its `types`.
    pub(super) fn schemas(&self) -> impl Iterator<Item = &Self> {
        let in_types =
            self.children_named(WSDL, "types").flat_map(|types| types.children_named(XSD, "schema"));
        let is_schema = self.namespace == XSD && self.name == "schema";
        in_types.chain(is_schema.then_some(self))
    }

    /// Returns the places of other files that this one needs.
    pub(super) fn find_locations(&self) -> impl Iterator<Item = &str> {
        let of_schemas = self.schemas().flat_map(|schema| {
            let needed = schema.children.iter().filter(|child| matches!(&*child.name, "import" | "include"));
            needed.filter_map(|import| import.get("schemaLocation"))
        });
        of_schemas.chain(self.children_named(WSDL, "import").filter_map(|import| import.get("location")))
    }
}

/// Returns a name without its prefix.
pub(super) fn strip_namespace(name: &str) -> &str {
    name.rsplit(':').next().unwrap_or(name)
}

/// Reads the root element of a text.
///
/// # Errors
/// Says why it is no XML document, without its content.
pub(super) fn read(text: &str) -> Result<XmlElement, String> {
    let mut reader = NsReader::from_str(text);
    reader.config_mut().expand_empty_elements = true;
    let mut open: Vec<XmlElement> = Vec::new();
    loop {
        let fail = |at: u64, why: &str| {
            let before = text.get(..usize::try_from(at).unwrap_or(text.len())).unwrap_or(text);
            Err(format!("line {}: {why}", before.matches('\n').count() + 1))
        };
        let at = reader.buffer_position();
        let Ok((namespace, event)) = reader.read_resolved_event() else {
            return fail(reader.error_position(), "this is not well-formed XML");
        };
        match event {
            Event::Start(start) => {
                if open.len() == DEPTH_MAX {
                    return fail(at, "too many elements are within each other");
                }
                let namespace = match namespace {
                    ResolveResult::Bound(namespace) => namespace.into_inner().to_owned(),
                    _ => String::new(),
                };
                open.push(begin(namespace, &start));
            }
            Event::Text(part) => {
                if let Some(element) = open.last_mut() {
                    element.text.push_str(&part.xml10_content());
                }
            }
            Event::End(_) => {
                let Some(element) = open.pop() else { return fail(at, "an element ends that has not begun") };
                match open.last_mut() {
                    Some(parent) => parent.children.push(element),
                    None => return Ok(element),
                }
            }
            Event::Eof => return fail(at, "the document ends too soon"),
            _ => {}
        }
    }
}

fn begin(namespace: String, start: &BytesStart<'_>) -> XmlElement {
    let mut attributes = start.attributes();
    let attributes = attributes.with_checks(false).flatten().filter_map(|attribute| {
        let name = attribute.key.into_inner();
        let value = unescape(&attribute.value).ok()?.into_owned();
        (!name.starts_with("xmlns")).then(|| (strip_namespace(name).to_owned(), value))
    });
    XmlElement {
        namespace,
        name: strip_namespace(start.name().into_inner()).to_owned(),
        attributes: attributes.collect(),
        ..XmlElement::default()
    }
}
