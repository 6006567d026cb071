//! The frame of every page.

use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use maud::{DOCTYPE, Html, html};

pub(super) use super::failure::ErrorPage;
use super::icons::icon;
use super::live::is_live;
use super::locale::Locale;
use super::navigation::{render_banner, render_navigation};
use super::visitor::Visitor;

/// The security headers of every page: no scripts but our own files, no external content, no framing, no caching.
const HEADERS: [(HeaderName, HeaderValue); 5] = [
    (header::CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8")),
    (header::CACHE_CONTROL, HeaderValue::from_static("no-store")),
    (
        header::CONTENT_SECURITY_POLICY,
        HeaderValue::from_static(
            "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src data:; form-action 'self'; frame-ancestors 'none'; base-uri 'none'",
        ),
    ),
    (header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")),
    (header::REFERRER_POLICY, HeaderValue::from_static("same-origin")),
];

/// Returns the headers of a CSV file that browsers save. `disposition` names the file.
pub(super) fn csv_headers(disposition: &'static str) -> [(HeaderName, &'static str); 4] {
    [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8"),
        (header::CONTENT_DISPOSITION, disposition),
        (header::CACHE_CONTROL, "no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ]
}

/// A rendered page with its status code.
pub(super) struct HtmlPage {
    status: StatusCode,
    markup: Html,
}

impl HtmlPage {
    /// Renders a page. `visitor` is none if nobody is signed in.
    pub(super) fn new(title: &str, visitor: Option<&Visitor>, content: &Html) -> Self {
        Self { status: StatusCode::OK, markup: render_frame(title, visitor, content) }
    }

    pub(super) fn with_status(mut self, status: StatusCode) -> Self {
        self.status = status;
        self
    }
}

impl IntoResponse for HtmlPage {
    fn into_response(self) -> Response {
        (self.status, HEADERS, self.markup.into_string()).into_response()
    }
}

fn render_frame(title: &str, visitor: Option<&Visitor>, content: &Html) -> Html {
    html! {
        (DOCTYPE)
        html lang="en" data-day=[Locale::find_requested().map(Locale::day_pattern)] {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (title) " · Syncline" }
                link rel="stylesheet" href="/console.css";
                link rel="icon" href="data:,";
                script src="/console.js" defer {}
            }
            body {
                a.skip href="#main" { "Skip to content" }
                header.bar {
                    a.brand href="/" { (render_logo()) "Syncline" }
                    @if visitor.is_some() {
                        form.search action="/search" role="search" {
                            input type="search" name="q" required placeholder="Order, invoice, customer or amount"
                                aria-label="Search" aria-keyshortcuts="/";
                            button { (icon("search")) span.unseen { "Search" } }
                        }
                        button.menu type="button" popovertarget="menu" { "Menu" }
                        (render_banner())
                    }
                }
                @if let Some(visitor) = visitor { (render_navigation(visitor)) }
                main id="main" tabindex="-1" data-live[visitor.is_some_and(|visitor| is_live(&visitor.path))] { (content) }
            }
        }
    }
}

fn render_logo() -> Html {
    html! {
        svg width="22" height="22" viewBox="0 0 24 24" fill="none" stroke="currentColor" stroke-width="2.6" stroke-linecap="round" aria-hidden="true" {
            path d="M2 5c4 0 5 5 10 5S18 5 22 5" {}
            path d="M2 11c4 0 5 5 10 5s6-5 10-5" opacity=".7" {}
            path d="M2 17c4 0 5 5 10 5s6-5 10-5" opacity=".4" {}
        }
    }
}
