//! A job's page. It says first whether the job is healthy, when it will end, and what came out.

use manyhands_core::internal::access::rules;
use manyhands_core::job::Job;
use manyhands_core::query;
use manyhands_core::store::Store;
use manyhands_proto::v1;
use maud::{Markup, html};
use tonic::Status;

use super::access::Access;
use super::{actions, graph, inspection, overview, results, units};
use crate::community::papers;
use crate::job_view::{View, charts, health};
use crate::pages::showcase;
use crate::widgets::paper_list;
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
    let mut description = String::new();
    if access.may_read(cx) {
        description
            .clone_from(&cx.site.manifest(access.results.manifest).await?.draft().description);
    }
    let (progress, [problems, activity], [results, table]) = tokio::try_join!(
        overview::progress(cx, &total, &stages),
        inspect(cx, &access, &total),
        results(cx, &access, stages.len() > 1),
    )?;
    let details = overview::details(cx, &total, &stages).await?;
    let showcases = showcase::read(cx, vec![id]).await?;
    let content = html! {
        h1 { bdi { (total.name) } }
        (showcase::card(cx, &showcases, id))
        @if !description.is_empty() { p { bdi { (description) } } }
        @if let Some(workflow) = workflow {
            p { a href={ "/jobs/" (workflow.id) } { (cx.t("View the whole workflow")) } }
        }
        section data-live { (progress) }
        div.stack data-live { (problems) }
        @if stages.len() > 1 {
            section { h2 { (cx.t("Stages")) } div data-live { (graph::draw(cx, &stages, &edges)) } }
        }
        (results)
        div.stack data-live { (activity) }
        (table)
        section {
            h2 { (cx.t("Details")) }
            div data-live { (details) }
            @if access.may_manage(cx) { div.buttons data-live { (actions::buttons(cx, &stages)) } }
        }
        (paper_list(cx, paper.as_slice()))
        @if access.may_manage(cx) && !job.restrictions.is_confidential {
            (actions::sharing(cx, &access, paper.as_ref()))
            (actions::description(cx, &access, showcases.first()))
        }
    };
    Ok(layout::page(cx, &total.name, &content))
}

/// The failures and warnings, and the charts. `total` has the counts of all stages.
async fn inspect(cx: &Context, access: &Access, total: &Job) -> Result<[Markup; 2], Status> {
    if !access.may_inspect(cx) {
        return Ok(Default::default());
    }
    let Some(summary) = inspection::summary(cx, &access.job).await? else {
        let pending = cx.t("The failures and charts of this job will appear in a few seconds.");
        return Ok([html! { p #failures .faint role="status" { (pending) } }, html! {}]);
    };
    let (view, counts) = (View::page(&cx.language), v1::Job::from(total.clone()).units);
    let warnings = health::warnings(view, &summary.stages);
    Ok([
        html! {
            (health::failures(view, &summary.failures))
            @if !warnings.0.is_empty() { section { (warnings) } }
        },
        html! {
            @if let Some((timeline, counts)) = summary.timeline.as_ref().zip(counts) {
                (charts::activity(view, timeline, &counts))
            }
            (health::usage(view, &summary.stages))
        },
    ])
}

/// The results of the job or of its last stage, and the table of those units.
async fn results(cx: &Context, access: &Access, is_workflow: bool) -> Result<[Markup; 2], Status> {
    let (job, may_read) = (&access.results, access.may_read(cx));
    let has_units = may_read && (job.workflow.deferral.is_none() || job.counts.failed > 0);
    let (shown, table) = match job.units_total {
        _ if !has_units => Default::default(),
        1 => {
            let outputs = results::large(cx, job.id.unit(0)).await?;
            (
                html! { div.stack data-live { (outputs) } },
                units::list(cx, job, access.may_inspect(cx)).await?,
            )
        }
        _ => (units::plot(cx, job).await?, units::list(cx, job, access.may_inspect(cx)).await?),
    };
    let url = |file: &str| format!("/jobs/{}/{file}", access.job.id);
    let stage = html! { @if is_workflow { ": " bdi { (job.stage_name()) } } };
    let results = html! { section #results {
        h2 { (cx.t("Results")) (stage) }
        (shown)
        p.buttons {
            @if may_read {
                a.button.main href=(url("results.zip")) { (cx.t("All files (ZIP)")) }
                a.button href=(url("results.csv")) { (cx.t("Table (CSV)")) }
            }
            @if cx.may(rules::INSPECT_JOB_ON_SITE) {
                a.button href=(url("receipt.json")) { (cx.t("Signed receipt")) }
            }
        }
        @if !may_read { p.faint { (cx.t("The results of this job are not public.")) } }
        @else if !has_units { p.faint { (cx.t("Nothing to show.")) } }
    } };
    let table = html! { @if has_units {
        section #units { h2 { (cx.t("Units")) (stage) } (table) }
    } };
    Ok([results, table])
}
