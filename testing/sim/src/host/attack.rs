//! Wraps the worker's state machine to model attackers and wrong results: it falsifies results,
//! drops leases and sends extra messages. It changes nothing for an honest, fault-free host.
//!
//! A *ring* is a group of colluding hosts, and a `Variant` identifies the true result or a lie.

use manyhands_core::api::command::Outcome;
use manyhands_core::base::id::{ReplicaId, UnitId};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::worker::fetch::{self, HELD_MAX, Situation};
use manyhands_core::worker::protocol::{Event, Inbound, Outbound, Protocol, Report, Want};
use manyhands_core::worker::self_assign::{is_unnumbered, unnumbered};

use super::context::Context;
use super::disk::SimIo;
use super::slots::{MIN_RUN_TIME, Run, RunEnd, RunState};
use crate::internal::BurstOfLies;
use crate::message::Uplink;
use crate::random::{SimRng, hashed_fraction, scaled};
use crate::scenario::{DisputeResponse, Drops, Effort, Lies, Loyal, Population};
use crate::workload::{STEPS, Variant, replay_state};

/// The first variant number for the random faults of individual hosts.
const FIRST_FAULT_VARIANT: u32 = 1 << 30;

/// The first variant number for bugs in the WebAssembly engine, one per instruction set.
const FIRST_ENGINE_VARIANT: u32 = FIRST_FAULT_VARIANT - (1 << 8);

#[derive(Debug, Default)]
pub(super) struct Attacker {
    /// The number of reports that the coordinator has accepted from this identity.
    pub(super) accepted: u64,
    /// The number of lies on units for which the ring did not hold a quorum of replicas.
    risky_lies: u32,
    /// The attacker's open lease request, if it replaces the state machine's.
    request: Option<Want>,
}

