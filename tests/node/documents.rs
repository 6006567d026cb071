//! The example in config/examples/edi, over a real node and real HTTP: orders come in as X12 and EDIFACT, and the partner gets its receipt,
//! confirmation and invoice.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::http::StatusCode;
use axum::routing::post;
use base64::Engine as _;
use syncline::api::ExceptionQuery;
use syncline::integration::{self, Files};
use syncline::node::Node;
use syncline_actors::id::EntityId;

use super::{CREDENTIALS, fields, start};
use crate::support::net::client;
use crate::support::{PATIENCE, read_config};

const ORDER: &str = "examples/edi/850.edi";
const ORDERS: &str = "examples/edi/orders.edi";

type Mailbox = Arc<Mutex<Vec<String>>>;

fn example() -> Files {
    integration::read_files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("config/examples/edi")).unwrap()
}

/// Starts a partner's EDI system, which answers the first interchange with 503.
async fn listen(mailbox: Mailbox) -> String {
    let take = move |body: String| async move {
        let mut mailbox = mailbox.lock().unwrap();
        mailbox.push(body);
        if mailbox.len() == 1 { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::OK }
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move { axum::serve(listener, Router::new().route("/edi", post(take))).await });
    format!("http://{address}")
}

async fn start_example(directory: &Path, url: &str) -> Node {
    let mut files = example();
    for text in files.values_mut() {
        for name in ["ACME_SECRET", "GLOBEX_SECRET", "WAREHOUSE_SECRET"] {
            *text = text.replace(name, "PARTNER_SECRET");
        }
        *text = text.replace("http://127.0.0.1:7300", url).replace("http://127.0.0.1:7301", url);
    }
    start(directory, files).await
}

async fn bring(node: &Node, source: &str, body: &str) -> u16 {
    let credentials = base64::engine::general_purpose::STANDARD.encode(CREDENTIALS);
    let request = client().post(format!("http://{}/hooks/{source}", node.address()));
    let request = request.header("authorization", format!("Basic {credentials}")).body(body.to_owned());
    request.send().await.unwrap().status().as_u16()
}

