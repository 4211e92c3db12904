//! A wrapper around the state machine that makes a host deviate: it changes answers, drops leases
//! and sends messages of its own. For an honest host it changes nothing.

use manyhands_core::api::command::Outcome;
use manyhands_core::base::id::{ReplicaId, UnitId};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::worker::fetch::{self, HELD_MAX, Situation};
use manyhands_core::worker::protocol::{Event, Inbound, Outbound, Protocol, Report, Want};
use manyhands_core::worker::selfchosen::{is_unnumbered, unnumbered};

use super::context::Context;
use super::disk::Virtual;
use super::slots::{AT_ONCE, Fate, Run, RunState};
use crate::chance::{Chance, hashed_fraction, scaled};
use crate::message::Uplink;
use crate::scenario::{Asked, Drops, Effort, Lies, Loyal, Population};
use crate::workload::{STEPS, Variant, replayed};

/// Lies that nobody agreed on have numbers from here on.
const OWN_LIES: u32 = 1 << 30;

/// Lies of broken engines, one for each instruction set, are just below them.
const ENGINE_LIES: u32 = OWN_LIES - (1 << 8);

#[derive(Debug, Default)]
pub(super) struct Attacker {
    /// Reports that the coordinator has accepted from this identity.
    pub(super) accepted: u64,
    /// Lies that it told where its ring did not own the quorum.
    gambled: u32,
    /// Its own standing request for leases, if it replaces the state machine's.
    requested: Option<Want>,
}

impl Attacker {
    pub(super) fn intercept_event(
        &mut self,
        event: &mut Event<Virtual>,
        protocol: &Protocol<Virtual>,
        cx: &mut Context<'_>,
    ) {
        match event {
            Event::Connected(_) => self.requested = None,
            Event::Received(Inbound::Leases { leases, .. }) => {
                if let Some(want) = &mut self.requested {
                    let granted = u32::try_from(leases.len()).unwrap_or(u32::MAX);
                    want.leases = want.leases.saturating_sub(granted);
                }
                leases.retain(|grant| {
                    let is_held = protocol.leases().get(grant.lease.replica).is_some();
                    is_held || grant.lease.replay.is_some() || self.keeps(grant.lease.replica, cx)
                });
            }
            Event::Received(Inbound::Abort(replicas)) => {
                let open = replicas.iter().filter(|replica| protocol.leases().is_open(**replica));
                Self::on_lost(open.copied(), protocol, cx);
            }
            Event::Received(Inbound::Claimed { taken, .. }) => {
                Self::on_lost(taken.iter().copied().map(unnumbered), protocol, cx);
            }
            _ => {}
        }
    }

    /// Tells the ring that the host will not answer these replicas.
    pub(super) fn on_lost(
        replicas: impl Iterator<Item = ReplicaId>,
        protocol: &Protocol<Virtual>,
        cx: &mut Context<'_>,
    ) {
        let place = cx.place;
        let Some(ring) = cx.ring() else { return };
        for lease in replicas.filter_map(|replica| protocol.leases().get(replica)) {
            if lease.grant.lease.replay.is_none() {
                ring.lost(lease.grant.lease.replica.unit, place);
            }
        }
    }

    /// Tells the ring of a new lease. Returns `false` if the host lets it expire on purpose.
    fn keeps(&self, replica: ReplicaId, cx: &mut Context<'_>) -> bool {
        let (drops, place, unit) = (cx.population.attack.drops, cx.place, replica.unit);
        let Some(ring) = cx.ring() else { return true };
        ring.holds(unit);
        let expires = drops == Drops::Expire && replica.number == 0 && self.lies(replica, cx);
        if let Some(ring) = cx.ring()
            && (expires || (drops == Drops::HandBack && replica.number == 0))
        {
            ring.lost(unit, place);
            ring.pact(unit).is_dropped = true;
            if expires {
                ring.let_expire(replica, place);
            }
        }
        !expires
    }

    /// Makes a new run shorter, or parks it until an accomplice has the answer.
    pub(super) fn intercept_run(run: &mut Run, cx: &mut Context<'_>) {
        let (attack, place, unit) = (cx.population.attack, cx.place, run.replica.unit);
        let Some(ring) = cx.ring().filter(|_| run.replays_until.is_none()) else { return };
        if is_unnumbered(run.replica) {
            ring.holds(unit);
        }
        if attack.drops == Drops::HandBack && run.replica.number == 0 {
            (run.fate, run.cost) = (Fate::GivenUp, AT_ONCE);
        } else if attack.effort == Effort::None {
            run.cost = AT_ONCE;
        } else if attack.effort == Effort::Copied
            && *ring.pact(unit).worker.get_or_insert(place) != place
        {
            run.state = RunState::Copying;
        }
    }

