//! Bounds what strangers upload: tabs, and the workers of a grid that anybody may join.
//!
//! An upload must fit three budgets. That of the host's leases has what their jobs allow a replica
//! to produce. Those of its address block and of all strangers are daily, and refill continuously.
//! A daily budget admits any upload while it is not used up, so a large result waits but never
//! starves.

use std::collections::BTreeMap;

use crate::base::address_block::AddressBlock;
use crate::base::id::{HostId, ReplicaId};
use crate::base::limits::{CHECKPOINT_BYTES_MAX, MEMORY_BYTES_MAX, OUTPUTS_MAX};
use crate::base::time::{Span, Timestamp};
use crate::job::Job;
use crate::job::requirement::Kind;
use crate::unit::WorkUnit;
use crate::unit::dispute::is_question;
use crate::worker::checkpoint::BYTES_PER_MS;

const DAY: Span = Span::hours(24);

/// What the smallest blob costs on a disk.
const BLOB_BYTES_MIN: u64 = 4 << 10;

/// A worker's daily budget beside its leases, for late results and for blobs that were lost.
const SPARE_BYTES: u64 = 1 << 30;

/// Daily budgets, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DailyBytes {
    /// Of one address block.
    pub per_address: u64,
    /// Of all strangers.
    pub total: u64,
}

/// Who uploads.
#[derive(Clone, Copy, Debug)]
pub struct Stranger {
    /// Its host.
    pub host: HostId,
    /// The block of its address; none on a private network.
    pub block: Option<AddressBlock>,
    /// Whether it is a browser tab.
    pub is_tab: bool,
}

/// What one lease may upload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Allowance {
    bytes: u64,
    /// Whether it refills, at the highest rate at which a worker uploads checkpoints.
    has_checkpoints: bool,
}

impl Allowance {
    /// Its outputs, and for a worker one saved state of a resumable program.
    #[must_use]
    pub fn of(replica: ReplicaId, job: &Job, unit: Option<&WorkUnit>, is_tab: bool) -> Self {
        let has_checkpoints = job.requirement.kind == Kind::Step && !is_tab;
        let raised = unit.and_then(|unit| unit.raised_limits().memory_bytes);
        let memory = raised.unwrap_or(job.requirement.memory_bytes_max);
        let state = match (is_question(replica), has_checkpoints) {
            // A host that cannot upload the state of a replay loses the dispute.
            (true, _) => CHECKPOINT_BYTES_MAX,
            (false, true) => memory + (CHECKPOINT_BYTES_MAX - MEMORY_BYTES_MAX),
            (false, false) => 0,
        };
        let rounding = BLOB_BYTES_MIN * OUTPUTS_MAX as u64;
        Self { bytes: job.policy.output_bytes_max + rounding + state, has_checkpoints }
    }
}

/// A host's leases.
pub type Allowances = BTreeMap<ReplicaId, Allowance>;

/// Why an upload is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OverBudget {
    /// The host has uploaded what its leases allow.
    #[error("this host's leases do not allow an upload of this size")]
    Leases {
        /// Whether they will allow more later.
        will_refill: bool,
    },
    /// Its address block has used its daily budget.
    #[error("this network has used its daily upload budget (`uploads.per_address`); results wait")]
    Address,
    /// All strangers together have.
    #[error("the public has used its daily upload budget (`uploads.total`); results wait")]
    Total,
}

/// What an upload was charged.
#[derive(Clone, Copy, Debug)]
pub struct Charge {
    by: Stranger,
    bytes: u64,
    is_spare: bool,
}

impl Charge {
    /// Whether the daily budgets apply. A worker on a private network is probably the operator's
    /// own, so they do not hold back what its leases allow.
    fn is_daily(self) -> bool {
        self.by.is_tab || self.by.block.is_some() || self.is_spare
    }
}

/// Bytes that were uploaded lately. They drain at a daily budget's rate.
#[derive(Clone, Copy, Debug)]
struct Meter {
    used: u64,
    at: Timestamp,
}

impl Meter {
    const EMPTY: Self = Self { used: 0, at: Timestamp(0) };

