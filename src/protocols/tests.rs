//! Tests the list of protocols, and the calls that connectors make with it.

use std::sync::Arc;

use syncline_base::clock::SystemClock;
use syncline_connector::contract::read_with;
use syncline_connector::http::wire::SystemWire;
use syncline_connector::protocol::{AddressPolicy, CallFamily};
use syncline_connector::trial::{Trial, TrialDeps, TrialError, try_operation};
use syncline_model::value::Value;

use super::PROTOCOLS;

fn may_call(address: &str) -> bool {
    PROTOCOLS.check_address(address, AddressPolicy::default()).is_ok()
}

#[test]
fn a_folder_is_named_and_a_server_is_not_private_unless_said() {
    for good in
        ["file:///var/spool/in", "sftp://files.example/in", "smtps://mail.example", "smtp://127.0.0.1:2525"]
    {
        assert!(may_call(good), "{good}");
    }
    for bad in [
        "file:///",
        "file://server/in",
        "file:in",
        "sftp:///in",
        "sftp://10.0.0.8/in",
        "sftp://u:p@files.example",
        "ftp://x.example",
    ] {
        assert!(!may_call(bad), "{bad}");
    }
}

#[test]
fn a_broker_is_neither_private_nor_unencrypted_unless_said() {
    assert!(may_call("amqps://broker.example/sales") && may_call("amqp://127.0.0.1:5672"));
    for refused in
        ["amqp://broker.example", "amqps://10.0.0.8", "kafka://broker.example", "nats://broker.example"]
    {
        assert!(!may_call(refused), "{refused}");
    }
}

#[test]
fn the_scheme_of_an_address_says_which_calls_it_takes() {
    for (address, family) in [
        ("file:///in/a.csv", Some(CallFamily::Files)),
        ("sftp://files.example/a", Some(CallFamily::Files)),
        ("s3+https://minio.example/acme", Some(CallFamily::Files)),
        ("smtps://mail.example", Some(CallFamily::Mails)),
        ("smtp://a", Some(CallFamily::Mails)),
        ("amqp://broker/sales", Some(CallFamily::Messages)),
        ("amqps://broker", Some(CallFamily::Messages)),
        ("https://a.example", None),
        ("http://a.example", None),
    ] {
        assert_eq!(PROTOCOLS.find_family(address), family, "{address}");
    }
}

#[test]
fn an_unknown_scheme_is_told_the_known_ones() {
    assert_eq!(
        PROTOCOLS.check_address("ftp://x.example", AddressPolicy::default()).unwrap_err(),
        "`ftp://x.example` is neither https nor http, nor one of amqps, kafkas, natss, postgres, mysql, sftp, file, s3, gs, azure, imaps and smtps"
    );
}

/// Tries the operation `call` of a connector without credentials.
async fn try_call(address: &str, operation: &str, is_dry: bool) -> Result<Trial, TrialError> {
    let text = format!(
        "connector: it\nowner: {{team: t}}\nbase_url: \"{address}\"\nauth: {{scheme: none}}\noperations:\n  call: {operation}\n"
    );
    let connector = read_with("it.yaml", &text, PROTOCOLS).unwrap_or_else(|problems| panic!("{problems}"));
    let wire = SystemWire::new().unwrap();
    let deps = TrialDeps { lookup: |_: &str| None, wire: &wire, clock: Arc::new(SystemClock), is_dry };
    try_operation(&connector, "call", &Value::map([("id", Value::from("WEB/1"))]), deps).await
}

#[tokio::test]
async fn a_message_is_shown_with_servers_destination_and_key() {
    for (address, operation, shown) in [
        (
            "kafka://localhost:1,localhost:2",
            "{publish: {topic: orders, key: '{input.id}'}}",
            "kafka://localhost:1,localhost:2/orders/WEB%2F1",
        ),
        ("nats://localhost", "{publish: {subject: orders}}", "nats://localhost/orders/"),
    ] {
        assert_eq!(try_call(address, operation, true).await.unwrap().url, shown);
    }
}

#[tokio::test]
async fn a_protocol_answers_with_a_status_or_names_the_missing_feature() {
    let folder = tempfile::tempdir().unwrap();
    let address = format!("file://{}", folder.path().display());
    for (operation, status) in [
        ("{put: /a.json}", 200),
        ("{put: /missing/a.json}", 404),
        ("{put: '/{input.id}'}", 422),
        ("{method: GET, path: /a.json}", 422),
    ] {
        let tried = try_call(&address, operation, false).await;
        if cfg!(feature = "clients") {
            assert_eq!(tried.unwrap().answer.unwrap().status, status, "{operation}");
        } else {
            assert!(tried.unwrap_err().to_string().contains("without the feature `protocols`"));
        }
    }
}
