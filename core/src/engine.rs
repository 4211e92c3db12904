//! The coordinator's state machine, and the only writer of the store. It takes a command, and
//! returns a reply and effects.
//!
//! Each command has one file, with two functions: `load` reads from the store, and `decide` has no
//! access to it. Both may update the in-memory scheduling state. Only [`Engine::handle`] writes.
//!
//! There are six layers, each using only those after it: `commands`, `workflow`, `trust`, `work`,
//! `unit` and `state`.
//!
//! `engine/ENGINE.md` describes the design and its terms, and `engine/QUORUM.md` the invariants.

mod commands;
mod state;
mod trust;
mod unit;
mod work;
mod workflow;

use std::collections::{BTreeMap, BTreeSet};

use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

use self::commands::{
    account, adjust, administer, admit, allot, appoint, approve, assimilate, cancel, claim, copy,
    define, delete, discard, disconnect, enrol, expand, expire, expiry, extend, forecast, forget,
    group, index, invite, pardon, pause, recover, renew, repair, report, request, retry, revoke,
    submit,
};
use self::state::context::{Context, Decision};
use self::state::effects::Effects;
use crate::api::command::Command;
use crate::api::effect::Effect;
use crate::api::reply::Reply;
use crate::api::settings::Settings;
use crate::base::id::UnitId;
use crate::base::time::Timestamp;
use crate::internal::{
    ConnectCommand, DisconnectCommand, ForecastCommand, HostList, HostListReply, SetQuotaCommand,
};
use crate::schedule::Schedule;
use crate::schedule::estimate::Estimates;
use crate::schedule::host_tracker::HostTracker;
use crate::schedule::locality::Locality;
use crate::store::{Store, StoreError, Write};

/// The coordinator's state machine. All essential state is in the store, so a new engine on the
/// same store continues where the old one stopped.
#[derive(Debug)]
pub struct Engine {
    settings: Settings,
    rng: ChaCha8Rng,
    schedule: Schedule,
    estimates: Estimates,
    tracker: HostTracker,
    locality: Locality,
    /// Done units that are waiting for a host to recompute their lost outputs.
    repairs: BTreeSet<UnitId>,
    /// For blocked units with many predecessors: the number of those known to have ended.
    frontiers: BTreeMap<UnitId, u32>,
    /// Whether the operator has paused the grid.
    is_paused: bool,
    /// The time of the earliest pending `Expire`.
    timer_at: Option<Timestamp>,
    /// Every unit with a `ready_at` up to this time has been announced to hosts.
    announced_until: Timestamp,
}

impl Engine {
    /// Creates an engine whose random choices all derive from `seed`. Call
    /// [`recover`](Self::recover) before the first command.
    #[must_use]
    pub fn new(settings: Settings, seed: [u8; 32]) -> Self {
        Self {
            settings,
            rng: ChaCha8Rng::from_seed(seed),
            schedule: Schedule::default(),
            estimates: Estimates::default(),
            tracker: HostTracker::default(),
            locality: Locality::default(),
            repairs: BTreeSet::new(),
            frontiers: BTreeMap::new(),
            is_paused: false,
            timer_at: None,
            announced_until: Timestamp(0),
        }
    }

    /// Runs a command and writes its changes to the store. The caller must perform the effects only
    /// after committing the transaction.
    ///
    /// # Errors
    /// If the store fails. The caller must then discard both the transaction and this engine, whose
    /// timer state may be wrong, and [recover](Self::recover) with a new engine.
    pub fn handle(
        &mut self,
        store: &mut dyn Store,
        command: Command,
        now: Timestamp,
    ) -> Result<(Reply, Vec<Effect>), StoreError> {
        let is_expire = matches!(command, Command::Expire);
        let mut cx = Context {
            now,
            settings: &self.settings,
            rng: &mut self.rng,
            schedule: &mut self.schedule,
            estimates: &mut self.estimates,
            tracker: &mut self.tracker,
            locality: &mut self.locality,
            repairs: &mut self.repairs,
            frontiers: &mut self.frontiers,
            changes: Vec::new(),
            is_paused: &mut self.is_paused,
            announced_until: &mut self.announced_until,
            effects: Effects::default(),
        };
        let Decision { reply, writes } = decide(store, command, &mut cx)?;
        apply(store, writes, &mut cx)?;
        // Update dependent units in the same transaction, within one command's read budget.
        let writes = workflow::propagate(store, is_expire, &mut cx)?;
        apply(store, writes, &mut cx)?;
        let effects = cx.effects;
        let due_at = if is_expire {
            self.timer_at = None;
            let stored = expire::next_at(store, now)?;
            let times = [stored, self.tracker.rebalance_at(), self.tracker.wakeups.next_at()];
            times.into_iter().flatten().min()
        } else {
            effects.due_at()
        };
        let mut effects = effects.into_vec();
        effects.extend(self.set_timer(due_at));
        Ok((reply, effects))
    }

    /// Rebuilds the in-memory state after a start, and returns effects that a crash may have lost.
    ///
    /// # Errors
    /// If the store fails.
    pub fn recover(
        &mut self,
        store: &dyn Store,
        now: Timestamp,
    ) -> Result<Vec<Effect>, StoreError> {
        let mut effects = recover::lost_effects(store)?;
        self.tracker = recover::host_tracker(store, now)?;
        self.announced_until = now;
        self.timer_at = None;
        effects.extend(self.set_timer(expire::next_at(store, now)?));
        Ok(effects)
    }

