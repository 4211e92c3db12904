//! What the operator has to tell, as a page and as a feed.

use axum::response::IntoResponse as _;
use http::header::CONTENT_TYPE;
use manyhands_core::base::digest::Digest;
use maud::{Markup, PreEscaped, html};

use crate::site::texts::News;
use crate::site::visit::{Shown, Visit};
use crate::site::{layout, markdown};

/// News of the page and of the feed.
const PAGE: usize = 50;

pub(in crate::site) async fn page(v: &Visit) -> Shown {
    let news = v.ground.setup.texts.news(PAGE);
    let content = html! {
        h1 { (v.t("News")) }
        section {
            @if news.is_empty() { p.faint { (v.t("There are none.")) } }
            @for item in &news { (self::item(item, false)) }
        }
        p { a href="/news.xml" { (v.t("As a feed")) } }
    };
    Ok(layout::page(v, v.t("News"), &content))
}

/// One of them; below another heading, if it is among other things.
pub(super) fn item(news: &News, is_below: bool) -> Markup {
    html! {
        article {
            @if is_below { h3 { (news.title) } } @else { h2 { (news.title) } }
            time.faint datetime=(news.day) { (news.day) }
            (markdown::page(&news.text))
        }
    }
}

/// As Atom (RFC 4287).
pub(in crate::site) async fn feed(v: &Visit) -> Shown {
    let setup = &v.ground.setup;
    let news = setup.texts.news(PAGE);
    let id = format!("urn:manyhands:{}", v.ground.shared.identity.public_key());
    let moment = |day: &str| format!("{day}T00:00:00Z");
    let updated = news.first().map_or_else(|| moment("1970-01-01"), |newest| moment(&newest.day));
    let feed = html! {
        (PreEscaped("<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"))
        feed xmlns="http://www.w3.org/2005/Atom" xml:base={ (setup.address) "/" } {
            title { (setup.config.name) }
            id { (id) }
            updated { (updated) }
            author { name { (setup.config.name) } }
            @for item in &news {
                entry {
                    title { (item.title) }
                    id { (id) ":" (item.day) ":" (Digest::of(item.title.as_bytes())) }
                    link href={ (setup.address) "/news" } {}
                    updated { (moment(&item.day)) }
                    content type="html" { (markdown::page(&item.text).into_string()) }
                }
            }
        }
    };
    Ok(([(CONTENT_TYPE, "application/atom+xml; charset=utf-8")], feed.into_string())
        .into_response())
}
