//! Stride scheduling (Waldspurger and Weihl, 1995) for several slots and units of unknown length. A
//! worker uses it to share its slots among projects.
//!
//! Each project has a *pass*: the CPU time it has received, divided by its share. The project with
//! the lowest pass runs next. Over time, each one receives time in proportion to its share,
//! regardless of the length of its units.
//!
//! - A unit is charged its estimated time when it starts, and the charge is corrected when it ends.
//!   Otherwise all slots that become free together would go to one project.
//! - A long unit stops at a checkpoint once its project is too far ahead (`worker::preemption`).
//! - A project whose units are still downloading is skipped, and keeps its pass.
//! - A project that had no work resumes level with the others. If it could catch up on the unused
//!   time, it would monopolise the machine for days.
//!
//! The coordinator uses it too, to share hosts among scientists ([`schedule`](crate::schedule)).

use std::collections::{BTreeMap, BTreeSet};

use crate::base::time::Span;

mod slots;

pub use self::slots::slots_for;

/// The largest share. A share is a weight: a share of 2 gets twice the time of a share of 1.
pub const SHARE_MAX: u32 = 1_000_000;

/// Passes are in milliseconds times this, so that dividing by a large share does not round to 0.
const PASS_SCALE: u128 = SHARE_MAX as u128;

/// The share and pass of each project.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shares<P> {
    projects: BTreeMap<P, Account>,
    /// The lowest pass among the active projects at the last update. New projects start here.
    base_pass: u128,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Account {
    share: u32,
    pass: u128,
    has_work: bool,
}

impl Account {
    /// The amount by which `time` advances the pass.
    fn stride(&self, time: Span) -> u128 {
        u128::from(time.0) * PASS_SCALE / u128::from(self.share.max(1))
    }
}

/// The time for which a running unit has been charged so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Charge(pub Span);

/// A project's position in the stride order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct QueuePosition {
    has_no_share: bool,
    pass: u128,
}

impl<P: Ord + Clone> Default for Shares<P> {
    fn default() -> Self {
        Self { projects: BTreeMap::new(), base_pass: 0 }
    }
}

impl<P: Ord + Clone> Shares<P> {
    /// Adds or replaces a project, with a share from 0 to [`SHARE_MAX`]. With a share of 0, it runs
    /// only when no other project can. `ahead` restores an earlier value of [`ahead`](Self::ahead).
    pub fn set(&mut self, project: P, share: u32, ahead: Span) {
        let share = share.min(SHARE_MAX);
        let account = Account { share, pass: 0, has_work: false };
        let pass = self.base_pass.saturating_add(account.stride(ahead));
        self.projects.insert(project, Account { pass, ..account });
    }

    /// Changes a project's share, or adds the project. Its pass is preserved, unless its share was
    /// 0: it then used only spare time, which is not counted against it.
    pub fn set_share(&mut self, project: &P, share: u32) {
        match self.projects.get_mut(project) {
            Some(account) if account.share > 0 || share == 0 => {
                account.share = share.min(SHARE_MAX);
            }
            Some(_) | None => self.set(project.clone(), share, Span::ZERO),
        }
    }

    /// Updates the set of projects that have work, whether or not it is downloaded yet.
    pub fn set_active(&mut self, active: &BTreeSet<P>) {
        let stays_active = |(project, account): &(&P, &Account)| {
            account.has_work && account.share > 0 && active.contains(*project)
        };
        let lowest = self.projects.iter().filter(stays_active).map(|(_, it)| it.pass).min();
        self.base_pass = self.base_pass.max(lowest.unwrap_or(0));
        for (project, account) in &mut self.projects {
            let has_work = active.contains(project);
            if has_work && !account.has_work {
                account.pass = account.pass.max(self.base_pass);
            }
            account.has_work = has_work;
        }
    }

    /// The project among `ready` that should run next. Ties go to the smallest project.
    pub fn next(&self, ready: impl IntoIterator<Item = P>) -> Option<P> {
        let positions = ready.into_iter().filter_map(|it| Some((self.position(&it)?, it)));
        positions.min().map(|(_, project)| project)
    }

    /// A project's position in the stride order. The lowest position runs next.
    #[must_use]
    pub fn position(&self, project: &P) -> Option<QueuePosition> {
        let account = self.projects.get(project)?;
        Some(QueuePosition { has_no_share: account.share == 0, pass: account.pass })
    }

    /// Whether `project` is ahead of `other` by at least `time` of its own.
    pub(crate) fn is_ahead_by(&self, project: &P, other: &P, time: Span) -> bool {
        let accounts = self.projects.get(project).zip(self.projects.get(other));
        accounts.is_some_and(|(own, other)| {
            other.share > 0 && own.pass >= other.pass.saturating_add(own.stride(time))
        })
    }

    /// Charges a project for a starting unit with the estimated run time `expected`.
    pub fn begin(&mut self, project: &P, expected: Span) -> Charge {
        let mut charge = Charge::default();
        self.charge(project, &mut charge, expected);
        charge
    }

    /// Raises a running unit's charge to `used`, if it has exceeded its charge so far.
    pub fn charge(&mut self, project: &P, charge: &mut Charge, used: Span) {
        if let Some(account) = self.projects.get_mut(project)
            && used > charge.0
        {
            account.pass = account.pass.saturating_add(account.stride(used.minus(charge.0)));
            charge.0 = used;
        }
    }

    /// Corrects the charge of a unit that has ended or was stopped to its actual time, `used`.
    pub fn end(&mut self, project: &P, mut charge: Charge, used: Span) {
        self.charge(project, &mut charge, used);
        if let Some(account) = self.projects.get_mut(project) {
            account.pass = account.pass.saturating_sub(account.stride(charge.0.minus(used)));
        }
    }

    /// The time by which a project is ahead of the one with the lowest pass. Persist this across
    /// restarts, and pass it to [`set`](Self::set).
    #[must_use]
    pub fn ahead(&self, project: &P) -> Span {
        let Some(account) = self.projects.get(project) else { return Span::ZERO };
        let lead = account.pass.saturating_sub(self.base_pass) * u128::from(account.share.max(1));
        Span(u64::try_from(lead / PASS_SCALE).unwrap_or(u64::MAX))
    }
}

#[cfg(test)]
mod tests;
