//! The top of a job's page: whether it is healthy, when it will end, and its main facts.

use manyhands_core::base::id::JobId;
use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;
use manyhands_core::credit::MicroCredits;
use manyhands_core::internal::Restrictions;
use manyhands_core::internal::access::rules;
use manyhands_core::job::Job;
use manyhands_core::store::Store as _;
use manyhands_proto::v1;
use maud::{Markup, html};
use tonic::Status;

use crate::Context;
use crate::pages::jobs::{progress_bar, state_label, units_done};
use crate::widgets::{credits, date_time, facts, number, sentence};

/// Shows the progress of a job, or the totals of a workflow with these `stages`.
pub(super) async fn progress(cx: &Context, job: &Job, stages: &[Job]) -> Result<Markup, Status> {
    let mut state = v1::Job::default();
    if cx.may(rules::INSPECT_JOB_ON_SITE) {
        let request = cx.request("Jobs/Get", v1::GetJobRequest { job: job.id.0 })?;
        state = cx.site.grid.jobs().get(request).await?.into_inner();
    } else if stages.iter().any(|stage| stage.withdrawals.has_reopened()) {
        state.warnings.push(cx.t("Some results were withdrawn, to be computed again.").to_owned());
    }
    let failed = job.counts.failed;
    let (health, is_bad) = match failed {
        1.. => (cx.format("{} failed", &[&number(failed)]), true),
        0 if state.waits_for.is_empty() => (cx.t("No failures").to_owned(), false),
        0 => (cx.t("Waiting").to_owned(), false),
    };
    let (end, about_end) = end(cx, job, &state);
    let (open, waiting) = (number(job.counts.open), number(job.visible_counts().waiting));
    Ok(html! {
        div.figures.answers {
            p {
                strong { @if is_bad { a.bad href="#failures" { (health) } } @else { (health) } }
                " " span { (cx.format("{} in progress, {} waiting", &[&open, &waiting])) }
            }
            p { strong { (end) } " " span { (about_end) } }
            p {
                strong { a href="#results" { (cx.format("{} done", &[&number(units_done(job))])) } }
                " " span { (cx.format("of {} units", &[&number(job.units_total)])) }
            }
        }
        (progress_bar(cx, job))
        @if !state.waits_for.is_empty() { (sentence(&state.waits_for)) }
        @for warning in &state.warnings { p role="alert" { (warning) } }
    })
}

/// When the job ended or will end, and a remark on that.
fn end(cx: &Context, job: &Job, state: &v1::Job) -> (String, String) {
    if let Some(at) = job.ended_at.filter(|_| job.is_ended()) {
        let duration = at.since(job.submitted_at).to_string();
        return (
            cx.format("Took {}", &[&duration]),
            format!("{} {}", cx.t("Ended"), date_time(at)),
        );
    }
    let Some(left) = state.left_ms.map(Span) else {
        return (cx.t("No estimate").to_owned(), state_label(cx, job).to_owned());
    };
    let remark = match state.left_min_ms.zip(state.left_max_ms) {
        Some((min, max)) => {
            cx.format("between {} and {}", &[&Span(min).to_string(), &Span(max).to_string()])
        }
        None => cx.format("until about {}", &[&date_time(cx.site.grid.engine_time().plus(left))]),
    };
    (cx.format("{} left", &[&left.to_string()]), remark)
}

/// The facts that change rarely.
pub(super) async fn details(cx: &Context, job: &Job, stages: &[Job]) -> Result<Markup, Status> {
    let (submitter, ids) = (job.submitter, Vec::<JobId>::from_iter(stages.iter().map(|it| it.id)));
    let facts_read = cx.site.read_store(move |db| {
        let credit: Result<u64, _> = ids.iter().map(|id| db.credit_of(*id).map(|it| it.0)).sum();
        Ok((MicroCredits(credit?), db.account(&submitter)?))
    });
    let (credit, owner) = facts_read.await?;
    let mut rows = vec![
        match &job.policy.confidence {
            Some(confidence) => (cx.t("Confidence"), confidence.to_string()),
            None => (cx.t("Matching results required per unit"), job.policy.quorum.to_string()),
        },
        (cx.t("Credits"), credits(cx, credit)),
        (cx.t("Submitted"), date_time(job.submitted_at)),
    ];
    rows.extend((job.reused > 0).then(|| (cx.t("Reused from earlier jobs"), number(job.reused))));
    rows.extend(cx.site.grid.kept_until(job).map(|at| (cx.t("Kept until"), date_time(at))));
    if cx.may(rules::INSPECT_JOB_ON_SITE) {
        rows.extend(owner.map(|owner| (cx.t("Scientist"), owner.name)));
        let Restrictions { group, is_confidential } = &job.restrictions;
        rows.extend(group.as_ref().map(|group| (cx.t("Group"), group.to_string())));
        rows.extend(is_confidential.then(|| (cx.t("Visibility"), cx.t("confidential").to_owned())));
        rows.push((cx.t("Storage used"), Size(job.stored_bytes).to_string()));
    }
    Ok(facts(&rows))
}
