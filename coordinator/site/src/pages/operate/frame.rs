//! The navigation and pagination that the administrators' pages share.

use axum::response::Response;
use maud::{Markup, html};

use crate::widgets::nav_link;
use crate::{Context, layout};

pub(super) const PAGE_SIZE: u16 = 100;

pub(super) fn page(cx: &Context, title: &str, content: &Markup) -> Response {
    let links = [
        (None, cx.t("Health")),
        (Some("hosts"), cx.t("Hosts")),
        (Some("suspensions"), cx.t("Suspensions")),
        (Some("disputes"), cx.t("Disputes")),
        (Some("scientists"), cx.t("Scientists")),
        (Some("invites"), cx.t("Invites")),
        (Some("log"), cx.t("Audit log")),
    ];
    let current = cx.head.uri.path().split('/').nth(2);
    let content = html! {
        nav aria-label=(cx.t("Admin")) {
            @for (path, name) in links {
                @let href = format!("/operate/{}", path.unwrap_or_default());
                (nav_link(href.trim_end_matches('/'), name, path == current))
            }
        }
        h1 { bdi { (title) } }
        (content)
    };
    layout::page(cx, title, &content)
}

/// The last row of a full page, after which the next page starts.
pub(super) fn last<T>(rows: &[T]) -> Option<&T> {
    rows.get(usize::from(PAGE_SIZE) - 1)
}
