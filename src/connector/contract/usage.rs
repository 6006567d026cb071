//! Finds the protocol of a connector, and checks that the connector fits it.

use super::{BodyTemplate, ConnectorAuth, ConnectorDef, RequestTemplate};
use crate::protocol::{
    AddressPolicy, BrokerProfile, CallFamily, ConnectorPart, LoginKind, LoginRule, Protocol,
};

impl ConnectorAuth {
    /// Returns the service for which requests to AWS are signed.
    pub fn aws_service(&self) -> Option<&str> {
        self.find_aws_scope().map(|(_, service)| service)
    }

    /// Returns the region and the service for which requests to AWS are signed.
    pub(crate) fn find_aws_scope(&self) -> Option<(&str, &str)> {
        match self {
            Self::Aws { region, service, .. } => Some((region, service)),
            Self::AwsRole(identity) => Some((&identity.region, &identity.service)),
            _ => None,
        }
    }

    /// Returns true if a protocol with this rule can sign in so.
    pub(super) fn meets(&self, rule: &LoginRule) -> bool {
        rule.kinds.contains(&match self {
            Self::None => LoginKind::None,
            Self::Basic { .. } => LoginKind::Password,
            Self::Bearer { .. } => LoginKind::Bearer,
            Self::ClientCredentials { .. } | Self::AuthorizationCode(_) | Self::JwtBearer { .. } => {
                LoginKind::Oauth
            }
            Self::Aws { .. } | Self::AwsRole(_) => LoginKind::Aws,
            Self::Ssh(_) => LoginKind::Ssh,
            Self::ApiKey { .. } | Self::Oauth1 { .. } | Self::Digest { .. } | Self::Hmac(_) => {
                LoginKind::Http
            }
        })
    }
}

impl ConnectorDef {
    /// Returns its protocol; `None` for HTTP, or if only the environment knows the address.
    pub fn protocol(&self) -> Option<&'static dyn Protocol> {
        self.find_protocol(self.base_url.as_written()?)
    }

    /// Returns the properties of its broker; `None` if it is none, or if only the environment knows the address.
    pub fn broker(&self) -> Option<BrokerProfile> {
        self.protocol()?.spec().broker
    }

    /// Returns its broker as one of the kinds that the program names: `syncline::outbox::broker::BrokerKind`.
    pub fn broker_kind<Kind: TryFrom<BrokerProfile>>(&self) -> Option<Kind> {
        self.broker()?.try_into().ok()
    }

    /// Returns true if the address is that of a message broker; `None` if only the environment knows the address.
    pub fn is_broker(&self) -> Option<bool> {
        self.base_url.as_written().map(|_| self.broker().is_some())
    }

    pub(crate) fn find_protocol(&self, address: &str) -> Option<&'static dyn Protocol> {
        self.protocols.find(address, self.auth.aws_service())
    }

    pub(crate) fn address_policy(&self) -> AddressPolicy {
        AddressPolicy { insecure: self.insecure, allow_private: self.allow_private }
    }

    /// Checks that the operations and the sign-in fit an address. Those of a broker are checked where `publish` is parsed.
    pub(crate) fn check_use(&self, address: &str) -> Result<(), &'static str> {
        let spec = self.find_protocol(address).map(Protocol::spec);
        let takes = |family| spec.is_some_and(|spec| spec.takes == family);
        let operations = || self.operations.values().filter(|operation| operation.steps.is_none());
        let probes = operations().filter_map(|operation| Some(&operation.probe.as_ref()?.request));
        let is_sql = |request: &RequestTemplate| matches!(request.body, BodyTemplate::Sql(_));
        let mut requests = operations().map(|operation| &operation.request).chain(probes);
        if requests.any(|request| is_sql(request) != takes(CallFamily::Statements)) {
            return Err(
                "only a database (`postgres://` or `mysql://`) takes `sql`, and it takes nothing else",
            );
        }
        if operations().any(|operation| {
            matches!(operation.request.body, BodyTemplate::Mail(_)) != takes(CallFamily::Mails)
        }) {
            return Err(
                "only a mail server (`smtps://` or `smtp://`) takes a `mail`, and it takes nothing else",
            );
        }
        let logins = spec.and_then(|spec| spec.logins);
        if matches!(self.auth, ConnectorAuth::Ssh(_)) && !logins.is_some_and(|rule| self.auth.meets(&rule)) {
            return Err("`sftp://` and `auth: {scheme: ssh, …}` go together");
        }
        if let Some((parts, mistake)) = spec.and_then(|spec| spec.forbidden)
            && parts.iter().any(|part| self.has_part(*part))
        {
            return Err(mistake);
        }
        match logins {
            Some(rule) if !takes(CallFamily::Messages) && !self.auth.meets(&rule) => Err(rule.mistake),
            _ => Ok(()),
        }
    }

    fn has_part(&self, part: ConnectorPart) -> bool {
        match part {
            ConnectorPart::Certificate => self.certificate.is_some(),
            ConnectorPart::Headers => !self.headers.is_empty(),
            ConnectorPart::Query => !self.query_secrets.is_empty(),
            ConnectorPart::Session => self.session.is_some(),
            // Those that read a folder are added by sources.
            ConnectorPart::Operations => self
                .operations
                .values()
                .any(|operation| !matches!(operation.request.body, BodyTemplate::Folder(_))),
        }
    }
}
