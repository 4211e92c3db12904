//! The jobs that a volunteer has helped with, and what came of them.

use manyhands_core::base::id::{JobId, VolunteerId};
use manyhands_core::job::Job;
use manyhands_core::query;
use manyhands_core::store::Store as _;
use manyhands_proto::v1::Showcase;
use maud::{Markup, html};
use tonic::Status;

use crate::Context;
use crate::community::papers::{self, Paper};
use crate::community::totals::{self, PAGE_SIZE, Totals};
use crate::pages::{jobs, showcase};
use crate::widgets::{computing_time, day, next_page, number};

/// A job, or a workflow with all its stages.
struct Entry {
    job: Job,
    totals: Totals,
    paper: Option<Paper>,
    has_public_results: bool,
}

/// One page of the history, newest first.
pub(super) async fn render(cx: &Context, volunteer: VolunteerId) -> Result<Markup, Status> {
    let before = cx.number("from")?.map(JobId);
    let rows = cx.site.community.read(move |db| totals::jobs(db, volunteer, before)).await?;
    let next = rows.get(usize::from(PAGE_SIZE) - 1).map(|(job, _)| *job);
    let entries = read(cx, rows).await?;
    let showcases = showcase::read(cx, entries.iter().map(|it| it.job.id).collect()).await?;
    Ok(html! { section {
        h2 { (cx.t("Helped with")) }
        @if entries.is_empty() { p.faint { (cx.t("Jobs appear here with their first verified \
            result.")) } }
        ul.jobs { @for entry in &entries { li { (entry.render(cx, &showcases)) } } }
        (next_page(cx, next))
    } })
}

async fn read(cx: &Context, rows: Vec<(JobId, Totals)>) -> Result<Vec<Entry>, Status> {
    let by_workflow = cx.site.read_store(move |store| {
        let mut entries: Vec<(Job, Totals, Vec<JobId>)> = Vec::new();
        for (id, totals) in rows {
            let Some(stage) = store.job(id)? else { continue };
            let workflows = query::workflows_of(store, &stage)?.into_iter();
            let whole = workflows.rev().find(|it| it.submitter == stage.submitter).unwrap_or(stage);
            if let Some((_, sum, ids)) = entries.iter_mut().find(|(job, ..)| job.id == whole.id) {
                (sum.credit.0, sum.results) =
                    (sum.credit.0 + totals.credit.0, sum.results + totals.results);
                ids.push(id);
            } else {
                let ids = vec![whole.id, id];
                entries.extend(
                    query::overview(store, vec![whole])?.pop().map(|job| (job, totals, ids)),
                );
            }
        }
        Ok(entries)
    });
    let entries = by_workflow.await?;
    let with_outcomes = cx.site.community.read(move |db| {
        let entry = |(job, totals, ids): (Job, Totals, Vec<JobId>)| {
            let paper = ids.iter().find_map(|id| papers::get(db, *id).transpose()).transpose()?;
            let has_public_results = !papers::published(db, &[job.id])?.is_empty();
            Ok(Entry { job, totals, paper, has_public_results })
        };
        entries.into_iter().map(entry).collect()
    });
    with_outcomes.await
}

impl Entry {
    fn render(&self, cx: &Context, showcases: &[Showcase]) -> Markup {
        let Self { job, totals, paper, has_public_results } = self;
        let is_visible = job.deleted_at.is_none() && cx.may_see(job);
        let (time, results) = (computing_time(cx, totals.credit), number(totals.results));
        let has_title = is_visible && showcases.iter().any(|showcase| showcase.job == job.id.0);
        let link = format!("/jobs/{}", job.id);
        html! {
            @if has_title { (showcase::card(cx, showcases, job.id)) }
            div.head {
                @if job.deleted_at.is_some() { span.faint { (cx.t("deleted")) } }
                @else if !is_visible { span.faint { (cx.t("not public")) } }
                @else { a href=(link) { bdi { (job.name) } } }
                span { (cx.format("{} of computing, results: {}", &[&time, &results])) }
            }
            @if is_visible { p.faint {
                (jobs::state_label(cx, job)) ", " (jobs::counts_label(cx, job)) " · "
                time { (day(job.submitted_at)) }
                @if let Some(at) = job.ended_at.filter(|at| day(*at) != day(job.submitted_at)) {
                    " – " time { (day(at)) }
                }
                @if *has_public_results { " · " a href=(link) { (cx.t("public results")) } }
            } }
            @if let Some(Paper { title, address, .. }) = paper { p {
                (cx.t("Used in")) ": "
                a href=[(!address.is_empty()).then_some(address)] { cite { bdi { (title) } } }
            } }
        }
    }
}
