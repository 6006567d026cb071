//! Makes a connector's file from the description of an API: `OpenAPI` 3 or Swagger 2, in YAML or JSON, or WSDL 1.1.
//!
//! Two things are missing from every description and are left to the integration engineer, with a comment in the file: whether a call may be
//! repeated, and how to probe after a lost answer. The generated text is checked with the parser of contracts.

mod answer;
mod cases;
mod content;
mod media;
mod objects;
mod paging;
mod parts;
mod request;
mod schema;
mod security;
mod soap;
mod writer;
mod wsdl;

use std::collections::BTreeSet;

use syncline_connector::contract;
use syncline_model::document::{self, Problem, YamlNode, suggest};

use objects::ObjectWriter;
use request::write_operation;
use schema::ApiSchemas;
use security::write_auth;
use soap::SoapCall;
use writer::{quote, write_comment, write_scalar};

/// Maximum size of a description, in bytes. The largest public ones have about ten million.
const SIZE_MAX: usize = 64 * 1024 * 1024;

/// The methods of operations, in the order in which they are listed.
const METHODS: [&str; 6] = ["get", "post", "put", "patch", "delete", "head"];

/// The reason why no connector can be made of a description.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    /// The text is neither YAML nor JSON.
    #[error("{0}")]
    Unreadable(Box<Problem>),
    /// The text is XML, but no usable description of a SOAP service.
    #[error("{file}: {why}")]
    NoService {
        /// The description's name.
        file: String,
        /// The problem with the description.
        why: String,
    },
    /// The text describes no API.
    #[error("this is no OpenAPI or Swagger description: it has no `paths`")]
    NoDescription,
    /// The description has no such operation.
    #[error("there is no operation `{name}`{}", hint.as_ref().map_or_else(String::new, |hint| format!(": did you mean `{hint}`?")))]
    NoOperation {
        /// The name of the requested operation.
        name: String,
        /// A similar name.
        hint: Option<String>,
    },
    /// The operations do not have the same address.
    #[error("a connector has one address, but {0}")]
    SeveralServers(String),
    /// The description leads to a file that would not work.
    #[error("the description leads to a connector with mistakes:\n{0}")]
    Unusable(String),
}

/// The description of an API.
#[derive(Debug)]
pub struct ApiDescription {
    root: YamlNode,
    /// The address that replaces those of the description.
    address: Option<String>,
}

/// An operation of an API.
#[derive(Debug, Clone)]
pub struct ApiOperation<'d> {
    /// The name that it gets in the connector: lower case with `_`.
    pub name: String,
    /// Its id in the description; `METHOD /path` if it has none.
    pub id: String,
    /// The HTTP method, in capital letters.
    pub method: String,
    /// The path, with its parameters in braces.
    pub path: &'d str,
    /// A short summary; may be empty.
    pub summary: String,
    node: &'d YamlNode,
    /// The parameters that all operations of its path share.
    shared: Option<&'d YamlNode>,
    /// Its own servers, or those of its path.
    servers: Option<&'d YamlNode>,
}

/// The names that a connector needs and its API description lacks.
#[derive(Debug, Clone)]
pub struct ConnectorNames {
    /// The connector's name.
    pub name: String,
    /// The team to notify when the system does not work.
    pub team: String,
}

impl ApiDescription {
    /// Reads a description. `file` is its name for messages. `load` returns the text of another file that a WSDL refers to, by the place
    /// that is given there. O(bytes).
    ///
    /// # Errors
    /// The text cannot be read, or describes no API.
    pub fn read(file: &str, text: &str, load: &dyn Fn(&str) -> Option<String>) -> Result<Self, ImportError> {
        if Self::is_xml(text) {
            let described = wsdl::to_openapi(text.trim_start_matches('\u{feff}').trim_start(), load);
            let described = described.map_err(|why| ImportError::NoService { file: file.to_owned(), why })?;
            return Self::read_document(file, &described);
        }
        Self::read_document(file, text)
    }

    /// Returns the paths beside a WSDL under which a file that it refers to may be saved, the most specific first. For a URL they are the
    /// ends of its path, so that two files of one name can be kept in their folders.
    pub fn list_local_paths(place: &str) -> Vec<&str> {
        let Some((_, address)) = place.split_once("://") else { return vec![place] };
        let ends = address.match_indices('/').map(|(at, _)| &address[at + 1..]);
        ends.filter(|end| !end.starts_with('/') && !end.contains("..")).collect()
    }