/// Waits until the partner has got `count` different interchanges, and returns them.
async fn wait_for(mailbox: &Mailbox, count: usize) -> Vec<String> {
    let all = async {
        loop {
            let mut got: Vec<String> = Vec::new();
            for text in mailbox.lock().unwrap().iter().filter(|text| !text.is_empty()) {
                if !got.contains(text) {
                    got.push(text.clone());
                }
            }
            if got.len() >= count {
                return got;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(PATIENCE, all).await.unwrap_or_else(|_| panic!("{:?}", mailbox.lock().unwrap()))
}

#[test]
fn the_example_has_no_problems() {
    assert_eq!(integration::read(&example(), "").problems.to_string(), "");
}

#[tokio::test]
async fn an_order_in_x12_is_acknowledged_confirmed_and_billed() {
    let (mailbox, directory) = (Mailbox::default(), tempfile::tempdir().unwrap());
    let node = start_example(directory.path(), &listen(Arc::clone(&mailbox)).await).await;
    for _ in 0..2 {
        assert_eq!(bring(&node, "acme", &read_config(ORDER)).await, 200, "the second time it is a duplicate");
    }
    let mut got = wait_for(&mailbox, 2).await;
    got.sort_by_key(|text| !text.contains("GS*FA"));
    assert!(got[0].contains("~AK1*PO*905~AK2*850*0001~AK5*A~AK9*A*1*1*1~"), "{got:?}");
    let lines = "~BAK*00*AD*4500012345*20261201~PO1*1*10*EA*9.25**VP*A-100~ACK*IA*10*EA~PO1*2*3*EA*0.335**VP*B-200~ACK*IA*3*EA~CTT*2~";
    assert!(got[1].contains(lines), "{got:?}");
    assert!(fields(&node, "purchase/ACME-4500012345").await.is_some());

    let shipped = r#"{"id": "s1", "type": "order.shipped", "order": "ACME-4500012345"}"#;
    assert_eq!(bring(&node, "warehouse", shipped).await, 200);
    let got = wait_for(&mailbox, 3).await;
    assert!(
        got[2].contains("*4500012345~IT1*1*10*EA*9.25**VP*A-100~") && got[2].contains("~TDS*9351~CTT*2~"),
        "{got:?}"
    );
    assert!(got[2].contains("*000000003*0*P*>~GS*IN*SYNCLINE*ACME*"), "interchanges are numbered: {got:?}");
    assert_eq!(got.len(), 3, "nothing is sent for a duplicate");
    assert!(node.stop().await);
}

#[tokio::test]
async fn an_invalid_document_is_rejected_and_quarantined_and_the_others_are_not() {
    let (mailbox, directory) = (Mailbox::default(), tempfile::tempdir().unwrap());
    let node = start_example(directory.path(), &listen(Arc::clone(&mailbox)).await).await;
    let order = read_config(ORDER);
    let document = &order[order.find("ST*").unwrap()..order.find("GE*").unwrap()];
    let second = document
        .replace("*0001", "*0002")
        .replace("4500012345", "4500012346")
        .replace("PO1*2*3*", "PO1*2*three*");
    assert_eq!(bring(&node, "acme", &order.replace("GE*1*", &format!("{second}GE*2*"))).await, 200);
    let got = wait_for(&mailbox, 2).await;
    let receipt = got.iter().find(|text| text.contains("GS*FA")).expect("there is a receipt");
    assert!(
        receipt.contains("~AK2*850*0001~AK5*A~AK2*850*0002~AK3*PO1*10**8~AK4*2**6~AK5*R*5~AK9*P*2*2*1~"),
        "{receipt}"
    );
    let held = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items;
    assert_eq!(held.len(), 1, "{held:?}");
    let shown = format!("{:?}", held[0]);
    assert!(shown.contains("segment 10 `PO1`, element 2 (`quantity`) is not a number"), "{shown}");
    assert!(fields(&node, "purchase/ACME-4500012346").await.is_none());

    // The partner rejects our confirmation: somebody must know.
    let confirmation = got.iter().find(|text| text.contains("GS*PR")).expect("there is a confirmation");
    let number = confirmation.split("~GE*1*").nth(1).and_then(|rest| rest.split('~').next()).unwrap();
    let rejected = receipt
        .replace("*SYNCLINE       *ZZ*ACME           *", "*ACME           *ZZ*SYNCLINE       *")
        .replace("AK1*PO*905", &format!("AK1*PR*{number}"));
    assert_eq!(bring(&node, "acme", &rejected.replace("AK9*P", "AK9*R")).await, 200);
    let id = EntityId::parse(&format!("interchange/ACME-{number}")).unwrap();
    let state = async {
        while node.operate().entity(&id).await.unwrap().status != "rejected" {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(PATIENCE, state).await.expect("a person is asked");
    assert!(node.stop().await);
}

#[tokio::test]
async fn an_order_in_edifact_is_acknowledged_and_answered() {
    let (mailbox, directory) = (Mailbox::default(), tempfile::tempdir().unwrap());
    let node = start_example(directory.path(), &listen(Arc::clone(&mailbox)).await).await;
    assert_eq!(bring(&node, "globex", &read_config(ORDERS)).await, 200);
    let mut got = wait_for(&mailbox, 2).await;
    got.sort_by_key(|text| !text.contains("CONTRL"));
    assert!(got[0].contains("'UCI+77+GLOBEX:14+SYNCLINE:14+7'UNT+3+1'"), "{got:?}");
    assert!(got[1].contains("'BGM+231+B-1001+29'") && got[1].contains("'RFF+ON:B-1001'UNS+S'"), "{got:?}");
    assert!(node.stop().await);
}
