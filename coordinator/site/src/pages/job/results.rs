//! A unit's page, with its record, logs and outputs, and the download of one output.

use axum::body::Body;
use axum::response::IntoResponse as _;
use futures_util::TryStreamExt as _;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::UnitId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::access::rules;
use manyhands_core::internal::inspect::{split_error, time_text};
use manyhands_core::store::Store as _;
use manyhands_core::unit::WorkUnit;
use manyhands_core::unit::replica::Output;
use manyhands_core::unit::results::is_kept;
use manyhands_proto::v1;
use manyhands_proto::v1::why_request::About;
use maud::{Markup, html};
use tonic::Status;

use super::access::Access;
use super::inspection::inspector;
use crate::content::image_type;
use crate::job_view::outputs::{self, SHOWN_BYTES_MAX, ShownOutput};
use crate::job_view::table::size;
use crate::job_view::{View, health};
use crate::widgets::{date_time, facts, number, sentence, table};
use crate::{Context, PageResult, download, layout};

/// Larger images get only a link.
const IMAGE_BYTES_MAX: u64 = 16 << 20;

/// The number of a unit's outputs that are shown as pictures or read from blobs.
const SHOWN_MAX: usize = 12;

/// The endings of the outputs that are read from blobs. Others are shown only if they are inline.
const TEXTS: [&str; 6] = [".csv", ".tsv", ".txt", ".log", ".json", "stdout"];

/// The retained outputs of a unit's canonical result.
pub(super) fn outputs(unit: &WorkUnit) -> impl Iterator<Item = &Output> {
    let outputs = unit.canonical().into_iter().flat_map(|replica| replica.outputs());
    outputs.filter(|output| is_kept(output) && !unit.discarded().contains(&output.name))
}

/// Renders a unit's outputs in full size.
pub(super) async fn large(cx: &Context, id: UnitId) -> Result<Markup, Status> {
    let unit = cx.site.read_store(move |store| store.unit(id)).await?;
    let (mut shown, mut left) = (Vec::new(), SHOWN_MAX);
    for (index, output) in unit.iter().flat_map(outputs).enumerate() {
        let url = format!("/jobs/{}/units/{}/{index}", id.job, id.index);
        let is_picture = image_type(&output.name).is_some() && output.bytes <= IMAGE_BYTES_MAX;
        let is_text = output.inline.is_none()
            && TEXTS.iter().any(|it| output.name.to_lowercase().ends_with(it));
        let is_shown = (is_picture || is_text) && left > 0;
        left -= usize::from(is_shown);
        let start = match output.inline.as_ref().filter(|_| output.check().is_ok()) {
            Some(content) => content.clone(),
            // A lost blob leaves the rest of the page usable.
            None if is_shown && is_text => read_start(cx, output.digest).await.unwrap_or_default(),
            None => Vec::new(),
        };
        let picture = (is_shown && is_picture).then(|| url.clone());
        let (name, size_bytes) = (output.name.clone(), output.bytes);
        shown.push(ShownOutput { name, size_bytes, url: Some(url), picture, start });
    }
    Ok(outputs::large(View::page(&cx.language), &shown))
}

async fn read_start(cx: &Context, digest: Digest) -> Result<Vec<u8>, Status> {
    let chunk = cx.site.grid.stream_blob(digest).await?.try_next().await?.unwrap_or_default();
    Ok(chunk[..chunk.len().min(SHOWN_BYTES_MAX)].to_vec())
}

