//! Limits uploads from untrusted hosts: browser tabs, and the workers of an open grid.
//!
//! An upload must fit three budgets. The lease budget covers what the host's replicas may produce.
//! The budgets per address block and for all untrusted hosts are daily, and refill continuously. A
//! daily budget admits any upload until it is exhausted, so a large result waits but never starves.

use std::collections::BTreeMap;

use crate::base::address_block::AddressBlock;
use crate::base::id::{HostId, ReplicaId};
use crate::base::limits::{CHECKPOINT_BYTES_MAX, MEMORY_BYTES_MAX, OUTPUTS_MAX};
use crate::base::time::{Span, Timestamp};
use crate::job::Job;
use crate::job::requirement::Kind;
use crate::unit::WorkUnit;
use crate::unit::dispute::is_question as is_dispute_question;
use crate::worker::checkpoint::BYTES_PER_MS;

const DAY: Span = Span::hours(24);

/// The minimum charge for a blob, which is its cost on disk.
const BLOB_BYTES_MIN: u64 = 4 << 10;

/// A worker's daily budget in addition to its leases, for late results and lost blobs.
const SPARE_BYTES: u64 = 1 << 30;

/// Daily budgets, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DailyBytes {
    /// The budget of one address block.
    pub per_address: u64,
    /// The budget of all untrusted hosts together.
    pub total: u64,
}

/// An untrusted host that uploads a blob.
#[derive(Clone, Copy, Debug)]
pub struct UntrustedHost {
    /// The host's id.
    pub host: HostId,
    /// The host's address block; `None` on a private network.
    pub block: Option<AddressBlock>,
    /// Whether it is a browser tab.
    pub is_tab: bool,
}

/// The number of bytes that one lease may upload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Allowance {
    bytes: u64,
    /// Whether the allowance refills, at the highest rate at which a worker uploads checkpoints.
    has_checkpoints: bool,
}

impl Allowance {
    /// The allowance for a replica's outputs and, unless the host is a tab, one checkpoint.
    #[must_use]
    pub fn of(replica: ReplicaId, job: &Job, unit: Option<&WorkUnit>, is_tab: bool) -> Self {
        let has_checkpoints = job.requirement.kind == Kind::Step && !is_tab;
        let raised = unit.and_then(|unit| unit.raised_limits().memory_bytes);
        let memory = raised.unwrap_or(job.requirement.memory_bytes_max);
        let state = match (is_dispute_question(replica), has_checkpoints) {
            // A host that cannot upload the state of a replay loses the dispute.
            (true, _) => CHECKPOINT_BYTES_MAX,
            (false, true) => memory + (CHECKPOINT_BYTES_MAX - MEMORY_BYTES_MAX),
            (false, false) => 0,
        };
        let rounding = BLOB_BYTES_MIN * OUTPUTS_MAX as u64;
        Self { bytes: job.policy.output_bytes_max + rounding + state, has_checkpoints }
    }
}

/// The allowance of each of a host's leases.
pub type Allowances = BTreeMap<ReplicaId, Allowance>;

/// Why an upload is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OverBudget {
    /// The allowance of the host's leases is exhausted.
    #[error("the upload exceeds the size allowed for this host's assigned units")]
    Leases {
        /// Whether the allowance will refill.
        will_refill: bool,
    },
    /// Its address block has used its daily budget.
    #[error("this network has used its daily upload budget (`uploads.per_address`); try later")]
    Address,
    /// The total daily budget is exhausted.
    #[error("the grid has used its daily upload budget (`uploads.total`); try later")]
    Total,
}

/// The charge for one upload, which can be refunded.
#[derive(Clone, Copy, Debug)]
pub struct Charge {
    sender: UntrustedHost,
    pub(crate) bytes: u64,
    is_spare: bool,
}

impl Charge {
    /// Whether the daily budgets apply. A worker on a private network probably belongs to the
    /// operator, so uploads within its leases are exempt.
    fn is_daily(self) -> bool {
        self.sender.is_tab || self.sender.block.is_some() || self.is_spare
    }
}

/// A leaky bucket of recently uploaded bytes, which drains at a daily budget's rate.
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

    fn has_capacity(&mut self, daily: u64, now: Timestamp) -> bool {
        *self = self.drained(daily, now);
        self.used < daily
    }
}

#[derive(Debug)]
struct Account {
    leases: Allowances,
    /// The bytes that these leases may still upload.
    left: u64,
    at: Timestamp,
    spare: Meter,
}

impl Account {
    const NEW: Self =
        Self { leases: BTreeMap::new(), left: 0, at: Timestamp(0), spare: Meter::EMPTY };

