//! What pages load: style, script, pictures, and word of changes.

use std::convert::Infallible;

use axum::body::Body;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse as _, Response};
use http::StatusCode;
use http::header::{CACHE_CONTROL, CONTENT_TYPE};
use manyhands_net::http_server::STYLE;
use tokio::fs::File;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::WatchStream;
use tokio_util::codec::{BytesCodec, FramedRead};

use crate::site::visit::{Shown, Visit};

/// Pages that are told of changes; others show what was so when they were opened.
const LISTENERS_MAX: usize = 500;

/// One of our own files.
pub(in crate::site) async fn own(v: &Visit) -> Shown {
    Ok(match v.field("name") {
        "site.css" => {
            asset("text/css; charset=utf-8", style(v.ground.setup.config.colour.as_deref()).into())
        }
        "site.js" => asset("text/javascript; charset=utf-8", include_str!("../site.js").into()),
        "icon.svg" => asset("image/svg+xml", include_str!("../icon.svg").into()),
        "robots.txt" => {
            asset("text/plain", "User-agent: *\nDisallow: /jobs/*/\nDisallow: /*?from=\n".into())
        }
        _ => return Err(v.missing()),
    })
}

/// One of the operator's pictures.
pub(in crate::site) async fn picture(v: &Visit) -> Shown {
    let (path, kind) = v.ground.setup.texts.picture(v.field("name")).ok_or_else(|| v.missing())?;
    let file = File::open(path).await.map_err(|_gone| v.missing())?;
    let length = file.metadata().await.map_err(|_gone| v.missing())?.len();
    let body = Body::from_stream(FramedRead::with_capacity(file, BytesCodec::new(), 64 << 10));
    Ok(([("content-length", length)], asset(kind, body)).into_response())
}

/// A number whenever there is something new. Pages fetch themselves again then, so none is written twice.
pub(in crate::site) async fn changes(v: &Visit) -> Shown {
    if v.ground.version.receiver_count() >= LISTENERS_MAX {
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    let versions = WatchStream::new(v.ground.version.subscribe());
    let events =
        versions.map(|number| Ok::<_, Infallible>(Event::default().data(number.to_string())));
    // Or nginx holds them back.
    Ok(([("x-accel-buffering", "no")], Sse::new(events).keep_alive(KeepAlive::default()))
        .into_response())
}

fn asset(kind: &'static str, body: Body) -> Response {
    ([(CONTENT_TYPE, kind), (CACHE_CONTROL, "max-age=3600")], body).into_response()
}

/// The style sheet. The operator's colour is made as dark or as light as it takes to be read.
fn style(colour: Option<&str>) -> String {
    let own = colour.map(|colour| {
        format!(
            "@supports (color: oklch(from red l c h)) {{\n  :root {{ --accent: oklch(from {colour} min(l, .48) c h); }}\n  \
             @media screen and (prefers-color-scheme: dark) {{ :root {{ --accent: oklch(from {colour} .8 min(c, .11) h); }} }}\n}}\n"
        )
    });
    [STYLE, include_str!("../site.css"), &own.unwrap_or_default()].concat()
}
