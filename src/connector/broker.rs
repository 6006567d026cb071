//! The kinds of systems that have queues, and how each is written in `consume:` and `publish:`.

use reqwest::Url;

use crate::contract::{ConnectorAuth, ConnectorDef};
use crate::http::address::check_url;

/// The header that carries `auth.mechanism` to the client for Kafka.
pub const MECHANISM_HEADER: &str = "sasl-mechanism";

/// A kind of system that sources consume from, or that operations publish to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BrokerKind {
    /// AMQP 0.9.1, as RabbitMQ speaks it.
    Amqp,
    /// Kafka.
    Kafka,
    /// NATS JetStream.
    Nats,
    /// A replication slot of PostgreSQL.
    Postgres,
    /// Amazon SQS.
    Sqs,
    /// Amazon SNS.
    Sns,
    /// Google Pub/Sub.
    PubSub,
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
}

const AMQP: BrokerProfile = BrokerProfile {
    title: "AMQP",
    consume: Some(SectionKeys { required: "queue", optional: &["exclusive"], example: "queue: NAME" }),
    publish: Some(SectionKeys {
        required: "key",
        optional: &["exchange"],
        example: "exchange: NAME, key: ROUTING_KEY",
    }),
    takes_only_messages: true,
    can_rewind: false,
};

const KAFKA: BrokerProfile = BrokerProfile {
    title: "Kafka",
    consume: Some(SectionKeys { required: "topic", optional: &["group", "start"], example: "topic: NAME" }),
    publish: Some(SectionKeys { required: "topic", optional: &["key"], example: "topic: NAME, key: KEY" }),
    takes_only_messages: true,
    can_rewind: true,
};

const NATS: BrokerProfile = BrokerProfile {
    title: "NATS",
    consume: Some(SectionKeys {
        required: "stream",
        optional: &["subject", "group", "start"],
        example: "stream: NAME",
    }),
    publish: Some(SectionKeys { required: "subject", optional: &[], example: "subject: NAME" }),
    takes_only_messages: true,
    can_rewind: true,
};

const POSTGRES: BrokerProfile = BrokerProfile {
    title: "PostgreSQL",
    consume: Some(SectionKeys {
        required: "slot",
        optional: &["publication"],
        example: "slot: NAME, publication: NAME",
    }),
    publish: None,
    takes_only_messages: false,
    can_rewind: false,
};

const SQS: BrokerProfile = BrokerProfile {
    title: "SQS",
    consume: Some(SectionKeys { required: "queue", optional: &[], example: "queue: NAME" }),
    publish: Some(SectionKeys { required: "queue", optional: &["key"], example: "queue: NAME, key: KEY" }),
    takes_only_messages: false,
    can_rewind: false,
};

const SNS: BrokerProfile = BrokerProfile {
    title: "SNS",
    consume: None,
    publish: Some(SectionKeys { required: "topic", optional: &["key"], example: "topic: NAME, key: KEY" }),
    takes_only_messages: false,
    can_rewind: false,
};

const PUB_SUB: BrokerProfile = BrokerProfile {
    title: "Pub/Sub",
    consume: Some(SectionKeys { required: "subscription", optional: &[], example: "subscription: NAME" }),
    publish: Some(SectionKeys { required: "topic", optional: &["key"], example: "topic: NAME, key: KEY" }),
    takes_only_messages: false,
    can_rewind: true,
};

/// Returns true if `address` is that of a project in Pub/Sub, at Google or in an emulator.
fn is_pub_sub(address: &str) -> bool {
    let Some((host, path)) = address.split_once("://").and_then(|(_, rest)| rest.split_once('/')) else {
        return false;
    };
    let is_project =
        path.strip_prefix("v1/projects/").is_some_and(|name| !name.trim_end_matches('/').contains('/'));
    is_project && (host.contains("pubsub") || !host.ends_with(".googleapis.com"))
}

impl BrokerKind {
    /// Returns the kind of broker of a connector. The queues of cloud providers are called over HTTP: AWS names the service in `auth`.
    pub(crate) fn of_connector(address: &str, auth: &ConnectorAuth) -> Option<Self> {
        Self::of_address(address).or_else(|| match auth {
            ConnectorAuth::Aws { service, .. } if service == "sqs" => Some(Self::Sqs),
            ConnectorAuth::Aws { service, .. } if service == "sns" => Some(Self::Sns),
            _ => is_pub_sub(address).then_some(Self::PubSub),
        })
    }

