//! Handshakes that a file gives by name instead of as rules, e.g. `handshake: slack_url_verification`. They load with a warning.

use syncline_model::document::{Item, Reader, YamlNode};

use super::HandshakeRule;

/// The answer that Salesforce expects to an outbound message.
pub(crate) const SOAP_ACK: &str = concat!(
    r#"<soapenv:Envelope xmlns:soapenv="http://schemas.xmlsoap.org/soap/envelope/"><soapenv:Body>"#,
    r#"<notificationsResponse xmlns="http://soap.sforce.com/2005/09/outbound"><Ack>true</Ack></notificationsResponse>"#,
    r"</soapenv:Body></soapenv:Envelope>",
);

/// The meaning of a name.
pub(crate) struct NamedHandshake {
    name: &'static str,
    /// Its rules, as a file would write them.
    rules: &'static str,
    /// The body of the answer to every stored message, instead of `ack.body`.
    pub(crate) ack: Option<&'static str>,
    risk: &'static str,
    /// The preset that has it, and more.
    preset: &'static str,
}

const NAMED: [NamedHandshake; 3] = [
    NamedHandshake {
        name: "cloudevents_options",
        rules: r#"[{when: {method: OPTIONS, signed: false, headers: {webhook-request-origin: "*"}}, answer: {headers: {webhook-allowed-origin: "{header:webhook-request-origin}", webhook-allowed-rate: "*"}}}]"#,
        ack: None,
        risk: "allows every origin that asks, at any rate, and cannot be narrowed",
        preset: "cloudevents",
    },
    NamedHandshake {
        name: "slack_url_verification",
        rules: r#"[{when: {body: {/type: url_verification}}, answer: {body: {challenge: "{json:/challenge}"}}}]"#,
        ack: None,
        risk: "hides that a request of the type `url_verification` is answered and not stored",
        preset: "slack",
    },
    NamedHandshake {
        name: "salesforce_soap_ack",
        rules: "[]",
        ack: Some(SOAP_ACK),
        risk: "acknowledges SOAP without reading it: unless `format` is `soap`, every message in XML ends in quarantine",
        preset: "salesforce-outbound",
    },
];

impl NamedHandshake {
    /// Returns the handshake with this name.
    pub(crate) fn find(name: &str) -> Option<&'static Self> {
        NAMED.iter().find(|named| named.name == name)
    }

    /// Returns the handshake that the file of a source or a preset names, if it names one.
    pub(crate) fn find_in(file: &YamlNode) -> Option<&'static Self> {
        Self::find(file.get("handshake")?.as_text()?)
    }

    /// Returns the rules that the name stands for.
    pub(super) fn to_rules(&self) -> Vec<HandshakeRule> {
        let reader = Reader::default();
        let node = reader.read(self.name, self.rules).expect("it is YAML");
        Item::root(&node, &reader).deserialize().expect("it is a list of rules")
    }

    /// Warns at the `handshake` of a file, with the text that replaces the name.
    pub(crate) fn warn(&self, at: &Item<'_>) {
        let preset = self.preset;
        let fix = match self.ack {
            Some(_) => format!(
                "delete it, and write `preset: {preset}` in the source, which reads each notification"
            ),
            None => format!("write `handshake: {}`, as the preset `{preset}` does", self.rules),
        };
        at.warn(format!("`{}` {}", self.name, self.risk), fix);
    }
}
