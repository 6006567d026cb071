//! The two forms of the answer to a search.

use serde_json::{Value, json};
use syncline_console::ConsoleOptions;

use super::fake::{Console, Fake};

async fn search(ids_for: &[&str], token: &str, query: &str) -> Value {
    let options = ConsoleOptions { search_ids_for: ids_for.iter().map(ToString::to_string).collect() };
    let (console, bearer) = (Console::with_options(Fake::default(), options), format!("Bearer {token}"));
    let answer =
        console.with("GET", &format!("/v1/search?{query}"), &[("authorization", &*bearer)], "").await;
    serde_json::from_str(answer.text()).expect("the answer is JSON")
}

#[tokio::test]
async fn a_search_answers_with_ids_if_the_request_or_the_token_asks_for_them() {
    for (ids_for, token, more, has_ids) in [
        (&[][..], "see", "", false),
        (&[], "see", "&items=ids", true),
        (&["grafana"], "see", "", true),
        (&["grafana"], "do", "", false),
        (&["grafana"], "see", "&items=records", false),
        (&["*"], "do", "", true),
    ] {
        for parameter in ["q", "correlation"] {
            let found = search(ids_for, token, &format!("{parameter}=SO-1001{more}")).await;
            if has_ids {
                assert_eq!(found, json!({"items": ["order/SO-1001"]}));
            } else {
                assert_eq!(found["items"][0]["id"], "order/SO-1001", "{found}");
            }
        }
    }
    assert_eq!(search(&[], "see", "q=a&items=names").await["status"], 400);
}
