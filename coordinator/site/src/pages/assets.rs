//! Serves the style sheet, the script, the operator's images and the live update stream.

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

use crate::{Context, PageResult};

/// The maximum number of pages with live updates. Further pages stay static.
const LISTENERS_MAX: usize = 500;

pub(crate) async fn static_file(cx: &Context) -> PageResult {
    let (content_type, body): (_, Body) = match cx.field("name") {
        "site.css" => ("text/css; charset=utf-8", style(cx.site.config.colour.as_deref()).into()),
        "site.js" => ("text/javascript; charset=utf-8", include_str!("../site.js").into()),
        "icon.svg" => ("image/svg+xml", include_str!("../icon.svg").into()),
        "robots.txt" => {
            ("text/plain", "User-agent: *\nDisallow: /jobs/*/\nDisallow: /*?from=\n".into())
        }
        _ => return Err(cx.not_found()),
    };
    Ok(asset(content_type, body))
}

pub(crate) async fn image(cx: &Context) -> PageResult {
    let (path, media_type) =
        cx.site.content.image(cx.field("name")).ok_or_else(|| cx.not_found())?;
    let file = File::open(path).await.map_err(|_removed| cx.not_found())?;
    let length = file.metadata().await.map_err(|_removed| cx.not_found())?.len();
    let body = Body::from_stream(FramedRead::with_capacity(file, BytesCodec::new(), 64 << 10));
    Ok(([("content-length", length)], asset(media_type, body)).into_response())
}

/// Sends the site's version as a server-sent event whenever it changes. Pages then reload their own
/// URL, so updates need no separate rendering code.
pub(crate) async fn live_updates(cx: &Context) -> PageResult {
    if cx.site.version.receiver_count() >= LISTENERS_MAX {
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    let versions = WatchStream::new(cx.site.version.subscribe());
    let events =
        versions.map(|version| Ok::<_, Infallible>(Event::default().data(version.to_string())));
    let stream = Sse::new(events).keep_alive(KeepAlive::default());
    // Without this header, nginx buffers the events.
    Ok(([("x-accel-buffering", "no")], stream).into_response())
}

fn asset(media_type: &'static str, body: Body) -> Response {
    ([(CONTENT_TYPE, media_type), (CACHE_CONTROL, "max-age=3600")], body).into_response()
}

/// Builds the style sheet. The lightness of the operator's colour is clamped to keep text readable.
fn style(colour: Option<&str>) -> String {
    let accent = colour.map(|colour| {
        format!(
            "@supports (color: oklch(from red l c h)) {{\n  \
             :root {{ --accent: oklch(from {colour} min(l, .48) c h); }}\n  \
             @media screen and (prefers-color-scheme: dark) {{ \
             :root {{ --accent: oklch(from {colour} .8 min(c, .11) h); }} }}\n}}\n"
        )
    });
    [STYLE, include_str!("../site.css"), &accent.unwrap_or_default()].concat()
}
