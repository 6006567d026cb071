//! The icons of the pages.

use maud::{Html, html};

/// Each line has an icon's name and its path, on a grid of 20.
const ICONS: &str = include_str!("icons.txt");

/// Draws an icon. It is decoration: the words beside it carry the meaning.
pub(super) fn icon(name: &str) -> Html {
    draw(name, "icon")
}

/// Draws an icon in the colour of a state: `good`, `warn` or `bad`.
pub(super) fn status_icon(name: &str, tone: &str) -> Html {
    draw(name, &format!("icon is-{tone}"))
}

fn draw(name: &str, class: &str) -> Html {
    let path = ICONS.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    debug_assert!(path.is_some(), "there is no icon `{name}`");
    html! { svg class=(class) viewBox="0 0 20 20" aria-hidden="true" { path d=[path] {} } }
}
