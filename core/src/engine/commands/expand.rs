//! Gives a deferred stage the units that verified results have decided.

use super::create::Creation;
use crate::api::command::{Expand, Expansion, ReuseMode, Submit, SubmitOptions};
use crate::api::reply::Reply;
use crate::base::id::JobId;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::{cancel_job, end_job_if_last, end_unstarted};
use crate::job::JobState;
use crate::store::{Store, StoreError, Write};
use crate::unit::{FailReason, UnitState};

pub(crate) struct Loaded {
    rows: Rows,
    /// The stage's expansion so far.
    old: Option<JobId>,
    /// The new expansion, with the deferred stage's options.
    new: Option<(Submit, Creation)>,
}

/// Returns `None` if the command is outdated.
pub(crate) fn load(store: &dyn Store, expand: &Expand) -> Result<Option<Loaded>, StoreError> {
    let Some(job) = store.job(expand.job)? else { return Ok(None) };
    let is_due = job.state == JobState::Open && job.counts.waiting > 0;
    let deferral = job.workflow.deferral.as_ref();
    let Some(deferral) = deferral.filter(|it| is_due && it.revision == expand.revision) else {
        return Ok(None);
    };
    let mut rows = Rows::default();
    let old = deferral.expansion;
    old.iter().chain(&job.workflow.readers).try_for_each(|id| rows.load_job(store, *id))?;
    let mut new = None;
    if let Expansion::Job(submit) = &expand.expansion {
        let options = SubmitOptions {
            reuse: ReuseMode::Units,
            sources: submit.options.sources.clone(),
            optional: job.optional_outputs.clone(),
            temporary: job.workflow.temporary.clone(),
            is_read: job.workflow.temporary_until > 0,
            adopted_seed: job.reuse.adopted_seed,
        };
        let manifest = submit.manifest.clone().with_restrictions((&job.restrictions).into());
        let submit = Submit { manifest, options, ..(**submit).clone() };
        let creation = Creation::load(store, &submit)?;
        new = Some((submit, creation));
    }
    rows.add_job(job);
    rows.load_unit(store, expand.job.unit(0))?;
    Ok(Some(Loaded { rows, old, new }))
}

pub(crate) fn decide(loaded: Option<Loaded>, expand: &Expand, cx: &mut Context<'_>) -> Decision {
    let Some(Loaded { mut rows, old, new }) = loaded else {
        return Decision::reply_only(Reply::ACK);
    };
    let refusal = new.as_ref().and_then(|(submit, creation)| creation.check(submit).err());
    let failure = match &expand.expansion {
        Expansion::Failed(message) => Some(message.clone()),
        Expansion::Job(_) | Expansion::Empty => refusal.map(|it| it.to_string()),
    };
    let mut current = None;
    let mut links = None;
    if let Some((submit, creation)) = new.filter(|_| failure.is_none()) {
        let is_same = |id: &JobId| {
            let old = rows.job(*id);
            old.manifest == submit.digest && creation.has_sources_of(old) && !old.is_cancelled()
        };
        current = old.filter(is_same).or(Some(creation.id));
        if current != old {
            links = create(&mut rows, expand.job, (&submit, &creation), cx);
        }
    }
    match old {
        Some(old) if current == Some(old) => {
            let job = rows.job_mut(old);
            job.workflow.is_stale = false;
            cx.effects.work_ready(old, job.replicas_left());
        }
        // It is cancelled even if it has finished, so that its results are no longer rechecked.
        Some(old) if !rows.job(old).is_cancelled() => cancel_job(&mut rows, old, cx),
        Some(_) | None => {}
    }
    rows.job_mut(expand.job).workflow.deferral.get_or_insert_default().expansion = current;
    let state = match failure {
        Some(message) => UnitState::Failed { reason: FailReason::Input { message } },
        None => UnitState::Skipped { last: None },
    };
    end_unstarted(&mut rows, expand.job.unit(0), state, cx);
    end_job_if_last(&mut rows, expand.job, cx);
    Decision { reply: Reply::ACK, writes: rows.into_writes().into_iter().chain(links).collect() }
}

/// Creates the expansion of the deferred stage `id`. Quotas do not refuse it, as they admitted the
/// stage. It is scheduled like the stage's previous expansion, or else like the stage.
fn create(
    rows: &mut Rows,
    id: JobId,
    (submit, creation): (&Submit, &Creation),
    cx: &mut Context<'_>,
) -> Option<Write> {
    let deferred = rows.job(id).clone();
    let previous = deferred.workflow.deferral.as_ref().and_then(|it| it.expansion);
    let model = previous.map_or(&deferred, |it| rows.job(it));
    let policy = model.policy;
    let held_at = deferred.held_at.or(model.held_at);
    let links = creation.create(rows, submit, deferred.reuse.from, cx);
    let job = rows.job(creation.id);
    let sources = job.workflow.sources.iter().map(|source| rows.job(*source));
    let reads_temporary = sources.chain([job]).any(|it| it.workflow.temporary_until > 0);
    let job = rows.job_mut(creation.id);
    (job.policy, job.held_at) = (policy, held_at);
    job.suits_browsers &= deferred.suits_browsers;
    (job.workflow.member_of, job.workflow.reads_temporary) = (vec![id], reads_temporary);
    // Later deferred stages read the expansion too.
    job.workflow.readers.clone_from(&deferred.workflow.readers);
    for reader in &deferred.workflow.readers {
        rows.job_mut(*reader).workflow.sources.push(creation.id);
    }
    rows.job_mut(id).workflow.deferral.get_or_insert_default().expansions.push(creation.id);
    links
}
