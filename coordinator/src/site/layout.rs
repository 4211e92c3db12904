//! The frame that all pages have.

use axum::response::{Html, IntoResponse as _, Redirect, Response};
use http::StatusCode;
use http::header::CACHE_CONTROL;
use manyhands_core::account::rank::Rank;
use maud::{DOCTYPE, Markup, html};
use tonic::{Code, Status};

use super::parts::link;
use super::visit::Visit;

/// A page with this title and content.
pub(super) fn page(v: &Visit, title: &str, content: &Markup) -> Response {
    let setup = &v.ground.setup;
    let body = html! {
        a.skip href="#content" { (v.t("Skip to the content")) }
        header {
            a.brand href="/" {
                @if let Some(logo) = setup.texts.logo() { img src={ "/files/" (logo) } alt="" height="40"; }
                bdi { (setup.config.name) }
            }
            (places(v))
        }
        main id="content" {
            @if !v.field("done").is_empty() { p.done role="status" { (v.t("Done.")) } }
            (content)
        }
        footer {
            p { (v.fill("Computed by volunteers, with Manyhands {}.", &[env!("CARGO_PKG_VERSION")])) }
            nav aria-label=(v.t("Languages")) {
                @for words in &setup.languages.0 {
                    a href=(link(v, "lang", &words.code)) lang=(words.code) aria-current=[(words.code == v.words.code).then_some("true")] {
                        (words.name())
                    }
                }
            }
        }
    };
    let language = (!v.field("lang").is_empty()).then(|| v.set_cookie("lang", &v.words.code));
    (language, document(v, title, &body)).into_response()
}

/// A page without the frame.
pub(super) fn document(v: &Visit, title: &str, body: &Markup) -> Response {
    let name = &v.ground.setup.config.name;
    let markup = html! {
        (DOCTYPE)
        html lang=(v.words.code) data-version=(v.version) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta name="description" content=(v.t("This project computes on machines that volunteers lend while they do not need them."));
                title { @if title != name { (title) " · " } (name) }
                link rel="icon" href="/icon.svg" type="image/svg+xml";
                link rel="stylesheet" href={ "/site.css?" (v.ground.shared.started_at.0) };
                link rel="alternate" href="/news.xml" type="application/atom+xml" title=(v.t("News"));
                script type="module" src={ "/site.js?" (v.ground.shared.started_at.0) } {}
            }
            body { (body) }
        }
    };
    let kept = if v.who.is_some() { "no-store" } else { "private, no-cache" };
    ([(CACHE_CONTROL, kept)], Html(markup.into_string())).into_response()
}

/// Where this visitor can go.
fn places(v: &Visit) -> Markup {
    let places = [
        ("join", v.t("Join"), true),
        ("jobs", v.t("Jobs"), true),
        ("volunteers", v.t("Volunteers"), true),
        ("teams", v.t("Teams"), true),
        ("news", v.t("News"), true),
        ("me", v.t("My page"), v.volunteer().is_some()),
        ("submit", v.t("Submit"), v.account().is_some()),
        ("operate", v.t("Operate"), v.may(Rank::Look)),
        ("login", v.t("Sign in"), v.who.is_none()),
    ];
    let here = v.head.uri.path().split('/').nth(1);
    html! {
        nav aria-label=(v.t("Pages")) {
            @for (place, name, _) in places.into_iter().filter(|(.., is_open)| *is_open) {
                a href={ "/" (place) } aria-current=[(Some(place) == here).then_some("page")] { (name) }
            }
            @if v.who.is_some() { form method="post" action="/logout" { button { (v.t("Sign out")) } } }
        }
    }
}

/// Sends the browser on after a form, so that loading the page again does nothing twice.
pub(super) fn done(path: &str) -> Response {
    Redirect::to(&format!("{path}?done=1")).into_response()
}

/// Why there is no page.
pub(super) fn trouble(v: &Visit, status: &Status) -> Response {
    let (code, title) = match status.code() {
        Code::NotFound => (StatusCode::NOT_FOUND, v.t("Not found")),
        Code::Unauthenticated | Code::PermissionDenied => {
            (StatusCode::FORBIDDEN, v.t("Not allowed"))
        }
        Code::Unavailable | Code::Internal => (StatusCode::SERVICE_UNAVAILABLE, v.t("Not now")),
        _ => (StatusCode::UNPROCESSABLE_ENTITY, v.t("This was not done")),
    };
    let content = html! {
        h1 { (title) }
        p role="alert" { (status.message()) }
        p {
            @match code {
                StatusCode::FORBIDDEN => a href="/login" { (v.t("How to sign in")) },
                StatusCode::UNPROCESSABLE_ENTITY if !v.head.method.is_safe() => a href="" { (v.t("Back")) },
                _ => a href="/" { (v.t("To the beginning")) },
            }
        }
    };
    (code, page(v, title, &content)).into_response()
}