    fn drained(self, daily: u64, now: Timestamp) -> Self {
        let drained = u128::from(daily) * u128::from(now.since(self.at).0) / u128::from(DAY.0);
        match u64::try_from(drained).unwrap_or(u64::MAX) {
            0 => self,
            drained => Self { used: self.used.saturating_sub(drained), at: now },
        }
    }

    fn has_room(&mut self, daily: u64, now: Timestamp) -> bool {
        *self = self.drained(daily, now);
        self.used < daily
    }
}

#[derive(Debug)]
struct Account {
    leases: Allowances,
    /// What those may still upload.
    left: u64,
    at: Timestamp,
    spare: Meter,
}

impl Account {
    const NEW: Self =
        Self { leases: BTreeMap::new(), left: 0, at: Timestamp(0), spare: Meter::EMPTY };

    /// Adds the allowance of new leases, and drops what ended leases have not used.
    fn update(&mut self, leases: Allowances, now: Timestamp) {
        let (mut sum, mut gained) = (0, 0_u64);
        let refill = now.since(self.at).0.saturating_mul(BYTES_PER_MS);
        for (replica, lease) in &leases {
            sum += lease.bytes;
            gained = gained.saturating_add(match self.leases.contains_key(replica) {
                false => lease.bytes,
                true if lease.has_checkpoints => refill,
                true => 0,
            });
        }
        (self.left, self.leases, self.at) =
            (self.left.saturating_add(gained).min(sum), leases, now);
    }
}

/// The budgets of one coordinator.
#[derive(Debug)]
pub struct Budgets {
    daily: DailyBytes,
    accounts: BTreeMap<HostId, Account>,
    addresses: BTreeMap<Option<AddressBlock>, Meter>,
    total: Meter,
    pruned_at: Timestamp,
}

impl Budgets {
    /// Full budgets.
    #[must_use]
    pub fn new(daily: DailyBytes) -> Self {
        let (accounts, addresses) = Default::default();
        Self { daily, accounts, addresses, total: Meter::EMPTY, pruned_at: Timestamp(0) }
    }

    /// The leases that a host had at its last upload.
    #[must_use]
    pub fn leases(&self, host: HostId) -> Allowances {
        self.accounts.get(&host).map(|account| account.leases.clone()).unwrap_or_default()
    }

    /// Whether all strangers together have used their budget.
    pub fn is_used_up(&mut self, now: Timestamp) -> bool {
        !self.total.has_room(self.daily.total, now)
    }

    /// Charges an upload of `bytes` by a host that now holds `leases`.
    ///
    /// # Errors
    /// The first budget that has no room. Nothing is charged then.
    pub fn charge(
        &mut self,
        by: Stranger,
        leases: Allowances,
        bytes: u64,
        now: Timestamp,
    ) -> Result<Charge, OverBudget> {
        self.prune(now);
        let bytes = bytes.max(BLOB_BYTES_MIN);
        let account = self.accounts.entry(by.host).or_insert(Account::NEW);
        account.update(leases, now);
        let is_spare = bytes > account.left;
        if is_spare && (by.is_tab || !account.spare.has_room(SPARE_BYTES, now)) {
            let will_refill = account.leases.values().any(|lease| lease.has_checkpoints);
            return Err(OverBudget::Leases { will_refill });
        }
        let charge = Charge { by, bytes, is_spare };
        if charge.is_daily() {
            let address = self.addresses.entry(by.block).or_insert(Meter::EMPTY);
            if !address.has_room(self.daily.per_address, now) {
                return Err(OverBudget::Address);
            }
            if !self.total.has_room(self.daily.total, now) {
                return Err(OverBudget::Total);
            }
            address.used += bytes;
            self.total.used += bytes;
        }
        match is_spare {
            true => account.spare.used += bytes,
            false => account.left -= bytes,
        }
        Ok(charge)
    }

    /// Takes back the charge of an upload that stored nothing.
    pub fn refund(&mut self, charge: Charge) {
        let Charge { by, bytes, is_spare } = charge;
        let lower = |meter: &mut Meter| meter.used = meter.used.saturating_sub(bytes);
        match self.accounts.get_mut(&by.host) {
            Some(account) if is_spare => lower(&mut account.spare),
            Some(account) => account.left += bytes,
            None => {}
        }
        if charge.is_daily() {
            self.addresses.get_mut(&by.block).into_iter().chain([&mut self.total]).for_each(lower);
        }
    }

