//! A job's receipt: a summary of how its results were verified, and by which hosts.

use std::collections::BTreeSet;
use std::fmt;

use super::Disputes;
use crate::base::id::{HostId, JobId, VolunteerId};
use crate::base::limits::{ISAS_MAX, PAGE_MAX, VOUCHERS_MAX};
use crate::base::plural::{counted, hosts, units};
use crate::internal::{AchievedBound, Contributor};
use crate::job::{Counts, Job, Tally};
use crate::store::{Store, StoreError};
use crate::trust::Confidence;

/// A summary of how a job's results were verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Receipt {
    /// The job.
    pub job: JobId,
    /// The job's name.
    pub name: String,
    /// The number of different volunteers that had to agree. Ignored if `reached` is set.
    pub quorum: u8,
    /// For a job with a confidence: the error bound that its audits achieved.
    pub reached: Option<AchievedBound>,
    /// The number of units in each state.
    pub counts: Counts,
    /// Done units that were computed for another job. `tally` and `vouchers` exclude them.
    pub reused: u32,
    /// The number of replicas by outcome.
    pub tally: Tally,
    /// A summary of the job's disputes.
    pub disputes: Disputes,
    /// The hosts with valid replicas, ordered by id, at most [`VOUCHERS_MAX`]. Suspended hosts are
    /// excluded, because no result depends on them.
    pub vouchers: Vec<Contributor>,
    /// The number of different volunteers that own these hosts.
    pub volunteers: usize,
    /// The instruction sets that these hosts currently report, at most [`ISAS_MAX`]. More than one
    /// shows that the results do not depend on a single kind of processor.
    pub isas: BTreeSet<String>,
}

impl Receipt {
    /// The number of replicas per hundred started units, or 0 if no unit has started.
    #[must_use]
    pub fn copies_per_hundred_units(&self) -> u64 {
        let unstarted = [self.counts.waiting, self.counts.skipped, self.reused];
        let started = unstarted.into_iter().fold(self.counts.total(), u32::saturating_sub);
        (u64::from(self.tally.leased) * 100).checked_div(u64::from(started)).unwrap_or(0)
    }
}

impl fmt::Display for Receipt {
    /// Formats the receipt as one human-readable line.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Counts { done, failed, cancelled, .. } = self.counts;
        let total = units(self.counts.total());
        write!(f, "job {} ({}): {done} of {total} done", self.job, self.name)?;
        if failed + cancelled > 0 {
            write!(f, ", {failed} failed, {cancelled} cancelled")?;
        }
        if self.counts.skipped > 0 {
            write!(f, ", {} skipped", self.counts.skipped)?;
        }
        match (self.reached, self.quorum) {
            (Some(reached), _) => write!(f, "; {reached}")?,
            (None, 0) => f.write_str("; some come only from hosts that were caught later")?,
            (None, 1) => f.write_str("; each has a single, unchecked result")?,
            (None, n) => write!(f, "; each confirmed by {n} different volunteers")?,
        }
        if self.reused == self.counts.total() {
            return Ok(());
        }
        let replicas = self.copies_per_hundred_units();
        let scope = if self.reused > 0 { "excluding reused units: " } else { "" };
        write!(f, "; {scope}{}.{:02} replicas per unit", replicas / 100, replicas % 100)?;
        let Tally { valid, invalid, .. } = self.tally;
        write!(f, ", {valid} valid, {invalid} invalid")?;
        if self.tally.reopened > 0 {
            let reopened = units(self.tally.reopened);
            let cause = "a contributing host was suspended, or two accounts were merged";
            write!(f, "; {reopened} recomputed because {cause}")?;
        }
        if self.disputes.settled > 0 {
            write!(f, "; {}", self.disputes)?;
        }
        let hosts = hosts(self.contributors().len());
        let volunteers = counted(self.volunteers, "volunteer");
        write!(f, "; computed by {hosts} belonging to {volunteers}")?;
        let isas: Vec<&str> = self.isas.iter().map(String::as_str).collect();
        if isas.is_empty() { Ok(()) } else { write!(f, ", on {}", isas.join(" and ")) }
    }
}

pub(super) fn build(store: &dyn Store, job: Job) -> Result<Receipt, StoreError> {
    let mut contributors = Vec::new();
    let mut isas = BTreeSet::new();
    for contributor in store.contributors(job.id, VOUCHERS_MAX)? {
        let Some(host) = store.host(contributor.host)?.filter(|host| !host.is_suspended()) else {
            continue;
        };
        contributors.push(contributor);
        if isas.len() < ISAS_MAX {
            isas.insert(host.capabilities.isa.clone());
        }
    }
    let volunteers: BTreeSet<VolunteerId> = contributors.iter().map(|v| v.volunteer).collect();
    let bound = job.policy.confidence.map(|it| error_bound(store, job.id, it)).transpose()?;
    Ok(Receipt {
        counts: job.visible_counts(),
        job: job.id,
        name: job.name,
        quorum: job.policy.quorum,
        reached: bound.map(|bound| bound.with_reused(job.reused > 0)),
        disputes: Disputes::load(store, job.id)?,
        reused: job.reused,
        tally: job.tally,
        volunteers: volunteers.len(),
        vouchers: contributors,
        isas,
    })
}

/// The error bound that a job's audits achieved, over all of its hosts.
fn error_bound(
    store: &dyn Store,
    job: JobId,
    confidence: Confidence,
) -> Result<AchievedBound, StoreError> {
    let mut bound = AchievedBound::nothing(confidence);
    let mut after = HostId(0);
    loop {
        let stats = store.job_stats(job, after, PAGE_MAX)?;
        bound = stats.iter().fold(bound, AchievedBound::and);
        match stats.last() {
            Some(last) if stats.len() == PAGE_MAX => after = last.host,
            Some(_) | None => return Ok(bound),
        }
    }
}
