//! A job's page: its progress, its stages and its results.

use manyhands_core::base::id::JobId;
use manyhands_core::base::size::Size;
use manyhands_core::credit::MicroCredits;
use manyhands_core::internal::Restrictions;
use manyhands_core::internal::access::rules;
use manyhands_core::job::Job;
use manyhands_core::query;
use manyhands_core::store::Store;
use manyhands_proto::v1::why_request::About;
use maud::{Markup, html};
use tonic::Status;

use super::access::Access;
use super::{actions, graph, results};
use crate::community::papers;
use crate::pages::{jobs, showcase};
use crate::widgets::{credits, date_time, facts, number, paper_list, sentence};
use crate::{Context, PageResult, layout};

pub(crate) async fn show(cx: &Context) -> PageResult {
    let access = Access::load(cx).await?;
    let (job, id, row) = (&access.job, access.job.id, access.job.clone());
    let paper = cx.site.community.read(move |db| papers::get(db, id)).await?;
    let related = move |store: &dyn Store| {
        let edges = query::stage_edges(store, &row)?;
        Ok((query::stages(store, &row)?, edges, query::workflows_of(store, &row)?.pop()))
    };
    let (stages, edges, workflow) = cx.site.read_store(move |store| related(store)).await?;
    let total = if job.workflow.stages.is_empty() { job.clone() } else { job.summary(&stages) };
    let summary = summary(cx, &total, &stages).await?;
    let (mut description, mut units) = (String::new(), None);
    if access.may_read(cx) {
        let manifest = cx.site.manifest(access.results.manifest).await?;
        description.clone_from(&manifest.draft().description);
        units = Some(results::list(cx, &access.results, &manifest).await?);
    }
    let showcases = showcase::read(cx, vec![id]).await?;
    let url = |file: &str| format!("/jobs/{id}/{file}");
    let content = html! {
        h1 { bdi { (total.name) } }
        (showcase::card(cx, &showcases, id))
        @if !description.is_empty() { p { bdi { (description) } } }
        section {
            div data-live { (summary) }
            @if access.may_manage(cx) { div.buttons data-live { (actions::buttons(cx, &stages)) } }
        }
        @if stages.len() > 1 {
            section { h2 { (cx.t("Stages")) } div data-live { (graph::draw(cx, &stages, &edges)) } }
        }
        @if let Some(workflow) = workflow {
            p { a href={ "/jobs/" (workflow.id) } { (cx.t("View the whole workflow")) } }
        }
        (paper_list(cx, paper.as_slice()))
        section {
            h2 {
                (cx.t("Results"))
                @if stages.len() > 1 { ": " bdi { (access.results.stage_name()) } }
            }
            p.buttons {
                @if units.is_some() {
                    a.button.main href=(url("results.zip")) { (cx.t("All files (ZIP)")) }
                    a.button href=(url("results.csv")) { (cx.t("Table (CSV)")) }
                }
                @if cx.may(rules::INSPECT_JOB_ON_SITE) {
                    a.button href=(url("receipt.json")) { (cx.t("Signed receipt")) }
                }
            }
            @if let Some(units) = units { div data-live { (units) } }
            @else { p.faint { (cx.t("The results of this job are not public.")) } }
        }
        @if access.may_manage(cx) && !job.restrictions.is_confidential {
            (actions::sharing(cx, &access, paper.as_ref()))
            (actions::description(cx, &access, showcases.first()))
        }
    };
    Ok(layout::page(cx, &total.name, &content))
}

/// Shows the progress of a job, or the totals of a workflow with these `stages`.
async fn summary(cx: &Context, job: &Job, stages: &[Job]) -> Result<Markup, Status> {
    let (id, submitter, counts) = (job.id, job.submitter, job.visible_counts());
    let ids: Vec<JobId> = stages.iter().map(|stage| stage.id).collect();
    let facts_read = cx.site.read_store(move |db| {
        let credit: Result<u64, _> = ids.iter().map(|id| db.credit_of(*id).map(|it| it.0)).sum();
        Ok((MicroCredits(credit?), db.account(&submitter)?))
    });
    let (credit, owner) = facts_read.await?;
    let waiting = match stages.iter().any(|stage| stage.workflow.is_dependent) {
        true => cx.t("Waiting for inputs or a machine"),
        false => cx.t("Waiting for a machine"),
    };
    let mut rows = vec![
        (cx.t("Being computed or verified"), number(counts.open)),
        (waiting, number(counts.waiting)),
        match &job.policy.confidence {
            Some(confidence) => (cx.t("Confidence"), confidence.to_string()),
            None => (cx.t("Matching results required per unit"), job.policy.quorum.to_string()),
        },
        (cx.t("Credits"), credits(cx, credit)),
        (cx.t("Submitted"), date_time(job.submitted_at)),
    ];
    rows.extend((job.reused > 0).then(|| (cx.t("Reused from earlier jobs"), number(job.reused))));
    rows.extend(job.ended_at.filter(|_| job.is_ended()).map(|at| (cx.t("Ended"), date_time(at))));
    rows.extend(cx.site.grid.kept_until(job).map(|at| (cx.t("Kept until"), date_time(at))));
    let mut explanation = html! {};
    if cx.may(rules::INSPECT_JOB_ON_SITE) {
        rows.extend(owner.map(|owner| (cx.t("Scientist"), owner.name)));
        let Restrictions { group, is_confidential } = &job.restrictions;
        rows.extend(group.as_ref().map(|group| (cx.t("Group"), group.to_string())));
        rows.extend(is_confidential.then(|| (cx.t("Visibility"), cx.t("confidential").to_owned())));
        rows.push((cx.t("Storage used"), Size(job.stored_bytes).to_string()));
        explanation = sentence(&cx.explain(About::Job(id.0)).await?);
    } else if stages.iter().any(|stage| stage.withdrawals.has_reopened()) {
        explanation = html! { p { (cx.t("Some results were withdrawn, to be computed again.")) } };
    }
    Ok(html! { (jobs::progress_bar(cx, job)) (explanation) (facts(&rows)) })
}