    /// Returns true if a text is XML, and is therefore read as a WSDL.
    pub fn is_xml(text: &str) -> bool {
        text.trim_start_matches('\u{feff}').trim_start().starts_with('<')
    }

    /// Replaces the addresses of the description, if `address` is given.
    #[must_use]
    pub fn with_address(self, address: Option<String>) -> Self {
        Self { address, ..self }
    }

    fn read_document(file: &str, text: &str) -> Result<Self, ImportError> {
        let root = document::parse_up_to(file, text, SIZE_MAX);
        let root = root.map_err(|problem| ImportError::Unreadable(Box::new(problem)))?;
        match root.get("paths").and_then(YamlNode::as_map) {
            Some(_) => Ok(Self { root, address: None }),
            None => Err(ImportError::NoDescription),
        }
    }

    /// Returns all operations, in the order of the description. Their names are unique.
    pub fn operations(&self) -> Vec<ApiOperation<'_>> {
        let schemas = ApiSchemas::new(&self.root);
        let (mut all, mut names) = (Vec::new(), BTreeSet::new());
        for (path, item) in self.root.get("paths").and_then(YamlNode::as_map).unwrap_or_default() {
            let item = schemas.resolve(item);
            for (method, node) in METHODS.iter().filter_map(|method| Some((*method, item.get(method)?))) {
                let text = |key: &str| node.get(key).and_then(YamlNode::as_text).map(str::to_owned);
                let method = method.to_uppercase();
                let id = text("operationId").unwrap_or_else(|| format!("{method} {}", path.text));
                let mut name = writer::to_name(&id);
                while !names.insert(name.clone()) {
                    name.push_str("_2");
                }
                let summary = text("summary").or_else(|| text("description")).unwrap_or_default();
                let summary = writer::shorten(&summary);
                let shared = item.get("parameters");
                let servers = node.get("servers").or_else(|| item.get("servers"));
                all.push(ApiOperation { name, id, method, path: &path.text, summary, node, shared, servers });
            }
        }
        all
    }

    /// Writes a connector with the `wanted` operations, which are named as in the list or as in the description. The result is a whole file.
    ///
    /// # Errors
    /// There is no such operation, or the result would not be a valid connector.
    pub fn to_connector(&self, names: &ConnectorNames, wanted: &[String]) -> Result<String, ImportError> {
        self.to_files(names, wanted).map(|(connector, _)| connector)
    }

    /// Like [`Self::to_connector`], with a file of test cases if the description's examples give any.
    ///
    /// # Errors
    /// Likewise.
    #[doc(hidden)]
    pub fn to_files(
        &self,
        names: &ConnectorNames,
        wanted: &[String],
    ) -> Result<(String, Option<String>), ImportError> {
        let all = self.operations();
        let mut found = Vec::new();
        for name in wanted {
            let is_it = |one: &&ApiOperation<'_>| {
                one.id == *name || one.name == *name || format!("{} {}", one.method, one.path) == *name
            };
            let Some(one) = all.iter().find(is_it) else {
                let known = all.iter().flat_map(|one| [one.id.as_str(), one.name.as_str()]);
                let hint = suggest(name, known).map(str::to_owned);
                return Err(ImportError::NoOperation { name: name.clone(), hint });
            };
            found.push(one);
        }
        let schemas = ApiSchemas::new(&self.root);
        let mut text = self.write_head(names, self.choose_address(&found)?);
        let nodes: Vec<_> = found.iter().map(|one| one.node).collect();
        text.push_str(&write_auth(&self.root, &schemas, &names.name, &nodes));
        let mut objects = ObjectWriter::new(&schemas, &names.name);
        let parts: Vec<_> =
            found.iter().map(|one| write_operation(one, &schemas, &mut objects, &names.name)).collect();
        let errors: BTreeSet<_> = parts.iter().filter_map(|part| part.error_member).collect();
        if !errors.is_empty() {
            let members: Vec<_> = errors.iter().map(|name| format!("{}: any", write_scalar(name))).collect();
            text.extend(["receives: {", &members.join(", "), "}   # in its errors\n"]);
        }
        if nodes.iter().any(|node| SoapCall::read(node).is_none()) {
            text.push_str(answer::ERROR_RULE);
        }
        text.push_str("\noperations:\n");
        text.push_str(&parts.iter().map(|part| part.text.as_str()).collect::<Vec<_>>().join("\n"));
        text.push_str(&objects.finish());
        let connector = contract::read(&format!("{}.yaml", names.name), &text)
            .map_err(|problems| ImportError::Unusable(problems.to_string()))?;
        let cases = found.iter().zip(&parts);
        let cases: Vec<_> =
            cases.filter_map(|(one, part)| cases::write_case(&connector, one, part, &schemas)).collect();
        let head =
            "# Made from the description's examples. Replace them with what the system really answers.";
        let test = format!("{head}\n\nconnector: {}\ncases:\n{}", names.name, cases.join("\n"));
        Ok((text, (!cases.is_empty()).then_some(test)))
    }

    fn write_head(&self, names: &ConnectorNames, address: String) -> String {
        let info = |key: &str| self.root.get("info")?.get(key)?.to_plain_text();
        let title =
            info("title").filter(|title| !title.trim().is_empty()).unwrap_or_else(|| names.name.clone());
        let version = info("version").unwrap_or_default();
        let made_from = format!(
            "{}, made from its description: check what the comments say.",
            format!("{title} {version}").trim()
        );
        let (address, is_known) = if address.starts_with("http://") {
            (address, "   # without TLS: only on this machine, or with `insecure: true`")
        } else if is_absolute(&address) || self.address.is_some() {
            (address, "")
        } else {
            (format!("https://api.example.com{address}"), "   # the host is not in the description")
        };
        format!(
            "{}\nconnector: {}\ntitle: {}\nowner: {{team: {}, escalate: {}}}\nbase_url: {}{is_known}\nstrict: true\n",
            write_comment("", &made_from),
            names.name,
            write_scalar(&title),
            write_scalar(&names.team),
            quote(&format!("#{}", names.team)),
            write_scalar(&address),
        )
    }

    /// Returns the address that all `operations` have; only its path if the host is not known.
    fn choose_address(&self, operations: &[&ApiOperation<'_>]) -> Result<String, ImportError> {
        let address = self.find_address(operations.first().and_then(|one| one.servers));
        if let Some(given) = &self.address {
            // A description without a host says only where the API lies on whichever server it runs.
            let given = given.trim_end_matches('/');
            let is_complete = is_absolute(&address) || given.ends_with(&address);
            return Ok(if is_complete { given.to_owned() } else { format!("{given}{address}") });
        }
        let Some(other) = operations.iter().find(|one| self.find_address(one.servers) != address) else {
            return Ok(address);
        };
        let describe = |one: &ApiOperation<'_>| {
            let address = Some(self.find_address(one.servers)).filter(|address| !address.is_empty());
            format!("`{}` is at {}", one.id, address.as_deref().unwrap_or("an unknown one"))
        };
        Err(ImportError::SeveralServers(format!("{} and {}", describe(operations[0]), describe(other))))
    }

    /// Returns the address of the first server, one with TLS if possible, with the defaults of its variables and without a last slash.
    /// Without a known host it is only the path, which may be empty.
    fn find_address(&self, servers: Option<&YamlNode>) -> String {
        let text = |node: Option<&YamlNode>| node.and_then(YamlNode::as_text).unwrap_or_default().to_owned();
        let servers = servers.or_else(|| self.root.get("servers")).and_then(YamlNode::as_list);
        let server =
            servers.into_iter().flatten().min_by_key(|one| text(one.get("url")).starts_with("http://"));
        let (host, base) = (text(self.root.get("host")), text(self.root.get("basePath")));
        let mut url = match server {
            _ if !host.is_empty() => format!("https://{host}{base}"),
            Some(server) => text(server.get("url")),
            None => base,
        };
        for (name, variable) in server.and_then(|one| one.get("variables")?.as_map()).unwrap_or_default() {
            let value = variable.get("default").and_then(YamlNode::to_plain_text).unwrap_or_default();
            url = url.replace(&format!("{{{}}}", name.text), &value);
        }
        let head = url.split('/').next().unwrap_or_default();
        if url.starts_with("//") || (head.trim_matches('.').contains(['.', ':']) && !url.contains("://")) {
            url = format!("https://{}", url.trim_start_matches('/'));
        }
        let url = url.split(['?', '#']).next().unwrap_or_default().trim_end_matches('/');
        if is_absolute(url) && !url.contains('{') {
            return url.to_owned();
        }
        // A placeholder stands for the host, or for all before the path.
        let path = url.split_once("://").map_or(url, |(_, rest)| rest.find('/').map_or("", |at| &rest[at..]));
        let path = path.rsplit('}').next().unwrap_or_default().trim_start_matches(['.', '/']);
        if path.is_empty() { String::new() } else { format!("/{path}") }
    }
}

fn is_absolute(address: &str) -> bool {
    address.starts_with("https://") || address.starts_with("http://")
}

#[cfg(test)]
mod tests;
