//! The operator's news, as a page and as an Atom feed.

use axum::response::IntoResponse as _;
use http::header::CONTENT_TYPE;
use manyhands_core::base::digest::Digest;
use maud::{Markup, PreEscaped, html};

use crate::content::NewsItem;
use crate::{Context, PageResult, layout, markdown};

const PAGE_SIZE: usize = 50;

pub(crate) async fn page(cx: &Context) -> PageResult {
    let news = cx.site.content.news(PAGE_SIZE);
    let content = html! {
        h1 { (cx.t("News")) }
        section {
            @if news.is_empty() { p.faint { (cx.t("Nothing to show.")) } }
            @for item in &news { (article(item, false)) }
        }
        p { a href="/news.xml" { (cx.t("Atom feed")) } }
    };
    Ok(layout::page(cx, cx.t("News"), &content))
}

/// Renders a news item. A nested one gets a smaller heading.
pub(super) fn article(news: &NewsItem, is_nested: bool) -> Markup {
    html! {
        article {
            @if is_nested { h3 { (news.title) } } @else { h2 { (news.title) } }
            time.faint datetime=(news.day) { (news.day) }
            (markdown::render(&news.text))
        }
    }
}

/// Renders the Atom feed (RFC 4287).
pub(crate) async fn feed(cx: &Context) -> PageResult {
    let site = &cx.site;
    let news = site.content.news(PAGE_SIZE);
    let id = format!("urn:manyhands:{}", cx.site.info.identity.public_key());
    let midnight = |day: &str| format!("{day}T00:00:00Z");
    let updated = midnight(news.first().map_or("1970-01-01", |newest| newest.day.as_str()));
    let feed = html! {
        (PreEscaped("<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"))
        feed xmlns="http://www.w3.org/2005/Atom" xml:base={ (site.address) "/" } {
            title { (site.config.name) }
            id { (id) }
            updated { (updated) }
            author { name { (site.config.name) } }
            @for item in &news {
                entry {
                    title { (item.title) }
                    id { (id) ":" (item.day) ":" (Digest::of(item.title.as_bytes())) }
                    link href={ (site.address) "/news" } {}
                    updated { (midnight(&item.day)) }
                    content type="html" { (markdown::render(&item.text).into_string()) }
                }
            }
        }
    };
    let headers = [(CONTENT_TYPE, "application/atom+xml; charset=utf-8")];
    Ok((headers, feed.into_string()).into_response())
}
