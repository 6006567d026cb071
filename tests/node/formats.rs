//! The example in config/examples/soap, over a real node and real HTTP: SOAP comes in, SOAP goes out, and faults are understood.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::http::{HeaderMap, StatusCode};
use axum::response::IntoResponse as _;
use axum::routing::post;
use syncline::integration::{self, Files};

use super::{SECRET, fields, start};
use crate::support::net::client;
use crate::support::{PATIENCE, read_config};

fn example() -> Files {
    integration::read_files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("config/examples/soap")).unwrap()
}

/// An accounting system that loses its first answer: the invoice is there, but the caller gets a fault.
async fn accounting(invoices: Arc<Mutex<Vec<String>>>) -> String {
    let answer = |status: StatusCode, content: String| {
        let envelope = format!(
            "<s:Envelope xmlns:s=\"http://schemas.xmlsoap.org/soap/envelope/\"><s:Body>{content}</s:Body></s:Envelope>"
        );
        (status, [("content-type", "text/xml; charset=utf-8")], envelope).into_response()
    };
    let serve = move |headers: HeaderMap, body: String| async move {
        let mut invoices = invoices.lock().unwrap();
        if headers["soapaction"] == "urn:accounting/createInvoice" {
            invoices.push(body);
            let fault = "<s:Fault><faultcode>s:Server</faultcode><faultstring>Please try again</faultstring></s:Fault>";
            return answer(StatusCode::INTERNAL_SERVER_ERROR, fault.to_owned());
        }
        let found = invoices.first().map_or_else(String::new, |sent| {
            let total = &sent[sent.find("<total").unwrap()..sent.find("</total>").unwrap()];
            format!("<invoice><number>R-1</number>{total}</total></invoice>")
        });
        answer(
            StatusCode::OK,
            format!(
                "<findInvoicesResponse xmlns=\"urn:accounting\"><invoices>{found}</invoices></findInvoicesResponse>"
            ),
        )
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move { axum::serve(listener, Router::new().route("/soap", post(serve))).await });
    format!("http://{address}")
}

#[test]
fn the_example_lints_and_its_tests_pass() {
    let read = integration::read(&example(), "");
    assert_eq!(read.problems.to_string(), "");
}

#[tokio::test]
async fn a_soap_message_becomes_a_soap_call_and_a_fault_is_followed_by_a_probe() {
    let invoices = Arc::default();
    let url = accounting(Arc::clone(&invoices)).await;
    let mut files = example();
    for text in files.values_mut() {
        *text =
            text.replace("http://127.0.0.1:7300", &url).replace("env:SALESFORCE_TOKEN", "env:SCANNER_SECRET");
    }
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files).await;
    let message = read_config("examples/soap/won.xml");
    let url = format!("http://{}/hooks/salesforce?token={SECRET}", node.address());
    for _ in 0..2 {
        let request = client().post(&url).header("content-type", "text/xml; charset=utf-8");
        let answer = request.body(message.clone()).send().await.unwrap();
        assert_eq!(answer.status(), 200);
        assert!(answer.text().await.unwrap().contains("<Ack>true</Ack>"));
    }
    let booked = async {
        while !fields(&node, "invoice/SO-1").await.is_some_and(|fields| fields.contains("R-1")) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(PATIENCE, booked).await.expect("the probe finds the invoice");
    let sent = invoices.lock().unwrap().clone();
    let [invoice] = &sent[..] else { panic!("{sent:?}") };
    let content = "<soapenv:Body><createInvoice xmlns=\"urn:accounting\"><reference>SO-1</reference><customer>001000000000001AAA</customer><total currency=\"EUR\">10.50</total></createInvoice></soapenv:Body>";
    assert!(invoice.contains(content), "{invoice}");
    let sources = node.operate().sources().await.unwrap().items;
    assert_eq!(sources[0].ignored.get("Contact"), Some(&2));
    assert!(node.stop().await);
}
