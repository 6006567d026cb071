//! Describes the operations of a SOAP service (WSDL 1.1 with XML Schema) as `OpenAPI` describes others, so that one importer serves both.
//!
//! SOAP-specific data is in `x-soap` of an operation; `soap.rs` reads it. Names are compared without their prefixes.

mod element;
mod types;

use std::collections::BTreeSet;

use super::schema::write_object;
use super::writer::quote;
use element::{WSDL, XmlElement, strip_namespace};
use types::XmlTypes;

/// Maximum number of files that describe one service.
const FILES_MAX: usize = 100;

const SOAP_1_1: &str = "http://schemas.xmlsoap.org/wsdl/soap/";
const SOAP_1_2: &str = "http://schemas.xmlsoap.org/wsdl/soap12/";

/// The files that describe a service.
struct ServiceFiles {
    files: Vec<XmlElement>,
    /// Places of files that could not be loaded.
    missing: Vec<String>,
}

/// The address of a service, and how it is called there.
struct SoapPort<'d> {
    address: &'d str,
    version: &'static str,
    binding: &'d XmlElement,
}

/// Converts the description of a SOAP service to an `OpenAPI` document. `load` returns the text of a file that the description refers to.
///
/// # Errors
/// Says what is wrong with the description.
pub(super) fn to_openapi(text: &str, load: &dyn Fn(&str) -> Option<String>) -> Result<String, String> {
    let service = ServiceFiles::read(text, load)?;
    let port = service.find_port()?;
    let kind = port.binding.get("type").unwrap_or_default();
    let interface = service
        .find("portType", kind)
        .ok_or("it does not describe the service's operations: no `portType`")?;
    let types = XmlTypes::new(&service.files);
    // The path of the address is the path of each operation, with its name as a fragment.
    let path_at = port.address.find("://").map_or(0, |at| at + 3);
    let path_at = port.address[path_at..].find('/').map_or(port.address.len(), |at| path_at + at);
    let (server, path) = port.address.split_at(path_at);
    let path = if path.is_empty() { "/" } else { path };
    let mut operations = Vec::new();
    for operation in interface.children_named(WSDL, "operation") {
        let name = operation.get("name").unwrap_or_default();
        match service.write_operation(&port, operation, &types) {
            Some(written) => {
                operations.push((format!("{path}#{name}"), write_object([("post", written)].into_iter())));
            }
            None if service.missing.is_empty() => {}
            None => {
                let missing = service.missing.join("`, `");
                return Err(format!(
                    "`{name}` is described in another file: save `{missing}` beside this one"
                ));
            }
        }
    }
    let paths = write_object(operations.iter().map(|(path, item)| (path.as_str(), item.clone())));
    let title = service.find_all("service").find_map(|service| service.get("name")).unwrap_or("SOAP service");
    let schemas = write_object([("schemas", types.write_all())].into_iter());
    let parts = [
        ("info", write_object([("title", quote(title))].into_iter())),
        ("servers", format!("[{}]", write_object([("url", quote(server))].into_iter()))),
        ("paths", paths),
        ("components", schemas),
    ];
    Ok(write_object(parts.into_iter()))
}

impl ServiceFiles {
    fn read(text: &str, load: &dyn Fn(&str) -> Option<String>) -> Result<Self, String> {
        let mut files = vec![element::read(text)?];
        let (mut known, mut missing, mut next) = (BTreeSet::new(), Vec::new(), 0);
        while next < files.len() {
            let locations: Vec<String> =
                files[next].find_locations().filter(|one| !known.contains(*one)).map(str::to_owned).collect();
            for location in locations {
                if files.len() == FILES_MAX {
                    return Err(format!("it has more than {FILES_MAX} files"));
                }
                match load(&location) {
                    Some(text) => {
                        files.push(element::read(&text).map_err(|why| format!("{location}: {why}"))?);
                    }
                    None => missing.push(location.clone()),
                }
                known.insert(location);
            }
            next += 1;
        }
        Ok(Self { files, missing })
    }

    /// Returns the definitions with this name of element, e.g. all of `message`.
    fn find_all<'d>(&'d self, kind: &'d str) -> impl Iterator<Item = &'d XmlElement> {
        self.files.iter().flat_map(move |file| file.children_named(WSDL, kind))
    }