    /// Once an hour, forgets hosts that have not uploaded for a day, and empty meters.
    fn prune(&mut self, now: Timestamp) {
        if now.since(self.pruned_at) >= Span::hours(1) {
            self.pruned_at = now;
            self.accounts.retain(|_, account| now.since(account.at) < DAY);
            self.addresses.retain(|_, meter| meter.drained(self.daily.per_address, now).used > 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::JobId;

    const MB: u64 = 1_000_000;
    const START: Timestamp = Timestamp(1 << 40);

    fn budgets(per_address: u64, total: u64) -> Budgets {
        Budgets::new(DailyBytes { per_address, total })
    }

    fn tab(host: u8) -> Stranger {
        let block = Some(AddressBlock::V6([host; 6]));
        Stranger { host: HostId(host.into()), block, is_tab: true }
    }

    /// Leases of 10 MB each.
    fn leases(units: &[u32], has_checkpoints: bool) -> Allowances {
        let allowance = Allowance { bytes: 10 * MB, has_checkpoints };
        units.iter().map(|unit| (JobId(1).unit(*unit).replica(0), allowance)).collect()
    }

    #[test]
    fn each_lease_adds_its_allowance_once() {
        let mut budgets = budgets(u64::MAX, u64::MAX);
        let mut put = |units: &[u32], mb| {
            budgets.charge(tab(1), leases(units, false), mb * MB, START).map(drop)
        };
        let refused = Err(OverBudget::Leases { will_refill: false });
        assert_eq!([put(&[], 1), put(&[0], 11), put(&[0], 9)], [refused, refused, Ok(())]);
        assert_eq!([put(&[0], 2), put(&[0, 1], 11), put(&[0, 1], 1)], [refused, Ok(()), refused]);
        assert_eq!([put(&[2, 3], 1), put(&[4], 11)], [Ok(()), refused], "nothing is saved up");
    }

    #[test]
    fn empty_blobs_are_not_free() {
        let mut budgets = budgets(u64::MAX, u64::MAX);
        let put = |_: &u64| budgets.charge(tab(1), leases(&[0], false), 0, START).is_ok();
        assert_eq!((0..10_000).take_while(put).count() as u64, 10 * MB / BLOB_BYTES_MIN);
    }

    #[test]
    fn worker_has_a_spare_budget_and_refills_for_checkpoints() {
        let (mut budgets, worker) =
            (budgets(1, 1), Stranger { block: None, is_tab: false, ..tab(1) });
        let mut put = |units: &[u32], bytes, seconds| {
            let now = START.plus(Span::seconds(seconds));
            budgets.charge(worker, leases(units, true), bytes, now).map(drop)
        };
        assert_eq!([put(&[], 2 * SPARE_BYTES, 0), put(&[0], 10 * MB, 0)], [Ok(()); 2]);
        assert_eq!(put(&[0], 5 * MB, 4), Err(OverBudget::Leases { will_refill: true }));
        assert_eq!(put(&[0], 5 * MB, 5), Ok(()));
    }

    #[test]
    fn daily_budgets_bound_addresses_and_everybody_and_refill() {
        let (mut budgets, mut unit) = (budgets(5 * MB, 20 * MB), 0);
        let mut put = |host, hours| {
            unit += 1;
            let now = START.plus(Span::hours(hours));
            budgets.charge(tab(host), leases(&[unit], false), 10 * MB, now).map(drop)
        };
        assert_eq!([put(1, 0), put(1, 0)], [Ok(()), Err(OverBudget::Address)]);
        assert_eq!([put(2, 0), put(3, 0), put(3, 1)], [Ok(()), Err(OverBudget::Total), Ok(())]);
        assert_eq!([put(1, 23), put(1, 25)], [Err(OverBudget::Address), Ok(())]);
    }

    #[test]
    fn refund_restores_every_budget() {
        let mut budgets = budgets(MB, MB);
        for _ in 0..3 {
            let charge = budgets.charge(tab(1), leases(&[0], false), 10 * MB, START).unwrap();
            assert!(budgets.is_used_up(START));
            budgets.refund(charge);
        }
    }
}