    /// Returns true if only messages with the same `key` reach subscribers in order.
    pub fn orders_by_key(self) -> bool {
        matches!(self, Self::Kafka | Self::PubSub)
    }

    /// Returns the kind of broker that has a protocol of its own, by the scheme of its address.
    pub fn of_address(address: &str) -> Option<Self> {
        match address.split_once("://")?.0 {
            "amqp" | "amqps" => Some(Self::Amqp),
            "kafka" | "kafkas" => Some(Self::Kafka),
            "nats" | "natss" => Some(Self::Nats),
            "postgres" | "postgresql" | "postgres+unverified" | "postgresql+unverified" => {
                Some(Self::Postgres)
            }
            _ => None,
        }
    }

    /// Returns the properties of this kind.
    pub const fn profile(self) -> BrokerProfile {
        match self {
            Self::Amqp => AMQP,
            Self::Kafka => KAFKA,
            Self::Nats => NATS,
            Self::Postgres => POSTGRES,
            Self::Sqs => SQS,
            Self::Sns => SNS,
            Self::PubSub => PUB_SUB,
        }
    }

    /// Checks that this kind can sign in with `auth`. The error is a message and its fix.
    pub(crate) fn check_auth(self, auth: &ConnectorAuth) -> Result<(), (&'static str, &'static str)> {
        const BASIC: &str = "write `auth: {scheme: basic, username: NAME, password: {ref: env:NAME}}`";
        match (self, auth) {
            (Self::Amqp | Self::Kafka | Self::Nats, ConnectorAuth::Basic { .. })
            | (Self::Kafka | Self::Nats, ConnectorAuth::None)
            // These have checks of their own.
            | (Self::Postgres | Self::Sqs | Self::Sns | Self::PubSub, _)
            | (Self::Nats, ConnectorAuth::Bearer { .. }) => Ok(()),
            (Self::Amqp, _) => Err(("a message broker wants a user name and a password", BASIC)),
            (Self::Kafka, _) => Err(("Kafka wants a user name and a password, or nothing", BASIC)),
            (Self::Nats, _) => Err(("NATS wants a user name and a password, a token, or nothing", BASIC)),
        }
    }
}

/// Checks the address of Kafka or NATS, which may name several servers with commas between them. In the result, the second and further servers
/// are the parts of the path. The error completes a sentence that begins with the setting's name.
pub(crate) fn check_servers(text: &str, insecure: bool, allow_private: bool) -> Result<Url, String> {
    let (scheme, servers) = text.trim_end_matches('/').split_once("://").unwrap_or_default();
    let servers: Vec<&str> = servers.split(',').map(str::trim).collect();
    for server in &servers {
        let (url, is_here) = check_url(&format!("{scheme}://{server}"), allow_private)?;
        if server.contains('/') || url.host_str().is_none_or(str::is_empty) {
            return Err(format!("may only name servers: write `{scheme}://HOST:PORT,HOST:PORT`"));
        }
        if matches!(scheme, "kafka" | "nats") && !is_here && !insecure {
            return Err(format!(
                "`{scheme}://{server}` is not encrypted: use {scheme}s, or set `insecure: true` knowing that others can read it"
            ));
        }
    }
    Url::parse(&format!("{scheme}://{}", servers.join("/"))).map_err(|error| format!("is not a URL: {error}"))
}

impl ConnectorDef {
    /// Returns true if the address is that of a message broker; `None` if only the environment knows the address.
    pub fn is_broker(&self) -> Option<bool> {
        self.base_url.as_written().map(|_| self.broker_kind().is_some())
    }

    /// Returns the kind of broker; `None` if it is none, or if only the environment knows the address.
    pub fn broker_kind(&self) -> Option<BrokerKind> {
        BrokerKind::of_connector(self.base_url.as_written()?, &self.auth)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_server_of_an_address_is_checked() {
        let check = |text| check_servers(text, false, false).map(String::from);
        assert_eq!(check("kafkas://a.example:1, [::1]:2/").unwrap(), "kafkas://a.example:1/[::1]:2");
        for refused in [
            "kafka://127.0.0.1:1,b.example:2",
            "kafkas://a.example,10.0.0.8",
            "natss://a.example/b.example",
            "natss://a.example,user:secret@b.example",
            "nats://",
        ] {
            assert!(check(refused).is_err(), "{refused}");
        }
    }
}
