//! What is computed, and how far it is.

use manyhands_core::base::id::JobId;
use manyhands_core::job::{Job, JobState};
use manyhands_core::store::Store as _;
use maud::{Markup, html};
use tonic::Status;

use crate::community::papers;
use crate::site::layout;
use crate::site::parts::{more, number, tabs};
use crate::site::visit::{Shown, Visit};

/// Jobs of one page.
pub(super) const PAGE: usize = 50;

pub(in crate::site) async fn list(v: &Visit) -> Shown {
    let before = v.number("from")?.map(JobId);
    let of = v.account().filter(|_| v.field("of") == "me").map(|account| account.key);
    let jobs = v.grid(move |store| store.jobs(of.as_ref(), before, PAGE)).await?;
    let rows = rows(v, &jobs).await?;
    let content = html! {
        h1 { (v.t("Jobs")) }
        @if v.account().is_some() {
            div.head { (tabs(v, "of", &[("me", v.t("Mine")), ("", v.t("All"))])) a.button.main href="/submit" { (v.t("Submit a job")) } }
        }
        section data-live { (rows) (more(v, jobs.get(PAGE - 1).map(|job| job.id))) }
    };
    Ok(layout::page(v, v.t("Jobs"), &content))
}

/// A job a row, each with how far it is.
pub(super) async fn rows(v: &Visit, jobs: &[Job]) -> Result<Markup, Status> {
    let ids: Vec<JobId> = jobs.iter().map(|job| job.id).collect();
    let published = v.community(move |db| papers::published(db, &ids)).await?;
    Ok(html! {
        @if jobs.is_empty() { p.faint { (v.t("There are none.")) } }
        ul.jobs {
            @for job in jobs {
                li {
                    div.head {
                        a href={ "/jobs/" (job.id) } { bdi { (job.name) } }
                        @if published.contains(&job.id) { span.faint { (v.t("public results")) } }
                    }
                    (bar(v, job))
                }
            }
        }
    })
}

/// How many units have a result.
pub(super) fn bar(v: &Visit, job: &Job) -> Markup {
    let (done, total) = (job.counts.done + job.counts.validated, job.units_total);
    let said = v.fill("{} of {} units", &[&number(done), &number(total)]);
    let state = match job.state {
        _ if job.held_at.is_some() => v.t("on hold"),
        JobState::Open | JobState::Retrying { .. } => v.t("open"),
        JobState::Settling(_) => v.t("being checked"),
        JobState::Cancelling { .. } | JobState::Cancelled => v.t("cancelled"),
        JobState::Finished => v.t("finished"),
    };
    html! {
        progress max=(total) value=(done) aria-label=(said) {}
        div.head.faint {
            span { (said) @if job.counts.failed > 0 { ", " span.bad { (v.fill("{} failed", &[&number(job.counts.failed)])) } } }
            span.state { (state) }
        }
    }
}