pub(crate) async fn unit(cx: &Context) -> PageResult {
    let access = Access::load(cx).await?;
    let (job, view) = (&access.results, View::page(&cx.language));
    let id = job.id.unit(cx.id("unit")?);
    if id.index >= job.units_total {
        return Err(cx.not_found());
    }
    let details = inspector(&cx.site)?.unit(job.clone(), id.index).await?;
    let record = details.record.unwrap_or_default();
    let mut rows: Vec<_> =
        details.parameters.iter().map(String::as_str).zip(record.values.clone()).collect();
    rows.push((cx.t("State"), view.state(&record.state).to_owned()));
    let may_inspect = access.may_inspect(cx);
    rows.extend(costs(cx, &record).into_iter().filter(|it| may_inspect && !it.1.is_empty()));
    let mut explanation = html! {};
    if may_inspect && !record.error.is_empty() {
        let (error, _) = split_error(&record.error);
        explanation = html! { p role="alert" lang="en" { (error) } };
    } else if cx.may(rules::INSPECT_JOB_ON_SITE) {
        let subject = About::Unit(v1::UnitRef { job: job.id.0, unit: id.index });
        explanation = sentence(&cx.explain(subject).await?);
    }
    let (title, outputs) = (format!("{} {}", cx.t("Unit"), id.index), large(cx, id).await?);
    let content = html! {
        h1 { a href={ "/jobs/" (job.id) } { bdi { (job.name) } } ": " (title) }
        (explanation)
        @if let Some(logs) = record.logs.as_ref().filter(|_| may_inspect) {
            section { h2 { (cx.t("Logs")) } (health::logs(view, logs)) }
        }
        (facts(&rows))
        @if !outputs.0.is_empty() { section.stack { (outputs) } }
        @if may_inspect && !details.attempts.is_empty() {
            section { h2 { (cx.t("Attempts")) } (attempts(cx, &details.attempts)) }
        }
    };
    Ok(layout::page(cx, &title, &content))
}

fn costs<'a>(cx: &'a Context, record: &v1::UnitRecord) -> [(&'a str, String); 6] {
    [
        (cx.t("CPU time"), time_text(record.cpu_ms, record.is_partial)),
        (cx.t("Elapsed time"), time_text(record.wall_ms, record.is_partial)),
        (cx.t("Memory"), size(record.memory_bytes)),
        (cx.t("Waiting time"), time_text(record.wait_ms, false)),
        (cx.t("Output size"), size(record.output_bytes)),
        (cx.t("Attempts"), number(record.attempts)),
    ]
}

fn attempts(cx: &Context, attempts: &[v1::Attempt]) -> Markup {
    let titles = [cx.t("Host"), cx.t("Assigned"), cx.t("CPU time"), cx.t("Memory"), cx.t("Result")];
    let rows = html! { @for attempt in attempts { tr {
        td { bdi { (attempt.nickname) " (" (attempt.host) ")" } }
        td { (date_time(Timestamp(attempt.leased_at_ms))) }
        td.brief { (time_text(attempt.usage.map(|it| it.cpu_ms), false)) }
        td.brief { (size(attempt.usage.map(|it| it.memory_peak_bytes))) }
        td lang="en" {
            @if attempt.message.is_empty() && attempt.logs.is_none() { (attempt.outcome) }
            @else { details {
                summary { (attempt.outcome) }
                (health::text(cx.t("Error"), &attempt.message))
                @if let Some(logs) = &attempt.logs {
                    (health::logs(View::page(&cx.language), logs))
                }
            } }
        }
    } } };
    table(cx, cx.t("Attempts"), &titles, &rows)
}

/// Downloads the output at an index.
pub(crate) async fn file(cx: &Context) -> PageResult {
    let id = Access::load(cx).await?.results.id.unit(cx.id("unit")?);
    let unit =
        cx.site.read_store(move |store| store.unit(id)).await?.ok_or_else(|| cx.not_found())?;
    let Output { name, digest, bytes, inline } =
        outputs(&unit).nth(cx.id("output")?).ok_or_else(|| cx.not_found())?.clone();
    let body = match inline.filter(|content| Digest::of(content) == digest) {
        Some(content) => content.into(),
        None => Body::from_stream(cx.site.grid.stream_blob(digest).await?),
    };
    let name = format!("{}-{}", unit.id.index, name.replace('/', "-"));
    Ok(([("content-length", bytes)], download::file(&name, body)).into_response())
}
