//! Measures how fast the grid completes a job's work, by the clock. This includes throttling, other
//! jobs, transfers and hosts that are switched off at night.

use crate::base::time::{Span, Timestamp};
use crate::unit::replica::Usage;

/// When the history reaches this length, every other entry is dropped.
const HISTORY_MAX: usize = 64;
/// Time that a replica may take beyond its run, for transfers and waiting in a queue.
const OVERHEAD_MAX: Span = Span::seconds(10);

/// The sums over a job's reports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Totals {
    /// The time during which the job was being computed.
    pub(crate) busy: Span,
    pub(crate) work: u128,
    pub(crate) cpu: Span,
    pub(crate) wall: Span,
    pub(crate) reports: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Pace {
    totals: Totals,
    last_at: Option<Timestamp>,
    /// Earlier totals, about evenly spaced in time.
    history: Vec<Totals>,
}

impl Pace {
    pub(super) fn record(&mut self, usage: Usage, now: Timestamp) {
        let wall = Span(usage.wall_ms.max(usage.cpu_ms));
        // A longer gap means that the job was held, or had no inputs or no hosts.
        let gap = self.last_at.map_or(wall, |at| now.since(at).min(wall.plus(OVERHEAD_MAX)));
        let totals = &mut self.totals;
        (totals.busy, totals.wall) = (totals.busy.plus(gap), totals.wall.plus(wall));
        (totals.cpu, totals.reports) = (totals.cpu.plus(Span(usage.cpu_ms)), totals.reports + 1);
        totals.work += u128::from(usage.work);
        self.last_at = Some(now);
        let spacing = Span(totals.busy.0 / HISTORY_MAX as u64);
        if self.history.last().is_none_or(|last| totals.busy.minus(last.busy) > spacing) {
            self.history.push(*totals);
        }
        if self.history.len() >= HISTORY_MAX {
            self.history = self.history.iter().copied().step_by(2).collect();
        }
    }

    /// The sums over all reports. The time since the last one counts, up to `running`.
    pub(crate) fn overall(&self, running: Span, now: Timestamp) -> Totals {
        let since = self.last_at.map_or(Span::ZERO, |at| now.since(at).min(running));
        Totals { busy: self.totals.busy.plus(since), ..self.totals }
    }

    /// Like [`overall`](Self::overall), for about the last half of the time.
    pub(crate) fn recent(&self, running: Span, now: Timestamp) -> Totals {
        let all = self.overall(running, now);
        let is_early = |it: &&Totals| it.busy.0 <= all.busy.0 / 2 && it.reports < all.reports;
        let before = self.history.iter().rfind(is_early).copied().unwrap_or_default();
        Totals {
            busy: all.busy.minus(before.busy),
            work: all.work - before.work,
            cpu: all.cpu.minus(before.cpu),
            wall: all.wall.minus(before.wall),
            reports: all.reports - before.reports,
        }
    }
}
