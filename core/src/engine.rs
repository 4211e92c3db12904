//! The only writer: a command goes in, a reply and effects come out.
//!
//! Each command is one file with the same shape: `load` reads from the store, `decide` has no access
//! to it, and only [`Engine::handle`] writes. Both may update the in-memory scheduling state.
//!
//! There are six layers, each using only those after it: `commands`, `workflow`, `trust`, `work`,
//! `unit` and `ground`.
//!
//! `engine/QUORUM.md` states what must hold of a unit, and why it does.

mod commands;
mod ground;
mod trust;
mod unit;
mod work;
mod workflow;

use std::collections::{BTreeMap, BTreeSet};

use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

use self::commands::{
    adjust, administer, admit, allot, appoint, assimilate, cancel, claim, copy, define, delete,
    discard, enrol, expire, expiry, extend, foresee, forget, invite, leave, pardon, pause, recover,
    renew, repair, report, request, retry, revoke, submit,
};
use self::ground::context::{Context, Decision};
use self::ground::effects::Effects;
use crate::api::command::Command;
use crate::api::effect::Effect;
use crate::api::reply::{Reply, Roster};
use crate::api::settings::Settings;
use crate::base::id::UnitId;
use crate::base::time::Timestamp;
use crate::schedule::Schedule;
use crate::schedule::estimate::Estimates;
use crate::schedule::host_tracker::HostTracker;
use crate::schedule::locality::Locality;
use crate::store::{Store, StoreError, Write};

/// Decides. It remembers nothing that matters: the store does, and a new engine over the same store
/// goes on where the old one was.
#[derive(Debug)]
pub struct Engine {
    settings: Settings,
    rng: ChaCha8Rng,
    /// Whose jobs are served next, as far as this engine has served them.
    schedule: Schedule,
    /// How long units take, as far as hosts have said since this engine began.
    estimates: Estimates,
    /// Who is here, and what each is at.
    crowd: HostTracker,
    /// Which hosts were leased units of which files since this engine began.
    locality: Locality,
    /// Done units that wait for a host to recompute their lost outputs.
    repairs: BTreeSet<UnitId>,
    /// For blocked units with many predecessors: how many of those were found to have ended.
    frontiers: BTreeMap<UnitId, u32>,
    /// Whether no work is given out, as the operator wishes.
    is_paused: bool,
    /// The earliest `Expire` that was asked for and has not come.
    timer_at: Option<Timestamp>,
    /// Hosts were told of every unit with `ready_at` up to here.
    announced_until: Timestamp,
}

impl Engine {
    /// An engine whose every choice by chance follows from `seed`. Before its first command,
    /// [`recover`](Self::recover).
    #[must_use]
    pub fn new(settings: Settings, seed: [u8; 32]) -> Self {
        Self {
            settings,
            rng: ChaCha8Rng::from_seed(seed),
            schedule: Schedule::default(),
            estimates: Estimates::default(),
            crowd: HostTracker::default(),
            locality: Locality::default(),
            repairs: BTreeSet::new(),
            frontiers: BTreeMap::new(),
            is_paused: false,
            timer_at: None,
            announced_until: Timestamp(0),
        }
    }