    /// The answer that a parked run copies. If no accomplice computes it any more, the run does.
    pub(super) fn copy_answer(run: &mut Run, cx: &mut Context<'_>) -> Option<Outcome> {
        let place = cx.place;
        let pact = cx.ring().filter(|_| run.state == RunState::Copying)?.pact(run.replica.unit);
        if pact.answer.is_none() && pact.worker.is_none() {
            (pact.worker, run.state) = (Some(place), RunState::Computing);
        }
        let answer = pact.answer?;
        Some(answer_of(run, answer, cx))
    }

    /// What the host reports of a run that has ended; `None` if it withholds it.
    pub(super) fn outcome(
        &mut self,
        run: &mut Run,
        chance: &mut Chance,
        cx: &mut Context<'_>,
    ) -> Option<Outcome> {
        let outcome = match run.replays_until {
            Some(step) => replay_outcome(run, step, cx),
            None => self.answer(run, chance, cx).map(|variant| answer_of(run, variant, cx)),
        };
        if outcome.is_none() {
            run.state = RunState::Withheld;
        }
        outcome
    }

    fn answer(&mut self, run: &Run, chance: &mut Chance, cx: &mut Context<'_>) -> Option<Variant> {
        let (attack, place, unit) = (cx.population.attack, cx.place, run.replica.unit);
        cx.known.insert(unit);
        let honest = self.honest_answer(run, chance, cx);
        let Some(pact) = cx.ring().map(|ring| *ring.pact(unit)) else { return Some(honest) };
        if attack.withholds {
            return None;
        }
        let is_ours_alone =
            run.replica.number < u16::from(pact.holding) + u16::from(pact.is_dropped);
        let agreed = pact.said.filter(|_| is_ours_alone || attack.loyal == Loyal::Always);
        let lies = agreed.is_none() && self.lies(run.replica, cx);
        self.gambled += u32::from(lies && pact.holding < cx.workload.plan(unit.job).quorum);
        let ring = cx.ring()?;
        if lies {
            ring.lied(unit, place);
        }
        let variant = agreed.unwrap_or(if lies { ring.lie } else { honest });
        ring.pact(unit).said = Some(variant);
        if attack.effort == Effort::Copied {
            ring.pact(unit).answer = Some(variant);
        }
        Some(variant)
    }

    /// The truth, unless the machine, its engine or another host's checkpoint is faulty.
    fn honest_answer(&self, run: &Run, chance: &mut Chance, cx: &Context<'_>) -> Variant {
        if run.from != Variant::TRUTH || cx.is_calm {
            return run.from;
        }
        if let Some(lie) = engine_lie(run.replica.unit, cx) {
            return lie;
        }
        if chance.happens(cx.population.faults.wrong.get()) {
            return Variant::lie(OWN_LIES + cx.place * 64 + (self.accepted % 64) as u32);
        }
        Variant::TRUTH
    }

    /// The answer that a checkpoint of the run leads to.
    pub(super) fn checkpoint_variant(&self, run: &Run, cx: &mut Context<'_>) -> Variant {
        let poisons = cx.population.attack.poisons && self.lies(run.replica, cx);
        cx.ring().filter(|_| poisons).map_or(run.from, |ring| ring.lie)
    }

    /// Whether the host's strategy is to lie about a replica.
    fn lies(&self, replica: ReplicaId, cx: &mut Context<'_>) -> bool {
        let (strategy, place, unit) = (cx.population.attack.lies, cx.place, replica.unit);
        let quorum = cx.workload.plan(unit.job).quorum;
        let Some(ring) = cx.ring() else { return false };
        let (pact, is_chosen) = (*ring.pact(unit), is_unnumbered(replica));
        let is_first = replica.number == u16::from(pact.is_dropped) || is_chosen;
        let owns_quorum = pact.holding >= quorum;
        let draw = hashed_fraction(&[5, unit.job.0, unit.index.into()]);
        match strategy {
            Lies::Never => false,
            Lies::Always => true,
            Lies::Rate(share) => draw < share.get(),
            Lies::First(share) => is_first && draw < share.get(),
            Lies::Chosen => is_chosen,
            Lies::ChosenRate(share) => is_chosen && draw < share.get(),
            Lies::OwningQuorum => owns_quorum,
            Lies::After(count) => self.accepted >= count.into(),
            Lies::Spell { after, lies } => {
                is_first && self.accepted >= after.into() && self.gambled < lies
            }
            Lies::AtRisk(lies) => is_first && ring.at_risk(place) < lies,
            Lies::Adaptive(spare) => owns_quorum || self.gambled < spare,
        }
    }

