//! The facts that a protocol declares about itself. The checks of an integration follow from them.

/// The declaration of a protocol.
#[derive(Debug, Clone, Copy)]
pub struct ProtocolSpec {
    /// The schemes of its addresses, the recommended one first. Empty for a service whose address is that of an HTTP server.
    pub schemes: &'static [&'static str],
    /// The calls that it takes.
    pub takes: CallFamily,
    /// Set if sources consume from it, or operations publish to it.
    pub broker: Option<BrokerProfile>,
    /// The ways to sign in; `None` for all those of HTTP.
    pub logins: Option<LoginRule>,
    /// True if it takes `auth.mechanism`.
    pub takes_mechanism: bool,
    /// The parts that its connectors must not have, and the message for one that does.
    pub forbidden: Option<(&'static [ConnectorPart], &'static str)>,
    /// The reason why this program has no client for it, and the fix; `None` if it has one.
    pub missing: Option<[&'static str; 2]>,
}

impl ProtocolSpec {
    /// Returns a declaration without further rules.
    pub const fn new(schemes: &'static [&'static str], takes: CallFamily) -> Self {
        Self {
            schemes,
            takes,
            broker: None,
            logins: None,
            takes_mechanism: false,
            forbidden: None,
            missing: None,
        }
    }
}

/// The calls that a protocol takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallFamily {
    /// Those of `publish`.
    Messages,
    /// Those of `sql`.
    Statements,
    /// Those of `put`, and of sources that watch a folder.
    Files,
    /// Those of `mail`.
    Mails,
    /// Those of sources that watch a mailbox.
    Mailboxes,
}

/// The ways to sign in that a protocol accepts.
#[derive(Debug, Clone, Copy)]
pub struct LoginRule {
    /// The ways.
    pub kinds: &'static [LoginKind],
    /// The message for a connector that has another one.
    pub mistake: &'static str,
}

/// A way to sign in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LoginKind {
    /// No credentials.
    None,
    /// The scheme `basic`.
    Password,
    /// The scheme `bearer`.
    Bearer,
    /// A scheme of OAuth 2.0.
    Oauth,
    /// The scheme `aws_sigv4`.
    Aws,
    /// The scheme `ssh`.
    Ssh,
    /// A scheme that only HTTP has.
    Http,
}

/// An optional part of a connector's file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConnectorPart {
    /// `auth.client_certificate`.
    Certificate,
    /// `auth.headers`.
    Headers,
    /// `auth.query`.
    Query,
    /// `session`.
    Session,
    /// `operations`.
    Operations,
}

/// The keys that a section may have for one kind of broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SectionKeys {
    /// The key that it must have.
    pub required: &'static str,
    /// Further keys that it may have.
    pub optional: &'static [&'static str],
    /// The section, as an error message suggests it.
    pub example: &'static str,
}

impl SectionKeys {
    /// Returns true if the section may have `key`.
    pub fn has(&self, key: &str) -> bool {
        self.required == key || self.optional.contains(&key)
    }
}

/// The properties of a kind of broker that the checks of an integration need.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BrokerProfile {
    /// Its name in messages.
    pub title: &'static str,
    /// The keys of `consume:`, without those that every kind has; `None` if it cannot be read.
    pub consume: Option<SectionKeys>,
    /// The keys of `publish:`; `None` if nothing can be published to it.
    pub publish: Option<SectionKeys>,
    /// True if every operation of its connector must have `publish`.
    pub takes_only_messages: bool,
    /// True if it keeps messages after they were read, so that a source can go back.
    pub can_rewind: bool,
    /// True if only messages with the same `key` reach subscribers in order.
    pub orders_by_key: bool,
}
