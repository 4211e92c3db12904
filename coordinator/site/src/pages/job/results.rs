//! Shows a job's results: a table of units, with previews of short texts and images.

use axum::body::Body;
use axum::response::IntoResponse as _;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::UnitId;
use manyhands_core::base::size::Size;
use manyhands_core::internal::access::rules;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::{Axis, Manifest};
use manyhands_core::store::Store as _;
use manyhands_core::unit::replica::Output;
use manyhands_core::unit::results::is_kept;
use manyhands_core::unit::{UnitState, WorkUnit};
use manyhands_proto::v1;
use manyhands_proto::v1::why_request::About;
use maud::{Markup, html};
use tonic::Status;

use super::access::Access;
use crate::content::image_type;
use crate::widgets::{facts, next_page, sentence, table};
use crate::{Context, PageResult, download, layout};

/// Units per page, and outputs per unit in the table. A unit's page shows all its outputs.
const PAGE_SIZE: usize = 25;
const OUTPUTS_MAX: usize = 4;

/// The length of a text preview in the table, and on a unit's page.
const TABLE_CHARS_MAX: usize = 160;
const UNIT_CHARS_MAX: usize = 4_000;

/// Larger images get only a link.
const IMAGE_BYTES_MAX: u64 = 4 << 20;

/// The retained outputs of a unit's canonical result.
pub(super) fn outputs(unit: &WorkUnit) -> impl Iterator<Item = &Output> {
    let outputs = unit.canonical().into_iter().flat_map(|replica| replica.outputs());
    outputs.filter(|output| is_kept(output) && !unit.discarded().contains(&output.name))
}

/// Renders one page of the units that have been started.
pub(super) async fn list(cx: &Context, job: &Job, manifest: &Manifest) -> Result<Markup, Status> {
    if job.workflow.deferral.is_some() && job.counts.failed == 0 {
        return Ok(html! { p.faint { (cx.t("Nothing to show.")) } });
    }
    let (id, from) = (job.id, cx.number("from")?.unwrap_or(0));
    let units = cx.site.read_store(move |store| store.units(id, from, PAGE_SIZE + 1)).await?;
    let axes = manifest.draft().axes.iter().flat_map(Axis::titles);
    let titles: Vec<&str> =
        [cx.t("Unit")].into_iter().chain(axes).chain([cx.t("Result")]).collect();
    let rows = html! {
        @for unit in units.iter().take(PAGE_SIZE) {
            tr {
                td { a href=(unit_url(unit.id)) { "#" (unit.id.index) } }
                @let spec = manifest.unit(unit.id.index);
                @for (_, value) in spec.iter().flat_map(|spec| &spec.values) { td {
                    @if value.len() < 12 { (value) }
                    @else { bdi { (truncate(value, TABLE_CHARS_MAX)) } }
                } }
                td { (outcome(cx, unit, OUTPUTS_MAX, TABLE_CHARS_MAX)) }
            }
        }
    };
    let next = units.get(PAGE_SIZE).map(|unit| unit.id.index);
    Ok(html! { (table(cx, cx.t("Results"), &titles, &rows)) (next_page(cx, next)) })
}

pub(crate) async fn unit(cx: &Context) -> PageResult {
    let (job, unit) = load_unit(cx).await?;
    let spec = cx.site.manifest(job.manifest).await?.unit(unit.id.index);
    let values = spec.map(|spec| spec.values).unwrap_or_default();
    let values: Vec<_> =
        values.iter().map(|(name, value)| (name.as_str(), value.clone())).collect();
    let mut explanation = html! {};
    if cx.may(rules::INSPECT_JOB_ON_SITE) {
        let subject = About::Unit(v1::UnitRef { job: job.id.0, unit: unit.id.index });
        explanation = sentence(&cx.explain(subject).await?);
    }
    let title = format!("{} {}", cx.t("Unit"), unit.id.index);
    let content = html! {
        h1 { a href={ "/jobs/" (job.id) } { bdi { (job.name) } } ": " (title) }
        (explanation) (facts(&values))
        section.stack { (outcome(cx, &unit, usize::MAX, UNIT_CHARS_MAX)) }
    };
    Ok(layout::page(cx, &title, &content))
}

/// Downloads the output at an index.
pub(crate) async fn file(cx: &Context) -> PageResult {
    let (_job, unit) = load_unit(cx).await?;
    let Output { name, digest, bytes, inline } =
        outputs(&unit).nth(cx.id("output")?).ok_or_else(|| cx.not_found())?.clone();
    let body = match inline.filter(|content| Digest::of(content) == digest) {
        Some(content) => content.into(),
        None => Body::from_stream(cx.site.grid.stream_blob(digest).await?),
    };
    let name = format!("{}-{}", unit.id.index, name.replace('/', "-"));
    Ok(([("content-length", bytes)], download::file(&name, body)).into_response())
}

async fn load_unit(cx: &Context) -> Result<(Job, WorkUnit), Status> {
    let job = Access::load(cx).await?.results;
    let id = job.id.unit(cx.id("unit")?);
    Ok((job, cx.site.read_store(move |store| store.unit(id)).await?.ok_or_else(|| cx.not_found())?))
}

fn unit_url(unit: UnitId) -> String {
    format!("/jobs/{}/units/{}", unit.job, unit.index)
}

fn outcome(cx: &Context, unit: &WorkUnit, outputs_max: usize, chars_max: usize) -> Markup {
    html! {
        @match &unit.state {
            UnitState::Blocked => span.faint { (cx.t("waiting for inputs")) },
            UnitState::Released | UnitState::Open => span.faint { (cx.t("open")) },
            UnitState::Cancelled => span.faint { (cx.t("cancelled")) },
            UnitState::Skipped { .. } => span.faint { (cx.t("skipped")) },
            UnitState::Failed { reason } => {
                // The reason is not public, since it may contain a path on a volunteer's disk.
                span.bad { (cx.t("failed")) }
                @if cx.may(rules::INSPECT_JOB_ON_SITE) {
                    samp { (truncate(&reason.to_string(), chars_max)) }
                }
            }
            UnitState::Validated { .. } | UnitState::Done { .. } => {
                @if outputs(unit).next().is_none() { span.faint { (cx.t("no output")) } }
                @for (index, output) in outputs(unit).enumerate().take(outputs_max) {
                    (preview(output, &format!("{}/{index}", unit_url(unit.id)), chars_max))
                }
                @if outputs(unit).count() > outputs_max {
                    a href=(unit_url(unit.id)) { (cx.t("All files of this unit")) }
                }
            }
        }
    }
}

fn preview(output: &Output, url: &str, chars_max: usize) -> Markup {
    let is_image = image_type(&output.name).is_some() && output.bytes <= IMAGE_BYTES_MAX;
    html! {
        div.output {
            @if is_image { img src=(url) alt=(output.name) loading="lazy"; }
            @else if let Some(text) = inline_text(output) {
                samp dir="auto" { (truncate(text, chars_max)) }
            }
            p.faint { a href=(url) { code { (output.name) } } " " (Size(output.bytes)) }
        }
    }
}

/// The content of an inline output, if it is printable text.
pub(super) fn inline_text(output: &Output) -> Option<&str> {
    output.check().ok()?;
    let text = str::from_utf8(output.inline.as_deref()?).ok()?;
    text.chars().all(|c| c.is_whitespace() || !c.is_control()).then(|| text.trim_end())
}

fn truncate(text: &str, chars_max: usize) -> String {
    let end = text.char_indices().nth(chars_max);
    end.map_or_else(|| text.to_owned(), |(end, _)| format!("{} …", &text[..end]))
}
