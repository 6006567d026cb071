//! The protocols other than HTTP. Each is a folder that implements [`Protocol`](syncline_connector::protocol::Protocol), and a line in
//! [`PROTOCOLS`].
//!
//! In a folder, `mod.rs` declares the schemes, the ways to sign in and the checks of an address. It is always built, so that every program
//! reads an integration alike. `client.rs` makes the calls; most need the feature `clients`, which brings their libraries.

pub mod amqp;
pub mod aws;
mod bucket;
mod folder;
mod imap;
pub mod kafka;
mod mysql;
pub mod nats;
pub mod postgres;
pub mod pubsub;
mod sftp;
mod shared;
mod smtp;

use syncline_connector::protocol::ProtocolList;

/// All protocols. The first that serves an address has it, so those without schemes of their own come last.
pub const PROTOCOLS: ProtocolList = ProtocolList(&[
    &amqp::Amqp,
    &kafka::Kafka,
    &nats::Nats,
    &postgres::Postgres,
    &mysql::MySql,
    &sftp::Sftp,
    &folder::LocalFolder,
    &bucket::S3,
    &bucket::GOOGLE,
    &bucket::AZURE,
    &imap::Imap,
    &smtp::Smtp,
    &aws::Sqs,
    &aws::Sns,
    &pubsub::PubSub,
]);

#[cfg(test)]
mod tests;
