//! Serves one file of a release, or the range of it with which a download resumes.

use std::ops::Range;
use std::sync::Arc;

use axum::body::Body;
use axum::response::IntoResponse as _;
use http::StatusCode;
use http::header::{ACCEPT_RANGES, CONTENT_LENGTH, CONTENT_RANGE, ETAG};
use http_range_header::parse_range_header;
use manyhands_release::store::NotServed;

use crate::{Context, PageResult, download};

/// The part of a file that a request gets.
#[derive(Debug, PartialEq, Eq)]
enum Part {
    Whole,
    Range(Range<u64>),
    Unsatisfiable,
}

pub(crate) async fn serve(cx: &Context) -> PageResult {
    let store = &cx.site.info.releases;
    // Not `cx.field("version")`, which a query could supply.
    let path = cx.head.uri.path().trim_start_matches("/releases/").replace("%2B", "+");
    let file = match store.file(&path).await {
        Ok(file) => file,
        Err(NotServed::Absent) => return Err(cx.not_found()),
        // Plain text, which our own downloader shows.
        Err(error) => return Ok((StatusCode::CONFLICT, error.to_string()).into_response()),
    };
    let (size, tag) = (file.size_bytes, format!("\"{}\"", file.digest));
    let is_same_file = ["", tag.as_str()].contains(&cx.header("if-range"));
    let (status, range) = match part(cx.header("range"), size) {
        Part::Range(range) if is_same_file => (StatusCode::PARTIAL_CONTENT, range),
        Part::Unsatisfiable if is_same_file => {
            let headers = [(CONTENT_RANGE, format!("bytes */{size}"))];
            return Ok((StatusCode::RANGE_NOT_SATISFIABLE, headers).into_response());
        }
        _ => (StatusCode::OK, 0..size),
    };
    let Range { start, end } = range;
    let content_range = (status == StatusCode::PARTIAL_CONTENT)
        .then(|| [(CONTENT_RANGE, format!("bytes {start}-{}/{size}", end - 1))]);
    let headers = [
        (ACCEPT_RANGES, "bytes".to_owned()),
        (CONTENT_LENGTH, (end - start).to_string()),
        (ETAG, tag),
        // Otherwise nginx would read the file at the full rate, also for a slow client.
        (http::HeaderName::from_static("x-accel-buffering"), "no".to_owned()),
    ];
    let body = Body::from_stream(Arc::clone(store).stream(&file, start..end, cx.address()));
    Ok((status, content_range, headers, download::file(&file.name, body)).into_response())
}

/// Invalid headers, and those with several ranges, are ignored (RFC 9110, 14.2).
fn part(header: &str, size_bytes: u64) -> Part {
    let Some(parsed) = parse_range_header(header).ok().filter(|_| !header.contains(',')) else {
        return Part::Whole;
    };
    match parsed.validate(size_bytes).as_deref() {
        Ok([range]) if *range.start() < size_bytes => Part::Range(*range.start()..range.end() + 1),
        _ => Part::Unsatisfiable,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn single_ranges_are_served_and_others_ignored() {
        for (header, expected) in [
            ("bytes=4-", Part::Range(4..10)),
            ("bytes=0-0", Part::Range(0..1)),
            ("bytes=4-99", Part::Range(4..10)),
            ("bytes=-3", Part::Range(7..10)),
            ("bytes=10-", Part::Unsatisfiable),
            ("bytes=18446744073709551615-", Part::Unsatisfiable),
            ("", Part::Whole),
            ("lines=1-", Part::Whole),
            ("bytes=0-1,4-5", Part::Whole),
        ] {
            assert_eq!(part(header, 10), expected, "{header}");
        }
        assert_eq!(part("bytes=0-", 0), Part::Unsatisfiable);
    }
}
