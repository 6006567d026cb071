//! The parts that read connectors, with the protocols of this program handed to them. No other crate names `syncline-protocols`.

/// Reads and checks an integration.
pub mod integration {
    use std::path::Path;
    use std::sync::OnceLock;

    pub use syncline_integration::*;
    use syncline_protocols::PROTOCOLS;

    pub use crate::shipped::*;

    /// The value of `--environment`, which applies to every integration that a command reads.
    pub(crate) static ENVIRONMENT: OnceLock<String> = OnceLock::new();

    /// Reads and checks a directory.
    pub fn load(directory: &Path) -> Result<LoadOutcome, Error> {
        load_in(directory, PROTOCOLS, ENVIRONMENT.get().map(String::as_str))
    }

    /// Parses and checks the files of an integration. Problems show their names with `prefix` in front.
    pub fn read(files: &Files, prefix: &str) -> LoadOutcome {
        read_in(files, prefix, PROTOCOLS, ENVIRONMENT.get().map(String::as_str))
    }
}

/// A running node.
pub mod node {
    pub use syncline_node::*;

    pub use super::integration;

    /// The way to all systems.
    pub mod wires {
        pub use syncline_connector::http::wire::SystemWire;
        #[cfg(feature = "kafka")]
        pub use syncline_protocols::kafka::wait_for_clients;
    }
}

/// Calls other systems.
pub mod outbox {
    pub use syncline_integration::import;
    pub use syncline_outbox::*;

    /// The contract of a connector.
    pub mod contract {
        use syncline_actors::document::{Item, Problems};
        pub use syncline_connector::contract::*;
        use syncline_protocols::PROTOCOLS;

        /// Parses a contract from text. See [`read_with`].
        pub fn read(file: &str, text: &str) -> Result<ConnectorDef, Problems> {
            read_with(file, text, PROTOCOLS)
        }

        /// Parses a contract. See [`parse_with`].
        pub fn parse(root: &Item<'_>) -> Option<ConnectorDef> {
            parse_with(root, PROTOCOLS)
        }
    }

    /// The addresses of folders, buckets and mail servers.
    pub mod place {
        use std::net::SocketAddr;

        use syncline_connector::http::wire::{WireError, look_up};
        use syncline_connector::protocol::CallFamily;
        use syncline_protocols::PROTOCOLS;

        /// Returns true for the address of a folder, an SFTP server or a bucket.
        pub fn has_folders(address: &str) -> bool {
            PROTOCOLS.find_family(address) == Some(CallFamily::Files)
        }

        /// Returns true for the address of a mail server that is read by IMAP.
        pub fn has_mailboxes(address: &str) -> bool {
            PROTOCOLS.find_family(address) == Some(CallFamily::Mailboxes)
        }

        /// Returns the addresses of a server.
        ///
        /// # Errors
        /// [`WireError::Unsent`] if it has none, or a private one that the connector may not call.
        pub async fn find_server(
            host: &str,
            port: u16,
            allow_private: bool,
        ) -> Result<Vec<SocketAddr>, WireError> {
            look_up(host, port, allow_private).await.map_err(WireError::Unsent)
        }
    }

    /// The addresses of databases.
    pub mod database {
        /// Marks a server that need not prove who it is. The program itself says that with `AddressPolicy`.
        pub const UNVERIFIED: &str = "+unverified";
    }

    /// The kinds of brokers.
    pub mod broker {
        pub use syncline_connector::protocol::{BrokerProfile, SectionKeys};
        use syncline_protocols::{PROTOCOLS, amqp, aws, kafka, nats, postgres, pubsub};

        /// Names the SASL mechanism among headers. The program itself has it in `ConnectorDef::mechanism`.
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

        impl TryFrom<BrokerProfile> for BrokerKind {
            type Error = ();

            fn try_from(profile: BrokerProfile) -> Result<Self, ()> {
                let all =
                    [Self::Amqp, Self::Kafka, Self::Nats, Self::Postgres, Self::Sqs, Self::Sns, Self::PubSub];
                all.into_iter().find(|kind| kind.profile() == profile).ok_or(())
            }
        }

        impl BrokerKind {
            /// Returns the kind of broker that has a protocol of its own, by the scheme of its address.
            pub fn of_address(address: &str) -> Option<Self> {
                let spec = PROTOCOLS.find(address, None)?.spec();
                spec.broker.filter(|_| !spec.schemes.is_empty())?.try_into().ok()
            }

            /// Returns the properties of this kind.
            pub const fn profile(self) -> BrokerProfile {
                match self {
                    Self::Amqp => amqp::PROFILE,
                    Self::Kafka => kafka::PROFILE,
                    Self::Nats => nats::PROFILE,
                    Self::Postgres => postgres::PROFILE,
                    Self::Sqs => aws::SQS_PROFILE,
                    Self::Sns => aws::SNS_PROFILE,
                    Self::PubSub => pubsub::PROFILE,
                }
            }

            /// Returns true if only messages with the same `key` reach subscribers in order.
            pub fn orders_by_key(self) -> bool {
                self.profile().orders_by_key
            }
        }
    }
}
