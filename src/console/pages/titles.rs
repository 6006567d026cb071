//! Lets pages call a process such as `order_us` by its title.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use syncline_api::Operate;

tokio::task_local! {
    /// Name and title of each process with `as`, the newest version last.
    static TITLES: Vec<(String, String)>;
}

/// Makes the titles known while a request is answered.
pub(super) async fn apply(State(node): State<Arc<dyn Operate>>, request: Request, next: Next) -> Response {
    TITLES.scope(node.list_aliased_titles(), next.run(request)).await
}

/// Returns the title of such a process as it is written within a sentence: `order (us)`.
pub(super) fn find_noun(process: &str) -> Option<String> {
    let title = TITLES
        .try_with(|all| all.iter().rfind(|(name, _)| name == process).map(|(_, title)| title.clone()))
        .ok()??;
    let mut letters = title.chars();
    let first = letters.next()?;
    let is_abbreviation = letters.as_str().starts_with(char::is_uppercase);
    Some(if is_abbreviation { title } else { first.to_lowercase().chain(letters).collect() })
}
