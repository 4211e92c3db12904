//! Limits how much work a host leases at a time: enough that no slot waits for the network, but not
//! so much that other hosts idle.

use crate::api::settings::Handing;
use crate::base::counter;
use crate::base::time::Span;
use crate::engine::ground::context::Context;
use crate::host::Host;
use crate::job::Job;
use crate::schedule::host_tracker::STOCK;

/// What takes longer does not wait behind a slot, unless its files are to be fetched meanwhile: to come a moment later costs it
/// nothing, and whatever waits behind it may be what its job ends with.
const STORED_MAX: Span = Span::minutes(1);

/// How much more work a host may lease.
#[derive(Clone, Copy, Debug)]
pub(in crate::engine) struct LeaseBudget {
    /// Leases that it asked for and may have.
    leases: usize,
    metered: Option<Metered>,
}

/// By the time that units take.
#[derive(Clone, Copy, Debug)]
struct Metered {
    slots: usize,
    /// Slots with nothing to do.
    free: usize,
    /// How much more work may wait behind them.
    stock: Span,
    /// How many more units of this job may.
    behind: usize,
    /// Whether its units read files of their own.
    has_files: bool,
}

impl LeaseBudget {
    /// What a host may have that asks for so many leases.
    pub(in crate::engine) fn new(host: &Host, leases: usize, cx: &Context<'_>) -> Self {
        let metered = match cx.settings.handing {
            Handing::AsAsked => None,
            Handing::Metered => {
                let (slots, free, stocked) = cx.crowd.room(host);
                let stock = Span(STOCK.0.saturating_mul(slots as u64)).minus(stocked);
                Some(Metered { slots, free, stock, behind: 0, has_files: false })
            }
        };
        Self { leases, metered }
    }

    /// The same for units of this job.
    ///
    /// Of what is left of it no slot keeps more in store than half of its share, so that the last units are begun everywhere at
    /// about the same time (Polychronopoulos and Kuck, *Guided self-scheduling*, 1987). And as long as little is known of its
    /// units, few of them are given at a time: the next ones may be a thousand times longer.
    pub(in crate::engine) fn enter(&mut self, job: &Job, cx: &Context<'_>) {
        let Some(metered) = &mut self.metered else { return };
        let left = job.counts.waiting.saturating_add(job.counts.open);
        // Each trajectory has the replicas of one unit at a time.
        let at_once = |units: u32| units.saturating_mul(job.policy.quorum.into());
        let left = left.min(job.workflow.generation_units.map_or(left, at_once)) as usize;
        let share = left / (2 * cx.crowd.slots());
        let known = cx.estimates.answers(job.id) as usize;
        metered.has_files = job.file_axis.is_some();
        metered.behind = share.saturating_mul(metered.slots).min(known.max(metered.slots));
    }

    /// How many units there is room for, if each is likely to take so long.
    pub(in crate::engine) fn count(&self, run: Option<Span>) -> usize {
        let Some(metered) = &self.metered else { return self.leases };
        let run = run.unwrap_or(STOCK).0.clamp(1, STOCK.0);
        let behind = usize::try_from(metered.stock.0.div_ceil(run)).unwrap_or(usize::MAX);
        metered.free.saturating_add(behind.min(metered.behind)).min(self.leases)
    }

    /// Whether there is room for a unit of the job at hand that is likely to take so long.
    pub(in crate::engine) fn has_room_for(&self, run: Option<Span>) -> bool {
        let is_stored = self.metered.is_some_and(|it| it.free == 0 && !it.has_files);
        let would_wait = is_stored && run.is_some_and(|run| run > STORED_MAX);
        !self.is_full() && !would_wait
    }

    /// Whether a unit would not wait behind others, but for its files.
    pub(in crate::engine) fn has_slot(&self) -> bool {
        !self.is_full() && self.metered.is_none_or(|it| it.free > 0 || it.has_files)
    }

    /// Takes room for a unit that is likely to take so long.
    pub(in crate::engine) fn take(&mut self, run: Option<Span>) {
        self.leases = counter::minus(self.leases, 1);
        let Some(metered) = &mut self.metered else { return };
        if metered.free > 0 {
            metered.free -= 1;
        } else {
            metered.behind = metered.behind.saturating_sub(1);
            metered.stock = metered.stock.minus(run.unwrap_or(STOCK).min(STOCK));
        }
    }

    /// Whether it is the engine that says how much the host gets.
    pub(in crate::engine) fn is_metered(&self) -> bool {
        self.metered.is_some()
    }

    /// How many leases it may get at the most.
    pub(in crate::engine) fn leases(&self) -> usize {
        self.leases
    }

    /// Whether there is no room for another unit of the job at hand.
    pub(in crate::engine) fn is_full(&self) -> bool {
        let is_short = |metered: Metered| metered.free == 0 && metered.behind == 0;
        self.is_used_up() || self.metered.is_some_and(is_short)
    }

    /// Whether there is no room for anything of any job.
    pub(in crate::engine) fn is_used_up(&self) -> bool {
        let is_stocked = |metered: Metered| metered.free == 0 && metered.stock == Span::ZERO;
        self.leases == 0 || self.metered.is_some_and(is_stocked)
    }

    /// How many of its slots have nothing to do, and are not to stay so.
    pub(in crate::engine) fn idle(&self) -> usize {
        self.metered.map_or(0, |metered| metered.free.min(self.leases))
    }

    /// Whether the host has all that it is to have for now, and when it may have more: as soon as less work than this waits.
    pub(in crate::engine) fn served_until(&self) -> Option<Span> {
        let metered = self.metered.filter(|metered| metered.free == 0)?;
        let is_stocked = metered.stock == Span::ZERO;
        let half = Span(STOCK.0.saturating_mul(metered.slots as u64) / 2);
        Some(if is_stocked { half } else { Span::ZERO })
    }
}
