//! The result of an attack experiment, in a common form for the real engine and the
//! models.
//!
//! *Bad* hosts are hosts that are hostile or faulty.

use crate::clusters::Clusters;
use crate::guesser::Guesses;
use crate::model::{self, Model};
use crate::report::Report;

/// The counts from one run, or the sum of several.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Outcome {
    /// Units with an accepted result.
    pub(super) accepted: u64,
    /// Units whose accepted result is wrong.
    pub(super) wrong: u64,
    /// Wrong results that remain accepted although a host that reported them was caught.
    pub(super) remaining: u64,
    /// The lies of the bad identities, summed for the design effect.
    pub(super) clusters: Clusters,
    /// Replicas that produced a result.
    pub(super) replicas: u64,
    /// Replicas that bad hosts computed.
    pub(super) bad_replicas: u64,
    /// Identities that bad hosts used.
    pub(super) identities: u64,
    /// Suspensions of bad hosts.
    pub(super) caught: u64,
    /// Suspensions of honest hosts.
    pub(super) penalised: u64,
    /// How well the bad hosts could predict audits.
    pub(super) guesses: Guesses,
    /// `None` for the models, which do not simulate time.
    pub(super) timed: Option<TimedOutcome>,
}

/// The time and credit measurements from a run of the real engine.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct TimedOutcome {
    /// How long the jobs took, in milliseconds.
    pub(super) took_ms: u64,
    pub(super) bad: Work,
    pub(super) honest: Work,
}

/// The slot time and credit of a group of hosts.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Work {
    spent_ms: u64,
    wasted_ms: u64,
    credit: u64,
}

impl Work {
    fn plus(self, other: Self) -> Self {
        Self {
            spent_ms: self.spent_ms + other.spent_ms,
            wasted_ms: self.wasted_ms + other.wasted_ms,
            credit: self.credit + other.credit,
        }
    }

    /// The share of slot time that was not validated, or `None` if the hosts did no work.
    pub(super) fn wasted(self) -> Option<f64> {
        checked_ratio(self.wasted_ms, self.spent_ms)
    }

    /// The credit per millisecond, or `None` if the hosts did no work.
    pub(super) fn rate(self) -> Option<f64> {
        checked_ratio(self.credit, self.spent_ms)
    }
}

impl Outcome {
    /// Converts an engine report. `is_bad` has one entry per population.
    pub(super) fn from_engine(report: &Report, is_bad: &[bool]) -> Self {
        let mut outcome = Self {
            accepted: report.units.done,
            wrong: report.units.wrong,
            remaining: report.units.left,
            replicas: report.replicas.answered,
            guesses: report.guesses,
            ..Self::default()
        };
        let mut timed = TimedOutcome { took_ms: report.took.0, ..TimedOutcome::default() };
        for (population, is_bad) in report.populations.iter().zip(is_bad) {
            let work = Work {
                spent_ms: population.spent_ms,
                wasted_ms: population.wasted_ms,
                credit: population.credit,
            };
            if *is_bad {
                outcome.clusters = outcome.clusters.plus(population.clusters);
                outcome.bad_replicas += population.answered;
                outcome.identities += population.identities;
                outcome.caught += population.suspended;
                timed.bad = timed.bad.plus(work);
            } else {
                outcome.penalised += population.suspended;
                timed.honest = timed.honest.plus(work);
            }
        }
        Self { timed: Some(timed), ..outcome }
    }

    /// Converts a run of a baseline rule's model.
    pub(super) fn from_model(run: &model::Outcome, &Model { liars, hosts, .. }: &Model) -> Self {
        Self {
            accepted: run.accepted,
            wrong: run.wrong,
            clusters: run.clusters(liars),
            replicas: run.copies,
            // The model picks hosts uniformly, so the liars compute a proportional share.
            bad_replicas: run.copies * u64::from(liars) / u64::from(hosts.max(1)),
            identities: liars.into(),
            ..Self::default()
        }
    }

    /// Converts a run of the audit rule's model.
    pub(super) fn from_trust(run: model::trust::Outcome) -> Self {
        Self {
            accepted: run.accepted,
            wrong: run.wrong,
            clusters: run.clusters,
            remaining: run.left + run.repeated,
            replicas: run.copies,
            bad_replicas: run.spent,
            identities: run.identities,
            caught: run.caught,
            penalised: run.wronged, // honest hosts that were mistaken for liars
            guesses: run.guesses,
            timed: None,
        }
    }

    /// Adds `multiplier` times the counts of a grid without bad hosts.
    pub(super) fn plus_honest_grids(self, other: &Self, multiplier: u32) -> Self {
        let multiplier = u64::from(multiplier);
        Self {
            accepted: self.accepted + multiplier * other.accepted,
            wrong: self.wrong + multiplier * other.wrong,
            replicas: self.replicas + multiplier * other.replicas,
            penalised: self.penalised + multiplier * other.penalised,
            ..self
        }
    }

    /// Adds the counts of two runs.
    pub(super) fn plus(self, other: &Self) -> Self {
        let timed_runs = self.timed.into_iter().chain(other.timed);
        Self {
            accepted: self.accepted + other.accepted,
            wrong: self.wrong + other.wrong,
            clusters: self.clusters.plus(other.clusters),
            remaining: self.remaining + other.remaining,
            replicas: self.replicas + other.replicas,
            bad_replicas: self.bad_replicas + other.bad_replicas,
            identities: self.identities + other.identities,
            caught: self.caught + other.caught,
            penalised: self.penalised + other.penalised,
            guesses: self.guesses.plus(other.guesses),
            timed: timed_runs.reduce(|a, b| TimedOutcome {
                took_ms: a.took_ms + b.took_ms,
                bad: a.bad.plus(b.bad),
                honest: a.honest.plus(b.honest),
            }),
        }
    }
}

/// `part / total`, or `None` if `total` is 0.
pub(super) fn checked_ratio(part: u64, total: u64) -> Option<f64> {
    (total > 0).then(|| part as f64 / total as f64)
}