    fn find<'d>(&'d self, kind: &'d str, name: &str) -> Option<&'d XmlElement> {
        self.find_all(kind).find(|one| one.get("name") == Some(strip_namespace(name)))
    }

    /// Returns the first address for SOAP 1.1, or else for SOAP 1.2.
    fn find_port(&self) -> Result<SoapPort<'_>, String> {
        let ports: Vec<_> =
            self.find_all("service").flat_map(|service| service.children_named(WSDL, "port")).collect();
        for (namespace, version) in [(SOAP_1_1, "1.1"), (SOAP_1_2, "1.2")] {
            let found = ports.iter().find_map(|port| {
                let address = port.children_named(namespace, "address").next()?.get("location")?;
                Some(SoapPort { address, version, binding: self.find("binding", port.get("binding")?)? })
            });
            if let Some(port) = found {
                return Ok(port);
            }
        }
        Err("it describes no service with an address for SOAP".to_owned())
    }

    fn write_operation(
        &self,
        port: &SoapPort<'_>,
        operation: &XmlElement,
        types: &XmlTypes<'_>,
    ) -> Option<String> {
        let name = operation.get("name")?;
        let bound =
            port.binding.children_named(WSDL, "operation").find(|one| one.get("name") == Some(name))?;
        let namespace = if port.version == "1.1" { SOAP_1_1 } else { SOAP_1_2 };
        let call = bound.children_named(namespace, "operation").next();
        let of_binding = port.binding.children_named(namespace, "binding").next();
        let style = call.and_then(|call| call.get("style")).or_else(|| of_binding?.get("style"));
        let is_rpc = style == Some("rpc");
        let message = |kind: &str| {
            let found = operation.children_named(WSDL, kind).next()?.get("message")?;
            self.find("message", found)
        };
        let parts = |kind: &str| {
            // Parts of a message may be sent as headers.
            let bound = bound.children_named(WSDL, kind).next();
            let in_headers: Vec<&str> = bound
                .into_iter()
                .flat_map(|bound| bound.children_named(namespace, "header"))
                .filter_map(|header| header.get("part"))
                .collect();
            let parts = message(kind).into_iter().flat_map(|message| message.children_named(WSDL, "part"));
            parts
                .filter(|part| !part.get("name").is_some_and(|name| in_headers.contains(&name)))
                .collect::<Vec<_>>()
        };
        let (root, answer) = if is_rpc {
            let body = bound.children_named(WSDL, "input").next();
            let body = body.and_then(|input| input.children_named(namespace, "body").next());
            let namespace = body.and_then(|body| body.get("namespace")).unwrap_or_default();
            let root = types.wrap_parts(name, namespace, &parts("input"));
            (root, types.wrap_parts(&format!("{name}Response"), namespace, &parts("output")))
        } else {
            let root_of = |kind: &str| types.find_root(parts(kind).first()?.get("element")?);
            (root_of("input")?, root_of("output").unwrap_or_default())
        };
        let has_header = bound
            .children_named(WSDL, "input")
            .any(|input| input.children_named(namespace, "header").next().is_some());
        let soap = [
            ("version", quote(port.version)),
            ("action", quote(call.and_then(|call| call.get("soapAction")).unwrap_or_default())),
            ("element", quote(&root.name)),
            ("namespace", quote(&root.namespace)),
            ("qualified", root.is_qualified.to_string()),
            ("answer", quote(&answer.name)),
            ("hint", quote(&types.describe_namespaces(&root.namespace))),
            ("header", has_header.to_string()),
        ];
        let content = |schema: String| {
            let schema = write_object([("schema", schema)].into_iter());
            let media = write_object([("text/xml", schema)].into_iter());
            write_object([("content", media)].into_iter())
        };
        let documentation = operation.children_named(WSDL, "documentation").next();
        let parts = [
            ("operationId", quote(name)),
            ("summary", quote(documentation.map_or("", |node| node.text.trim()))),
            ("x-soap", write_object(soap.into_iter())),
            ("requestBody", content(root.schema)),
            ("responses", write_object([("200", content(answer.schema))].into_iter())),
        ];
        Some(write_object(parts.into_iter()))
    }
}