    /// Returns the effect that schedules an `Expire`, unless an early enough one is pending.
    fn set_timer(&mut self, due_at: Option<Timestamp>) -> Option<Effect> {
        let due_at = due_at?;
        if self.timer_at.is_some_and(|earlier| earlier <= due_at) {
            return None;
        }
        self.timer_at = Some(due_at);
        Some(Effect::ExpireAt(due_at))
    }
}

fn apply(
    store: &mut dyn Store,
    writes: Vec<Write>,
    cx: &mut Context<'_>,
) -> Result<(), StoreError> {
    for write in &writes {
        if let Write::PutHost(host) = write {
            if cx.tracker.sync_leases(host, cx.now) {
                cx.effects.refill(host.id);
            }
            if !host.is_active() {
                cx.effects.access_changed(host.key);
            }
        } else if let Write::PutAccount(account) = write {
            cx.effects.access_changed(account.key);
        }
    }
    if writes.is_empty() { Ok(()) } else { store.apply(writes) }
}

fn decide(
    store: &dyn Store,
    command: Command,
    cx: &mut Context<'_>,
) -> Result<Decision, StoreError> {
    Ok(match command {
        Command::Invite(invite) => invite::decide(invite, cx),
        Command::Enrol(enrol) => enrol::decide(enrol::load(store, &enrol, cx)?, enrol, cx),
        Command::Admit(admit) => admit::decide(admit::load(store, &admit)?, admit, cx),
        Command::Submit(submit) => submit::decide(&submit::load(store, &submit, cx)?, &submit, cx),
        Command::Extend(extend) => extend::decide(&extend::load(store, &extend, cx)?, &extend, cx),
        Command::CopyResults(batch) => copy::decide(copy::load(store, &batch)?, &batch, cx),
        Command::DefineWorkflow(workflow) => {
            define::decide(define::load(store, &workflow)?, workflow, cx)
        }
        Command::IndexResults(batch) => index::decide(store.job(batch.job)?, batch),
        Command::Expand(expand) => expand::decide(expand::load(store, &expand)?, &expand, cx),
        Command::Discard(job) => discard::decide(store.job(job)?.as_ref(), job, cx),
        Command::Adjust(adjust) => adjust::decide(adjust::load(store, &adjust, cx)?, adjust, cx),
        Command::Request(request) => {
            request::decide(request::load(store, &request, cx)?, request, cx)
        }
        ConnectCommand(presence) => {
            cx.tracker.connect(presence, cx.now);
            Decision::reply_only(Reply::ACK)
        }
        DisconnectCommand(host) => disconnect::decide(store.host(host)?, host, cx),
        ForecastCommand(job) => forecast::decide(store, job, cx)?,
        Command::LIST_HOSTS => {
            let connected = cx.tracker.connected().collect();
            let absent = cx.tracker.absent().collect();
            Decision::reply_only(HostListReply(HostList { connected, absent }))
        }
        Command::Claim(claim) => claim::decide(claim::load(store, &claim, cx)?, &claim, cx),
        Command::Renew(renew) => renew::decide(renew::load(store, &renew)?, &renew, cx),
        Command::Report(report) => report::decide(report::load(store, &report)?, report, cx),
        Command::Expire => expire::decide(expire::load(store, cx)?, cx),
        Command::Assimilate(units) => {
            assimilate::decide(assimilate::load(store, &units)?, &units, cx)
        }
        Command::Cancel(cancel) => cancel::decide(store.job(cancel.job)?, cancel, cx),
        Command::Retry(retry) => retry::decide(retry::load(store, &retry)?, retry, cx),
        Command::Delete(delete) => delete::decide(delete::load(store, &delete)?, delete, cx),
        Command::MarkExpiry(job, mark) => expiry::decide(store.job(job)?, job, mark),
        Command::Repair(units) => repair::decide(repair::load(store, &units)?, cx),
        Command::Pardon(pardon) => pardon::decide(pardon::load(store, &pardon)?, pardon, cx),
        Command::Forget(forget) => forget::decide(forget::load(store, forget)?, forget, cx),
        Command::SetCode(set) => decide(store, Command::ChangeAccount(set.into()), cx)?,
        Command::Merge(merge) => decide(store, Command::ChangeAccount(merge.into()), cx)?,
        Command::ChangeAccount(it) => account::decide(account::load(store, &it)?, &it, cx),
        Command::CompleteMerge(host) => account::complete_merge(store, host, cx)?,
        Command::Approve(host) => approve::decide(store.host(host)?, host),
        Command::SetGroup(set) => group::decide(group::load(store, &set)?, set, cx),
        Command::SetBlobAccess(access) => {
            Decision { reply: Reply::ACK, writes: vec![Write::SetBlobAccess(access, cx.now)] }
        }
        Command::SetUptime(uptime) => {
            Decision { reply: Reply::ACK, writes: vec![Write::SetUptime(uptime)] }
        }
        SetQuotaCommand(allot) => allot::decide(allot::load(store, &allot)?, &allot, cx),
        Command::Appoint(appoint) => appoint::decide(store.account(&appoint.scientist)?, appoint),
        Command::Pause(is_paused) => pause::decide(store, is_paused, cx)?,
        Command::Revoke(revoke) => revoke::decide(revoke::load(store, &revoke)?, revoke, cx),
        Command::Administer(action) => {
            let entry = administer::log_entry(&action, store.last_ids()?, cx);
            administer::record(decide(store, action.command, cx)?, entry)
        }
    })
}