    /// Decides a command: reads from the store, decides, writes to the store. The effects are to be
    /// done after the transaction is committed.
    ///
    /// # Errors
    /// If the store fails. Then the transaction is to be given up, and so is this engine: it may
    /// have asked for a timer that nobody heard of. A new one [recovers](Self::recover).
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
            crowd: &mut self.crowd,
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
        // Dependent units follow in the same transaction, as far as one command's budget goes.
        let writes = workflow::propagate(store, is_expire, &mut cx)?;
        apply(store, writes, &mut cx)?;
        let effects = cx.effects;
        let due_at = if is_expire {
            self.timer_at = None;
            let stored = expire::next_at(store, now)?;
            [stored, self.crowd.looks_at(), self.crowd.wakeups.next_at()]
                .into_iter()
                .flatten()
                .min()
        } else {
            effects.due_at()
        };
        let mut effects = effects.into_vec();
        effects.extend(self.set_timer(due_at));
        Ok((reply, effects))
    }

    /// What is to be done after a start: the effects that a crash may have swallowed.
    ///
    /// # Errors
    /// If the store fails.
    pub fn recover(
        &mut self,
        store: &dyn Store,
        now: Timestamp,
    ) -> Result<Vec<Effect>, StoreError> {
        let mut effects = recover::lost_effects(store)?;
        self.crowd = recover::crowd(store, now)?;
        self.announced_until = now;
        self.timer_at = None;
        effects.extend(self.set_timer(expire::next_at(store, now)?));
        Ok(effects)
    }

    /// Asks for an `Expire`, unless one was asked for that comes early enough.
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
        if let Write::PutHost(host) = write
            && cx.crowd.keep(host, cx.now)
        {
            cx.effects.refill(host.id);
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
        Command::Enrol(enrol) => enrol::decide(enrol::load(store, &enrol)?, enrol, cx),
        Command::Admit(admit) => admit::decide(admit::load(store, &admit)?, admit, cx),
        Command::Submit(submit) => submit::decide(&submit::load(store, &submit, cx)?, &submit, cx),
        Command::Extend(extend) => extend::decide(&extend::load(store, &extend, cx)?, &extend, cx),
        Command::CopyResults(batch) => copy::decide(copy::load(store, &batch)?, &batch, cx),
        Command::DefineWorkflow(workflow) => {
            define::decide(define::load(store, &workflow)?, workflow)
        }
        Command::Discard(job) => discard::decide(store.job(job)?.as_ref(), job, cx),
        Command::Adjust(adjust) => adjust::decide(adjust::load(store, &adjust, cx)?, adjust, cx),
        Command::Request(request) => {
            request::decide(request::load(store, &request, cx)?, request, cx)
        }
        Command::Come(presence) => {
            cx.crowd.comes(presence, cx.now);
            Decision { reply: Reply::Noted, writes: Vec::new() }
        }
        Command::Go(host) => leave::decide(store.host(host)?, host, cx),
        Command::Foresee(job) => foresee::foresee(store, job, cx)?,
        Command::Roster => {
            let (connected, absent) = (cx.crowd.connected().collect(), cx.crowd.absent().collect());
            Decision { reply: Reply::Roster(Roster { connected, absent }), writes: Vec::new() }
        }
        Command::Claim(claim) => claim::decide(claim::load(store, &claim, cx)?, &claim, cx),
        Command::Renew(renew) => renew::decide(renew::load(store, &renew)?, &renew, cx),
        Command::Report(report) => report::decide(report::load(store, &report)?, report, cx),
        Command::Expire => expire::decide(expire::load(store, cx)?, cx),
        Command::Assimilate(units) => {
            assimilate::decide(assimilate::load(store, &units)?, &units, cx)
        }
        Command::Cancel(cancel) => cancel::decide(cancel::load(store, &cancel)?, cancel, cx),
        Command::Retry(retry) => retry::decide(retry::load(store, &retry)?, retry, cx),
        Command::Delete(delete) => delete::decide(delete::load(store, &delete)?, delete, cx),
        Command::MarkExpiry(job, mark) => expiry::decide(store.job(job)?, job, mark),
        Command::Repair(units) => repair::decide(repair::load(store, &units)?, cx),
        Command::Pardon(pardon) => pardon::decide(pardon::load(store, &pardon)?, pardon, cx),
        Command::Forget(forget) => forget::decide(forget::load(store, forget)?, forget, cx),
        Command::Allot(allot) => allot::decide(allot::load(store, &allot)?, &allot, cx),
        Command::Appoint(appoint) => appoint::decide(appoint::load(store, appoint)?, appoint),
        Command::Pause(is_paused) => pause::pause(store, is_paused, cx)?,
        Command::Revoke(revoke) => revoke::decide(revoke::load(store, &revoke)?, revoke, cx),
        Command::Administer(order) => {
            let act = administer::act(&order, store.last_ids()?, cx);
            administer::record(decide(store, order.command, cx)?, act)
        }
    })
}
