//! SOAP: XML in an envelope, which is added and removed here. A fault gets `code` and `text`, whatever version it has.

use syncline_model::value::{Entries, SmolStr, Value};

use super::xml::DocumentWriter;
use super::{BodyFormat, FormatError, MemberOrder, SoapVersion};

const ENVELOPE_1_1: &str = "http://schemas.xmlsoap.org/soap/envelope/";
const ENVELOPE_1_2: &str = "http://www.w3.org/2003/05/soap-envelope";

/// Returns the content of the envelope's body, with its header as `Header`. The header's credentials (WS-Security) are left out.
pub(super) fn unwrap(document: &Value) -> Result<Value, FormatError> {
    let part = |name| find(find(document.as_map()?, "Envelope")?.as_map()?, name);
    let Some(body) = part("Body") else {
        return Err(FormatError::Unreadable("it is XML without a SOAP envelope and body".to_owned()));
    };
    let members = body.as_map().into_iter().flatten().filter(|(name, _)| !name.starts_with('@'));
    let content = members.map(|(name, value)| match local_name(name) {
        "Fault" => (SmolStr::new_static("Fault"), describe_fault(value)),
        _ => (name.clone(), value.clone()),
    });
    let mut content: Entries = content.collect();
    let mut header = part("Header").and_then(Value::as_map).cloned().unwrap_or_default();
    header.retain(|name, _| !name.starts_with('@') && local_name(name) != "Security");
    if !header.is_empty() {
        content.entry("Header".into()).or_insert_with(|| Value::map(header));
    }
    Ok(Value::map(content))
}

fn local_name(name: &str) -> &str {
    name.rsplit(':').next().unwrap_or(name)
}

fn find<'v>(members: &'v Entries, name: &str) -> Option<&'v Value> {
    members.iter().find(|(known, _)| local_name(known) == name).map(|(_, value)| value)
}

/// Adds `code` (without its prefix) and `text` to a fault.
fn describe_fault(fault: &Value) -> Value {
    let text = |path: &str| {
        let found = fault.path(path)?;
        // The reason may be given in several languages.
        let first = found.as_list().and_then(<[Value]>::first).unwrap_or(found);
        first.as_text().or_else(|| first.get("#text")?.as_text()).map(str::trim)
    };
    let code = text("faultcode").or_else(|| text("Code.Value")).unwrap_or_default();
    let reason = text("faultstring").or_else(|| text("Reason.Text")).unwrap_or_default();
    let members = fault.as_map().into_iter().flatten().map(|(name, value)| (name.clone(), value.clone()));
    let added =
        [("code", local_name(code)), ("text", reason)].map(|(name, text)| (name.into(), Value::from(text)));
    Value::map(members.chain(added))
}

/// Writes a value as the content of an envelope. A map of only `Header` and `Body` gives both parts.
pub(super) fn write(value: &Value, order: &MemberOrder, format: &BodyFormat) -> Result<String, String> {
    let Some(entries) = value.as_map() else {
        return Err(format!("the body is {}, but SOAP needs a map with an element", value.kind_name()));
    };
    let parts = entries.get("Header").zip(entries.get("Body")).filter(|_| entries.len() == 2);
    let none = MemberOrder::default();
    let mut writer = DocumentWriter::new(format);
    let namespace = if format.version == SoapVersion::V12 { ENVELOPE_1_2 } else { ENVELOPE_1_1 };
    writer.text.push_str("<soapenv:Envelope xmlns:soapenv=\"");
    writer.text.push_str(namespace);
    writer.text.push('"');
    writer.write_namespaces();
    writer.text.push('>');
    if let Some((header, _)) = parts {
        writer.element("soapenv:Header", header, order.member("Header").unwrap_or(&none))?;
    }
    let (content, order) = match parts {
        Some((_, body)) => (body, order.member("Body").unwrap_or(&none)),
        None => (value, order),
    };
    writer.text.push_str("<soapenv:Body>");
    if let Some(entries) = content.as_map() {
        writer.members("Body", entries, order)?;
    }
    writer.text.push_str("</soapenv:Body></soapenv:Envelope>");
    Ok(writer.text)
}
