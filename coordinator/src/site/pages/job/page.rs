//! How far a job is, what it waits for, and what came of it.

use manyhands_core::base::size::Size;
use manyhands_core::job::Job;
use manyhands_core::query;
use manyhands_core::store::Store as _;
use manyhands_proto::v1::why_request::About;
use maud::{Markup, html};
use tonic::Status;

use super::access::Access;
use super::{orders, results};
use crate::clock;
use crate::community::papers;
use crate::site::layout;
use crate::site::pages::jobs::{bar, rows};
use crate::site::parts::{credits, facts, moment, number, sentence, used_in};
use crate::site::visit::{Shown, Visit};

pub(in crate::site) async fn show(v: &Visit) -> Shown {
    let access = Access::of(v).await?;
    let (job, id) = (&access.job, access.job.id);
    let paper = v.community(move |db| papers::of_job(db, id)).await?;
    let state = state(v, job).await?;
    let own = job.clone();
    let stages = v.grid(move |store| query::stages(store, &own)).await?;
    let listed_stages = if stages.len() > 1 { Some(rows(v, &stages).await?) } else { None };
    let (mut description, mut listed) = (String::new(), None);
    if access.may_read(v) {
        let manifest = v.ground.manifest(job.manifest).await?;
        description.clone_from(&manifest.draft().description);
        listed = Some(results::list(v, job, &manifest).await?);
    }
    let content = html! {
        h1 { bdi { (job.name) } }
        @if !description.is_empty() { p { bdi { (description) } } }
        @if let Some(stages) = listed_stages { section { h2 { (v.t("Stages")) } div data-live { (stages) } } }
        section {
            div data-live { (state) }
            @if access.may_decide(v) { div.buttons data-live { (orders::buttons(v, &stages)) } }
        }
        @for workflow in job.workflow.member_of.iter().rev().take(1) { p { a href={ "/jobs/" (workflow) } { (v.t("All stages of its workflow")) } } }
        (used_in(v, paper.as_slice()))
        section {
            h2 { (v.t("Results")) }
            p.buttons {
                @if listed.is_some() {
                    a.button.main href={ "/jobs/" (id) "/results.zip" } { (v.t("All files (ZIP)")) }
                    a.button href={ "/jobs/" (id) "/results.csv" } { (v.t("Table (CSV)")) }
                }
                @if v.account().is_some() { a.button href={ "/jobs/" (id) "/receipt.json" } { (v.t("Signed receipt")) } }
            }
            @match listed {
                Some(listed) => div data-live { (listed) },
                None => p.faint { (v.t("Their owner has not published them.")) },
            }
        }
        @if access.may_decide(v) { (orders::giving_back(v, &access, paper.as_ref())) }
    };
    Ok(layout::page(v, &job.name, &content))
}

async fn state(v: &Visit, job: &Job) -> Result<Markup, Status> {
    let (id, submitter) = (job.id, job.submitter);
    let (credit, owner) =
        v.grid(move |store| Ok((store.credit_of(id)?, store.account(&submitter)?))).await?;
    let mut all = vec![
        (v.t("Being computed or checked"), number(job.counts.open)),
        (
            if job.workflow.is_dependent {
                v.t("Waiting for inputs or a machine")
            } else {
                v.t("Waiting for a machine")
            },
            number(job.counts.waiting),
        ),
        match &job.policy.confidence {
            Some(confidence) => (v.t("Confidence"), confidence.to_string()),
            None => (v.t("Volunteers who must agree"), job.policy.quorum.to_string()),
        },
        (v.t("Credits"), credits(v, credit)),
        (v.t("Begun"), moment(job.submitted_at)),
    ];
    all.extend((job.reused > 0).then(|| (v.t("Reused from earlier jobs"), number(job.reused))));
    let ended_at = job.ended_at.filter(|_| job.is_ended());
    all.extend(ended_at.map(|at| (v.t("Ended"), moment(at))));
    let config = &v.ground.shared.config;
    let kept_until = config.keep.kept_until(job, config.keep_grace, clock::engine::now());
    all.extend(kept_until.map(|at| (v.t("Kept until"), moment(at))));
    let mut why = None;
    if v.account().is_some() {
        all.extend(owner.map(|owner| (v.t("Scientist"), owner.name)));
        all.push((v.t("Stored"), Size(job.stored_bytes).to_string()));
        why = Some(v.why(About::Job(id.0)).await?);
    }
    Ok(html! { (bar(v, job)) @if let Some(why) = why { (sentence(&why)) } (facts(&all)) })
}
