//! The list of jobs, and their progress bars.

use manyhands_core::base::id::JobId;
use manyhands_core::job::{Job, JobState};
use manyhands_core::query;
use maud::{Markup, html};
use tonic::Status;

use crate::community::papers;
use crate::widgets::{next_page, number, tabs};
use crate::{Context, PageResult, layout};

pub(super) const PAGE_SIZE: usize = 50;

pub(crate) async fn list(cx: &Context) -> PageResult {
    let before = cx.number("from")?.map(JobId);
    let submitter = cx.account().filter(|_| cx.field("of") == "me").map(|account| account.key);
    let jobs = cx.list_jobs((submitter, before), PAGE_SIZE).await?;
    let rows = rows(cx, &jobs).await?;
    let content = html! {
        h1 { (cx.t("Jobs")) }
        @if cx.account().is_some() {
            div.head {
                (tabs(cx, "of", &[("me", cx.t("Mine")), ("", cx.t("All"))]))
                a.button.main href="/submit" { (cx.t("Submit a job")) }
            }
        }
        section data-live { (rows) (next_page(cx, jobs.get(PAGE_SIZE - 1).map(|job| job.id))) }
    };
    Ok(layout::page(cx, cx.t("Jobs"), &content))
}

/// Renders a list of jobs with their progress. A workflow has one row for all its stages. Jobs
/// that the user may not see are left out.
pub(super) async fn rows(cx: &Context, jobs: &[Job]) -> Result<Markup, Status> {
    let jobs: Vec<Job> = jobs.iter().filter(|job| cx.may_see(job)).cloned().collect();
    let jobs = &cx.site.read_store(|store| query::overview(store, jobs)).await?;
    let ids: Vec<JobId> = jobs.iter().map(|job| job.id).collect();
    let showcases = super::showcase::read(cx, ids.clone()).await?;
    let published = cx.site.community.read(move |db| papers::published(db, &ids)).await?;
    Ok(html! {
        @if jobs.is_empty() { p.faint { (cx.t("Nothing to show.")) } }
        ul.jobs { @for job in jobs { li {
            div.head {
                a href={ "/jobs/" (job.id) } { bdi { (job.name) } }
                @if published.contains(&job.id) { span.faint { (cx.t("public results")) } }
            }
            (super::showcase::card(cx, &showcases, job.id))
            (progress_bar(cx, job))
        } } }
    })
}

/// Shows how many units have a result, and the job's state.
pub(super) fn progress_bar(cx: &Context, job: &Job) -> Markup {
    let (label, skipped) = (counts_label(cx, job), job.visible_counts().skipped);
    html! {
        progress.failing[job.counts.failed > 0] max=(job.units_total)
            value=(units_done(job) + skipped) aria-label=(label) {}
        div.head.faint {
            span {
                (label)
                @if skipped > 0 && job.workflow.deferral.is_none() {
                    ", " (cx.format("{} skipped", &[&number(skipped)]))
                }
                @if job.counts.failed > 0 {
                    ", " span.bad { (cx.format("{} failed", &[&number(job.counts.failed)])) }
                }
            }
            span.state { (state_label(cx, job)) }
        }
    }
}

pub(super) fn units_done(job: &Job) -> u32 {
    job.counts.done + job.counts.validated
}

pub(super) fn counts_label(cx: &Context, job: &Job) -> String {
    match job.workflow.deferral {
        Some(_) if job.is_ended() => cx.t("no units").to_owned(),
        Some(_) => cx.t("units not yet known").to_owned(),
        None => cx.format("{} of {} units", &[&number(units_done(job)), &number(job.units_total)]),
    }
}

pub(super) fn state_label<'a>(cx: &'a Context, job: &Job) -> &'a str {
    match job.state {
        _ if job.held_at.is_some() => cx.t("on hold"),
        JobState::Open | JobState::Retrying { .. } => cx.t("open"),
        JobState::Settling(_) => cx.t("being checked"),
        JobState::Cancelling { .. } | JobState::Cancelled => cx.t("cancelled"),
        JobState::Finished if job.counts.failed > 0 => cx.t("finished with failures"),
        JobState::Finished => cx.t("finished"),
    }
}
