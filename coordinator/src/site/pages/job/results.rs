//! Results to look at: a table of units, with short texts and pictures in it.

use axum::body::Body;
use axum::response::IntoResponse as _;
use futures_util::stream;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::UnitId;
use manyhands_core::base::size::Size;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::{Axis, Manifest};
use manyhands_core::store::Store as _;
use manyhands_core::unit::replica::Output;
use manyhands_core::unit::results::is_kept;
use manyhands_core::unit::{UnitState, WorkUnit};
use manyhands_proto::v1::{self, why_request::About};
use maud::{Markup, html};
use tonic::Status;

use super::access::Access;
use crate::rpc::{off_runtime, reading};
use crate::site::download::{self, PIECE_BYTES};
use crate::site::layout;
use crate::site::parts::{facts, more, sentence, table};
use crate::site::texts::kind_of_picture;
use crate::site::visit::{Shown, Visit};

/// Units of one page, and outputs of each; a unit's own page has all.
const PAGE: usize = 25;
const OUTPUTS_MAX: usize = 4;

/// Letters of a text that are shown in the table, and on a unit's page.
const GLIMPSE: usize = 160;
const EXCERPT: usize = 4_000;

/// Larger pictures are only linked.
const PICTURE_BYTES_MAX: u64 = 4 << 20;

/// The files of a unit that has a result.
pub(super) fn outputs(unit: &WorkUnit) -> impl Iterator<Item = &Output> {
    unit.canonical()
        .into_iter()
        .flat_map(|replica| replica.outputs())
        .filter(|output| is_kept(output) && !unit.discarded().contains(&output.name))
}

/// A page of the units that were begun.
pub(super) async fn list(v: &Visit, job: &Job, manifest: &Manifest) -> Result<Markup, Status> {
    let (id, from) = (job.id, v.number("from")?.unwrap_or(0));
    let units = v.grid(move |store| store.units(id, from, PAGE + 1)).await?;
    let axes = manifest.draft().axes.iter().flat_map(Axis::titles);
    let titles: Vec<&str> = [v.t("Unit")].into_iter().chain(axes).chain([v.t("Result")]).collect();
    let rows = html! {
        @for unit in units.iter().take(PAGE) {
            tr {
                td { a href=(place(unit.id)) { "#" (unit.id.index) } }
                @for (_, value) in manifest.unit(unit.id.index).iter().flat_map(|it| &it.values) {
                    td { @if value.len() < 12 { (value) } @else { bdi { (cut(value, GLIMPSE)) } } }
                }
                td { (outcome(v, unit, OUTPUTS_MAX, GLIMPSE)) }
            }
        }
    };
    Ok(
        html! { (table(v, v.t("Results"), &titles, &rows)) (more(v, units.get(PAGE).map(|unit| unit.id.index))) },
    )
}

pub(in crate::site) async fn unit(v: &Visit) -> Shown {
    let (job, unit) = wanted(v).await?;
    let values = v
        .ground
        .manifest(job.manifest)
        .await?
        .unit(unit.id.index)
        .map(|it| it.values)
        .unwrap_or_default();
    let mut why = None;
    if v.account().is_some() {
        let about = About::Unit(v1::UnitRef { job: job.id.0, unit: unit.id.index });
        why = Some(v.why(about).await?);
    }
    let title = format!("{} {}", v.t("Unit"), unit.id.index);
    let content = html! {
        h1 { a href={ "/jobs/" (job.id) } { bdi { (job.name) } } ": " (title) }
        @if let Some(why) = why { (sentence(&why)) }
        (facts(&values.iter().map(|(name, value)| (name.as_str(), value.clone())).collect::<Vec<_>>()))
        section.stack { (outcome(v, &unit, usize::MAX, EXCERPT)) }
    };
    Ok(layout::page(v, &title, &content))
}

/// One output, by its position.
pub(in crate::site) async fn file(v: &Visit) -> Shown {
    let (_job, unit) = wanted(v).await?;
    let Output { name, digest, bytes, inline } =
        outputs(&unit).nth(v.id("output")?).ok_or_else(|| v.missing())?.clone();
    let body = if let Some(content) = inline.filter(|content| Digest::of(content) == digest) {
        content.into()
    } else {
        let blobs = &v.ground.shared.blobs;
        let blob = reading(blobs, digest, move |blobs| blobs.read(&digest, 0, 0)).await?;
        Body::from_stream(stream::try_unfold(blob, |mut blob| {
            off_runtime(move || Ok(blob.next_piece(PIECE_BYTES)?.map(|piece| (piece, blob))))
        }))
    };
    let name = format!("{}-{}", unit.id.index, name.replace('/', "-"));
    Ok(([("content-length", bytes)], download::file(&name, body)).into_response())
}

async fn wanted(v: &Visit) -> Result<(Job, WorkUnit), Status> {
    let job = Access::readable(v).await?;
    let id = job.id.unit(v.id("unit")?);
    Ok((job, v.grid(move |store| store.unit(id)).await?.ok_or_else(|| v.missing())?))
}

fn place(unit: UnitId) -> String {
    format!("/jobs/{}/units/{}", unit.job, unit.index)
}

fn outcome(v: &Visit, unit: &WorkUnit, outputs_max: usize, chars_max: usize) -> Markup {
    html! {
        @match &unit.state {
            UnitState::Blocked => span.faint { (v.t("waits for its inputs")) },
            UnitState::Released | UnitState::Open => span.faint { (v.t("open")) },
            UnitState::Cancelled => span.faint { (v.t("cancelled")) },
            UnitState::Failed { reason } => {
                // A machine's words may name a path on its disk.
                span.bad { (v.t("failed")) }
                @if v.account().is_some() { samp { (cut(&reason.to_string(), chars_max)) } }
            }
            UnitState::Validated { .. } | UnitState::Done { .. } => {
                @if outputs(unit).next().is_none() { span.faint { (v.t("no output")) } }
                @for (at, output) in outputs(unit).enumerate().take(outputs_max) {
                    (shown(output, &format!("{}/{at}", place(unit.id)), chars_max))
                }
                @if outputs(unit).count() > outputs_max { a href=(place(unit.id)) { (v.t("All files of this unit")) } }
            }
        }
    }
}

fn shown(output: &Output, place: &str, chars_max: usize) -> Markup {
    let is_picture = kind_of_picture(&output.name).is_some() && output.bytes <= PICTURE_BYTES_MAX;
    html! {
        div.output {
            @if is_picture { img src=(place) alt=(output.name) loading="lazy"; }
            @else if let Some(text) = text(output) { samp dir="auto" { (cut(text, chars_max)) } }
            p.faint { a href=(place) { code { (output.name) } } " " (Size(output.bytes)) }
        }
    }
}

/// What an output says, if it is a short text.
pub(super) fn text(output: &Output) -> Option<&str> {
    output.check().ok()?;
    let text = str::from_utf8(output.inline.as_deref()?).ok()?;
    text.chars().all(|it| it.is_whitespace() || !it.is_control()).then(|| text.trim_end())
}

fn cut(text: &str, chars_max: usize) -> String {
    text.char_indices()
        .nth(chars_max)
        .map_or_else(|| text.to_owned(), |(end, _)| format!("{} …", &text[..end]))
}