    /// A host that requests leases by its own rule passes on only changes of its slots.
    pub(super) fn intercept_message(
        &mut self,
        message: Outbound,
        cx: &Context<'_>,
    ) -> Option<Outbound> {
        let Outbound::Want(want) = &message else { return Some(message) };
        if !requests_by_own_rule(cx.population) {
            return Some(message);
        }
        let is_news = self.requested.is_none_or(|own| own.slots != want.slots);
        is_news.then(|| Outbound::Want(*self.requested.insert(Want { leases: 0, ..*want })))
    }

    /// Sends late answers and requests. `parked` runs hold a lease and take no slot.
    pub(super) fn send_own_messages(
        &mut self,
        protocol: &Protocol<Virtual>,
        parked: usize,
        cx: &mut Context<'_>,
    ) {
        let (place, population) = (cx.place, cx.population);
        // Under the leases that it let expire, it repeats what the ring has answered since.
        for (id, variant) in cx.ring().map(|ring| ring.late_answers(place)).unwrap_or_default() {
            let outcome = cx.workload.outcome(id.unit, variant, cx.workload.cost(id.unit), 1.0);
            let reports = vec![Report::new(id, outcome)];
            cx.out.push(Uplink::Message(Outbound::Reports { batch: 0, reports }));
        }
        let Some(want) = &mut self.requested else { return };
        let (leases, outlook) = (protocol.leases(), cx.habits.outlook(place));
        let (all, held) = (leases.open() + leases.ended(), leases.open().saturating_sub(parked));
        let up_to = |max: usize| u16::try_from(max.saturating_sub(all)).unwrap_or(u16::MAX);
        let wanted = match (population.stores, population.attack.hoards) {
            (Some(stores), _) => {
                let each = scaled(cx.workload.newest(cx.now).cost_mean(), 1.0 / population.speed);
                stores.wanted(population.slots, held, each).min(up_to(HELD_MAX))
            }
            (None, Some(hoards)) => up_to(hoards.into()),
            (None, None) => {
                let (slots, run_time) = (population.slots.into(), protocol.run_time());
                fetch::wanted(&Situation { slots, held, run_time, round_trip: Span::ZERO, outlook })
            }
        };
        let burst = population.attack.bursts_every.map(|every| every.span().0.max(1));
        let is_time = burst.is_none_or(|every| cx.now.0.is_multiple_of(every));
        if wanted > 0 && u32::from(wanted) != want.leases && is_time {
            (want.leases, want.outlook) = (wanted.into(), outlook);
            cx.out.push(Uplink::Message(Outbound::Want(*want)));
        }
    }

    /// When all hosts of the population request leases at once, if they do.
    pub(super) fn next_burst(cx: &Context<'_>) -> Option<Timestamp> {
        let every = cx.population.attack.bursts_every?.span().0.max(1);
        Some(Timestamp((cx.now.0 / every + 1).saturating_mul(every)))
    }
}

/// Whether the host follows another rule, or holds leases that its state machine miscounts.
fn requests_by_own_rule(population: &Population) -> bool {
    let attack = &population.attack;
    let parks = attack.withholds || attack.effort == Effort::Copied || attack.asked == Asked::Hides;
    let has_rule = population.stores.is_some() || attack.hoards.is_some();
    parks || has_rule || attack.bursts_every.is_some() || attack.drops == Drops::Expire
}

fn answer_of(run: &Run, variant: Variant, cx: &Context<'_>) -> Outcome {
    cx.workload.outcome(run.replica.unit, variant, run.cost, cx.population.attack.inflates)
}

/// What the host reports of a replay. If its ring lied about the unit, it defends the lie.
fn replay_outcome(run: &Run, step: u64, cx: &mut Context<'_>) -> Option<Outcome> {
    let (unit, asked) = (run.replica.unit, cx.population.attack.asked);
    let lie = cx.ring().and_then(|ring| ring.pact(unit).said).filter(|it| *it != Variant::TRUTH);
    let variant = match (lie, asked) {
        (None, _) => engine_lie(unit, cx).unwrap_or(Variant::TRUTH),
        (Some(lie), Asked::Repeats) => lie,
        (Some(_), Asked::Hides) => return None,
        (Some(lie), Asked::Contradicts) => return Some(answer_of(run, lie.other(), cx)),
    };
    Some(if step < STEPS { replayed(unit, step, variant) } else { answer_of(run, variant, cx) })
}

/// The wrong answer of an engine that is broken on this instruction set and unit.
fn engine_lie(unit: UnitId, cx: &Context<'_>) -> Option<Variant> {
    let isa = cx.population.isa.bytes().map(u32::from).sum::<u32>() % 256;
    let of = [4, isa.into(), unit.job.0, unit.index.into()];
    let is_broken = hashed_fraction(&of) < cx.population.faults.engine.get();
    is_broken.then(|| Variant::lie(ENGINE_LIES + isa))
}