impl Attacker {
    pub(super) fn intercept_event(
        &mut self,
        event: &mut Event<SimIo>,
        protocol: &Protocol<SimIo>,
        cx: &mut Context<'_>,
    ) {
        match event {
            Event::Connected(_) => self.request = None,
            Event::Received(Inbound::Leases { leases, .. }) => {
                if let Some(want) = &mut self.request {
                    let granted = u32::try_from(leases.len()).unwrap_or(u32::MAX);
                    want.leases = want.leases.saturating_sub(granted);
                }
                leases.retain(|grant| {
                    let replica = grant.lease.replica;
                    let is_held = protocol.leases().get(replica).is_some();
                    is_held || grant.lease.replay.is_some() || self.accept_lease(replica, cx)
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

    /// Notifies the ring that the host will not report results for these replicas.
    pub(super) fn on_lost(
        replicas: impl Iterator<Item = ReplicaId>,
        protocol: &Protocol<SimIo>,
        cx: &mut Context<'_>,
    ) {
        let host = cx.host_index();
        let Some(ring) = cx.ring() else { return };
        for lease in replicas.filter_map(|replica| protocol.leases().get(replica)) {
            if lease.grant.lease.replay.is_none() {
                ring.on_lease_lost(lease.grant.lease.replica.unit, host);
            }
        }
    }

    /// Notifies the ring of a new lease. Returns `false` if the host lets it expire on purpose.
    fn accept_lease(&self, replica: ReplicaId, cx: &mut Context<'_>) -> bool {
        let drops = cx.population.attack.drops;
        let host = cx.host_index();
        let unit = replica.unit;
        let Some(ring) = cx.ring() else { return true };
        ring.on_lease(unit);
        let expires = drops == Drops::Expire && replica.number == 0 && self.should_lie(replica, cx);
        if let Some(ring) = cx.ring()
            && (expires || (drops == Drops::HandBack && replica.number == 0))
        {
            ring.on_lease_lost(unit, host);
            ring.record(unit).is_dropped = true;
            if expires {
                ring.let_expire(replica, host);
            }
        }
        !expires
    }

    /// Shortens a new run, or parks it until an accomplice has the result.
    pub(super) fn intercept_run(run: &mut Run, cx: &mut Context<'_>) {
        let attack = cx.population.attack;
        let host = cx.host_index();
        let unit = run.replica.unit;
        let Some(ring) = cx.ring().filter(|_| run.replays_until.is_none()) else { return };
        if is_unnumbered(run.replica) {
            ring.on_lease(unit);
        }
        if attack.drops == Drops::HandBack && run.replica.number == 0 {
            (run.end, run.cost) = (RunEnd::Aborted, MIN_RUN_TIME);
        } else if attack.effort == Effort::None {
            run.cost = MIN_RUN_TIME;
        } else if attack.effort == Effort::Copied
            && *ring.record(unit).worker.get_or_insert(host) != host
        {
            run.state = RunState::Copying;
        }
    }

    /// Returns the accomplice's result for a parked run, once available. If no accomplice is
    /// computing the unit any more, the run starts computing it.
    pub(super) fn copy_result(run: &mut Run, cx: &mut Context<'_>) -> Option<Outcome> {
        let host = cx.host_index();
        let record = cx.ring().filter(|_| run.state == RunState::Copying)?.record(run.replica.unit);
        if record.answer.is_none() && record.worker.is_none() {
            (record.worker, run.state) = (Some(host), RunState::Computing);
        }
        Some(to_outcome(run, record.answer?, cx))
    }

    /// The outcome to report for a finished run, or `None` if the host withholds it.
    pub(super) fn outcome(
        &mut self,
        run: &mut Run,
        rng: &mut SimRng,
        cx: &mut Context<'_>,
    ) -> Option<Outcome> {
        let outcome = match run.replays_until {
            Some(step) => replay_outcome(run, step, cx),
            None => self.choose_result(run, rng, cx).map(|variant| to_outcome(run, variant, cx)),
        };
        if outcome.is_none() {
            run.state = RunState::Withheld; // never reported
        }
        outcome
    }

    fn choose_result(
        &mut self,
        run: &Run,
        rng: &mut SimRng,
        cx: &mut Context<'_>,
    ) -> Option<Variant> {
        let attack = cx.population.attack;
        let host = cx.host_index();
        let unit = run.replica.unit;
        // Peers learn that this unit has a result.
        cx.known.insert(unit);
        let honest = self.honest_result(run, rng, cx);
        let Some(record) = cx.ring().map(|ring| *ring.record(unit)) else { return Some(honest) };
        if attack.withholds {
            return None;
        }
        let has_no_outsider =
            run.replica.number < u16::from(record.holding) + u16::from(record.is_dropped);
        // Repeat the result that the ring has agreed on, if the strategy allows it.
        let agreed =
            record.agreed_result().filter(|_| has_no_outsider || attack.loyal == Loyal::Always);
        let is_lying = agreed.is_none() && self.should_lie(run.replica, cx);
        self.risky_lies +=
            u32::from(is_lying && record.holding < cx.workload.plan(unit.job).quorum);
        let ring = cx.ring()?;
        if is_lying {
            ring.on_first_lie(unit, host);
        }
        let variant = agreed.unwrap_or(if is_lying { ring.lie } else { honest });
        ring.record(unit).set_agreed_result(Some(variant));
        if attack.effort == Effort::Copied {
            ring.record(unit).answer = Some(variant);
        }
        Some(variant)
    }

    /// The true result, unless the machine, its engine or the resumed checkpoint is faulty.
    fn honest_result(&self, run: &Run, rng: &mut SimRng, cx: &Context<'_>) -> Variant {
        if run.start_variant != Variant::TRUTH || !cx.faults_enabled() {
            return run.start_variant;
        }
        if let Some(lie) = engine_bug(run.replica.unit, cx) {
            return lie;
        }
        if rng.happens(cx.population.faults.wrong.get()) {
            let offset = cx.host_index() * 64 + (self.accepted % 64) as u32;
            return Variant::lie(FIRST_FAULT_VARIANT + offset);
        }
        Variant::TRUTH
    }

    /// The result that resuming from this run's checkpoint will produce.
    pub(super) fn checkpoint_variant(&self, run: &Run, cx: &mut Context<'_>) -> Variant {
        let poisons = cx.population.attack.poisons && self.should_lie(run.replica, cx);
        cx.ring().filter(|_| poisons).map_or(run.start_variant, |ring| ring.lie)
    }

    /// Whether the host's strategy is to lie about a replica.
    fn should_lie(&self, replica: ReplicaId, cx: &mut Context<'_>) -> bool {
        let strategy = cx.population.attack.lies;
        let host = cx.host_index();
        let unit = replica.unit;
        let quorum = cx.workload.plan(unit.job).quorum;
        let Some(ring) = cx.ring() else { return false };
        let record = *ring.record(unit);
        let is_self_assigned = is_unnumbered(replica);
        let is_first = replica.number == u16::from(record.is_dropped) || is_self_assigned;
        let owns_quorum = record.holding >= quorum;
        let draw = hashed_fraction(&[5, unit.job.0, unit.index.into()]);
        match strategy {
            Lies::Never => false,
            Lies::Always => true,
            Lies::Rate(share) => draw < share.get(),
            Lies::First(share) => is_first && draw < share.get(),
            Lies::Chosen => is_self_assigned, // only on self-assigned units
            Lies::ChosenRate(share) => is_self_assigned && draw < share.get(),
            Lies::OwningQuorum => owns_quorum,
            Lies::After(count) => self.accepted >= count.into(),
            BurstOfLies { after, lies: count } => {
                is_first && self.accepted >= after.into() && self.risky_lies < count
            }
            Lies::AtRisk(max) => is_first && ring.at_risk(host) < max,
            Lies::Adaptive(allowance) => owns_quorum || self.risky_lies < allowance,
        }
    }

    /// Filters the state machine's messages. If the host has a custom request policy, the state
    /// machine's lease requests are used only to announce a changed slot count.
    pub(super) fn intercept_message(
        &mut self,
        message: Outbound,
        cx: &Context<'_>,
    ) -> Option<Outbound> {
        let Outbound::Want(want) = &message else { return Some(message) };
        if !has_custom_requests(cx.population) {
            return Some(message);
        }
        let has_changed = self.request.is_none_or(|request| request.slots != want.slots);
        has_changed.then(|| Outbound::Want(*self.request.insert(Want { leases: 0, ..*want })))
    }

    /// Sends late results and custom lease requests. `parked` counts the runs that hold a lease but
    /// use no slot.
    pub(super) fn send_extra_messages(
        &mut self,
        protocol: &Protocol<SimIo>,
        parked: usize,
        cx: &mut Context<'_>,
    ) {
        let host = cx.host_index();
        let population = cx.population;
        // Repeat the ring's results under the leases that this host let expire.
        for (id, variant) in cx.ring().map(|ring| ring.take_late_results(host)).unwrap_or_default()
        {
            let outcome = cx.workload.outcome(id.unit, variant, cx.workload.cost(id.unit), 1.0);
            let reports = vec![Report::new(id, outcome)];
            cx.out.push(Uplink::Message(Outbound::Reports { batch: 0, reports }));
        }
        let Some(want) = &mut self.request else { return };
        let leases = protocol.leases();
        let forecast = cx.habits.forecast(host);
        let total = leases.open() + leases.ended();
        let held = leases.open().saturating_sub(parked);
        let shortfall = |max: usize| u16::try_from(max.saturating_sub(total)).unwrap_or(u16::MAX);
        let count = match (population.work_buffer(), population.attack.leases_hoarded()) {
            (Some(buffer), _) => {
                let unit_time =
                    scaled(cx.workload.newest_job(cx.now).cost_mean(), 1.0 / population.speed);
                buffer.request_size(population.slots, held, unit_time).min(shortfall(HELD_MAX))
            }
            (None, Some(target)) => shortfall(target.into()),
            (None, None) => {
                let slots = population.slots.into();
                let run_time = protocol.run_time();
                let round_trip = Span::ZERO;
                fetch::wanted(&Situation { slots, held, run_time, round_trip, outlook: forecast })
            }
        };
        let burst = population.attack.bursts_every.map(|interval| interval.span().0.max(1));
        let may_request = burst.is_none_or(|interval| cx.now.0.is_multiple_of(interval));
        if count > 0 && u32::from(count) != want.leases && may_request {
            want.leases = count.into();
            want.set_availability(forecast);
            cx.out.push(Uplink::Message(Outbound::Want(*want)));
        }
    }

    /// The next time at which all hosts of the population request leases together, if they do.
    pub(super) fn next_burst(cx: &Context<'_>) -> Option<Timestamp> {
        let interval = cx.population.attack.bursts_every?.span().0.max(1);
        Some(Timestamp((cx.now.0 / interval + 1).saturating_mul(interval)))
    }
}

/// Whether the host has its own request policy, or holds leases that the state machine miscounts.
fn has_custom_requests(population: &Population) -> bool {
    let attack = &population.attack;
    let hides = attack.asked == DisputeResponse::Hides; // ignores dispute questions
    let parks_runs = attack.withholds || attack.effort == Effort::Copied || hides;
    let has_policy = population.work_buffer().is_some() || attack.leases_hoarded().is_some();
    parks_runs || has_policy || attack.bursts_every.is_some() || attack.drops == Drops::Expire
}

fn to_outcome(run: &Run, variant: Variant, cx: &Context<'_>) -> Outcome {
    cx.workload.outcome(run.replica.unit, variant, run.cost, cx.population.attack.inflates)
}

/// The outcome of a replay in a dispute. If the ring lied about the unit, the host's dispute
/// strategy applies.
fn replay_outcome(run: &Run, step: u64, cx: &mut Context<'_>) -> Option<Outcome> {
    let unit = run.replica.unit;
    let response = cx.population.attack.asked;
    let lie = cx
        .ring()
        .and_then(|ring| ring.record(unit).agreed_result())
        .filter(|lie| *lie != Variant::TRUTH);
    let variant = match (lie, response) {
        (None, _) => engine_bug(unit, cx).unwrap_or(Variant::TRUTH),
        (Some(lie), DisputeResponse::Repeats) => lie, // stands by the lie
        (Some(_), DisputeResponse::Hides) => return None,
        (Some(lie), DisputeResponse::Contradicts) => {
            return Some(to_outcome(run, lie.other(), cx));
        }
    };
    Some(if step < STEPS {
        replay_state(unit, step, variant)
    } else {
        to_outcome(run, variant, cx)
    })
}

/// The wrong result of a WebAssembly engine bug, if one affects this instruction set and unit.
fn engine_bug(unit: UnitId, cx: &Context<'_>) -> Option<Variant> {
    let isa = cx.population.isa.bytes().map(u32::from).sum::<u32>() % 256;
    let inputs = [4, isa.into(), unit.job.0, unit.index.into()];
    let is_broken = hashed_fraction(&inputs) < cx.population.faults.engine.get();
    is_broken.then(|| Variant::lie(FIRST_ENGINE_VARIANT + isa))
}