    /// Adds the allowance of new leases, and drops the unused allowance of ended leases.
    fn update(&mut self, leases: Allowances, now: Timestamp) {
        let (mut sum, mut added) = (0, 0_u64);
        let refill = now.since(self.at).0.saturating_mul(BYTES_PER_MS);
        for (replica, lease) in &leases {
            sum += lease.bytes;
            added = added.saturating_add(match self.leases.contains_key(replica) {
                false => lease.bytes,
                true if lease.has_checkpoints => refill,
                true => 0,
            });
        }
        (self.left, self.leases, self.at) = (self.left.saturating_add(added).min(sum), leases, now);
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
    /// Creates unused budgets.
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

    /// Whether the total daily budget is exhausted.
    pub fn is_used_up(&mut self, now: Timestamp) -> bool {
        !self.total.has_capacity(self.daily.total, now)
    }

    /// Charges an upload of `bytes` by a host that now holds `leases`.
    ///
    /// # Errors
    /// A budget is exhausted. Nothing is charged.
    pub fn charge(
        &mut self,
        sender: UntrustedHost,
        leases: Allowances,
        bytes: u64,
        now: Timestamp,
    ) -> Result<Charge, OverBudget> {
        self.prune(now);
        let bytes = bytes.max(BLOB_BYTES_MIN);
        let account = self.accounts.entry(sender.host).or_insert(Account::NEW);
        account.update(leases, now);
        let is_spare = bytes > account.left;
        if is_spare && (sender.is_tab || !account.spare.has_capacity(SPARE_BYTES, now)) {
            let will_refill = account.leases.values().any(|lease| lease.has_checkpoints);
            return Err(OverBudget::Leases { will_refill });
        }
        let charge = Charge { sender, bytes, is_spare };
        if charge.is_daily() {
            let address = self.addresses.entry(sender.block).or_insert(Meter::EMPTY);
            if !address.has_capacity(self.daily.per_address, now) {
                return Err(OverBudget::Address);
            }
            if !self.total.has_capacity(self.daily.total, now) {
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

    /// Refunds an upload that stored nothing.
    pub fn refund(&mut self, charge: Charge) {
        let Charge { sender, bytes, is_spare } = charge;
        let debit = |meter: &mut Meter| meter.used = meter.used.saturating_sub(bytes);
        match self.accounts.get_mut(&sender.host) {
            Some(account) if is_spare => debit(&mut account.spare),
            Some(account) => account.left += bytes,
            None => {}
        }
        if charge.is_daily() {
            let address = self.addresses.get_mut(&sender.block);
            address.into_iter().chain([&mut self.total]).for_each(debit);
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

    fn tab(host: u8) -> UntrustedHost {
        let block = Some(AddressBlock::V6([host; 6]));
        UntrustedHost { host: HostId(host.into()), block, is_tab: true }
    }

    /// Leases of 10 MB each.
    fn leases(units: &[u32], has_checkpoints: bool) -> Allowances {
        let allowance = Allowance { bytes: 10 * MB, has_checkpoints };
        units.iter().map(|unit| (JobId(1).unit(*unit).replica(0), allowance)).collect()
    }

    #[test]
    fn each_lease_adds_its_allowance_once() {
        let mut budgets = budgets(u64::MAX, u64::MAX);
        let mut send = |units: &[u32], mb| {
            budgets.charge(tab(1), leases(units, false), mb * MB, START).map(drop)
        };
        let refused = Err(OverBudget::Leases { will_refill: false });
        assert_eq!([send(&[], 1), send(&[0], 11), send(&[0], 9)], [refused, refused, Ok(())]);
        assert_eq!(
            [send(&[0], 2), send(&[0, 1], 11), send(&[0, 1], 1)],
            [refused, Ok(()), refused]
        );
        assert_eq!([send(&[2, 3], 1), send(&[4], 11)], [Ok(()), refused], "no carry-over");
    }

    #[test]
    fn empty_blobs_are_not_free() {
        let mut budgets = budgets(u64::MAX, u64::MAX);
        let send = |_: &u64| budgets.charge(tab(1), leases(&[0], false), 0, START).is_ok();
        assert_eq!((0..10_000).take_while(send).count() as u64, 10 * MB / BLOB_BYTES_MIN);
    }

    #[test]
    fn worker_has_a_spare_budget_and_refills_for_checkpoints() {
        let (mut budgets, worker) =
            (budgets(1, 1), UntrustedHost { block: None, is_tab: false, ..tab(1) });
        let mut send = |units: &[u32], bytes, seconds| {
            let now = START.plus(Span::seconds(seconds));
            budgets.charge(worker, leases(units, true), bytes, now).map(drop)
        };
        assert_eq!([send(&[], 2 * SPARE_BYTES, 0), send(&[0], 10 * MB, 0)], [Ok(()); 2]);
        assert_eq!(send(&[0], 5 * MB, 4), Err(OverBudget::Leases { will_refill: true }));
        assert_eq!(send(&[0], 5 * MB, 5), Ok(()));
    }

    #[test]
    fn daily_budgets_limit_address_and_total_and_refill() {
        let (mut budgets, mut unit) = (budgets(5 * MB, 20 * MB), 0);
        let mut send = |host, hours| {
            unit += 1;
            let now = START.plus(Span::hours(hours));
            budgets.charge(tab(host), leases(&[unit], false), 10 * MB, now).map(drop)
        };
        assert_eq!([send(1, 0), send(1, 0)], [Ok(()), Err(OverBudget::Address)]);
        assert_eq!([send(2, 0), send(3, 0), send(3, 1)], [Ok(()), Err(OverBudget::Total), Ok(())]);
        assert_eq!([send(1, 23), send(1, 25)], [Err(OverBudget::Address), Ok(())]);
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
