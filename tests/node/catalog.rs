//! The example in config/examples/catalog, over a real node and real HTTP: a conditional update, a job that
//! is polled until it is done, and GraphQL errors in a successful response.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::{Json, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post, put};
use serde_json::{Value, json};
use syncline::integration::{self, Files};

use super::{SECRET, fields, send_to, start};
use crate::support::PATIENCE;

/// The systems' data and call counts.
#[derive(Debug, Default)]
struct Systems {
    version: u32,
    price: Value,
    shown: Value,
    refused: u32,
    asked: u32,
}

type Shared = State<Arc<Mutex<Systems>>>;

async fn read(State(systems): Shared) -> Response {
    ([("etag", format!("\"{}\"", systems.lock().unwrap().version))], "{}").into_response()
}

/// Somebody else changes the product right before the first change arrives.
async fn write(State(systems): Shared, headers: HeaderMap, Json(body): Json<Value>) -> StatusCode {
    let mut systems = systems.lock().unwrap();
    if systems.refused == 0 {
        systems.version += 1;
    }
    if headers["if-match"] != format!("\"{}\"", systems.version) {
        systems.refused += 1;
        return StatusCode::PRECONDITION_FAILED;
    }
    systems.version += 1;
    systems.price = body["amount"].clone();
    StatusCode::OK
}

async fn export() -> Response {
    (StatusCode::ACCEPTED, [("location", "/exports/7")]).into_response()
}

async fn look(State(systems): Shared) -> Json<Value> {
    let mut systems = systems.lock().unwrap();
    systems.asked += 1;
    Json(json!({"status": if systems.asked < 2 { "running" } else { "done" }}))
}

async fn graphql(State(systems): Shared, Json(body): Json<Value>) -> Json<Value> {
    assert!(body["query"].as_str().unwrap().starts_with("mutation("), "{body}");
    systems.lock().unwrap().shown = body["variables"].clone();
    Json(json!({"data": {"priceUpdate": {"version": 3}}}))
}

async fn serve(systems: Arc<Mutex<Systems>>) -> String {
    let routes = Router::new()
        .route("/products/{sku}", get(read))
        .route("/products/{sku}/price", put(write))
        .route("/exports", post(export))
        .route("/exports/7", get(look))
        .route("/graphql", post(graphql))
        .with_state(systems);
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move { axum::serve(listener, routes).await });
    format!("http://{address}")
}

fn example(url: &str) -> Files {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("config/examples/catalog");
    let mut files = integration::read_files(&directory).unwrap();
    assert_eq!(integration::read(&files, "").problems.to_string(), "");
    for text in files.values_mut() {
        *text =
            text.replace("http://127.0.0.1:7301", url).replace("env:PLANNER_SECRET", "env:SCANNER_SECRET");
    }
    files
}

#[tokio::test]
async fn an_update_is_conditional_and_a_job_is_polled_until_it_is_done() {
    assert!(SECRET.starts_with("whsec_"));
    let systems = Arc::new(Mutex::new(Systems { version: 6, ..Systems::default() }));
    let url = serve(systems.clone()).await;
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), example(&url)).await;
    let planned = json!({"type": "price.planned", "sku": "SKU-1", "amount": 19.90});
    assert_eq!(send_to(&node, "planner", "m1", &planned).await, 200);
    let exported = async {
        while systems.lock().unwrap().asked < 2 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(PATIENCE, exported).await.expect("the job ends");
    let known = fields(&node, "price/SKU-1").await.unwrap();
    assert!(known.contains(r#""etag":"\"7\"""#), "{known}");
    let systems = std::mem::take(&mut *systems.lock().unwrap());
    assert_eq!((systems.refused, systems.version), (1, 8), "{systems:?}");
    assert_eq!(systems.price.to_string(), "19.9");
    assert_eq!(systems.shown["sku"], "SKU-1");
    assert!(node.stop().await);
}
