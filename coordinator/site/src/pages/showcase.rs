//! Shows jobs' public descriptions, and serves their pictures.

use axum::response::IntoResponse as _;
use http::header::{CACHE_CONTROL, CONTENT_TYPE};
use manyhands_core::base::id::JobId;
use manyhands_proto::showcase::picture_type;
use manyhands_proto::v1::Showcase;
use maud::{Markup, html};
use tonic::Status;

use crate::community::showcases::showcase_sources;
use crate::{Context, PageResult};

/// The descriptions of those jobs that have one.
pub(super) async fn read(cx: &Context, jobs: Vec<JobId>) -> Result<Vec<Showcase>, Status> {
    let sources = cx.site.read_store(move |store| showcase_sources(store, &jobs)).await?;
    cx.site.community.showcases(sources).await
}

/// Renders the description of `job`, if it is among `all`.
pub(super) fn card(cx: &Context, all: &[Showcase], job: JobId) -> Markup {
    let Some(showcase) = all.iter().find(|showcase| showcase.job == job.0) else { return html! {} };
    let Showcase { title, summary, link, .. } = showcase;
    html! { div.showcase {
        @if showcase.has_picture { img src={ "/jobs/" (job) "/picture" } alt="" loading="lazy"; }
        div {
            p { strong { bdi { (title) } } }
            @if !summary.is_empty() { p { bdi { (summary) } } }
            @if !link.is_empty() { p {
                a href=(link) target="_blank" rel="noreferrer" { (cx.t("About this research")) }
            } }
        }
    } }
}

pub(crate) async fn picture(cx: &Context) -> PageResult {
    let job = JobId(cx.id("job")?);
    let sources = cx.site.read_store(move |store| showcase_sources(store, &[job])).await?;
    let picture = cx.site.community.picture(sources).await?.ok_or_else(|| cx.not_found())?;
    let media_type = picture_type(&picture).map_err(|_invalid| cx.not_found())?;
    Ok(([(CONTENT_TYPE, media_type), (CACHE_CONTROL, "max-age=60")], picture).into_response())
}
