//! A simulated worker process, which drives the real state machine in simulated time.

use manyhands_core::api::command::Outcome;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{ReplicaId, UnitId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::{CoreTable, ReuploadTask, RunDuration};
use manyhands_core::job::machine_limit::MachineLimit;
use manyhands_core::unit::replica::Usage;
use manyhands_core::worker::checkpoint::is_worth_uploading;
use manyhands_core::worker::protocol::{
    Action, Conditions, Config, Event, Failure, FailureKind, Hello, Inbound, Network, Protocol,
    Report, RunEvent, Task, TaskId, TaskOutput,
};
use manyhands_core::worker::self_assign::{AWAY_AFTER, is_unnumbered};
use rand_core::Rng as _;

use super::attack::Attacker;
use super::context::Context;
use super::disk::{Cache, SimIo, Spool};
use super::slots::{Run, RunEnd};
use crate::message::Uplink;
use crate::random::{SimRng, scaled};
use crate::workload::{CHECKPOINT_BYTES, checkpoint};

/// A real worker's default checkpoint interval. To reduce the number of events, a simulated run
/// writes a checkpoint only every five minutes, plus the last one before it is stopped.
const CHECKPOINT_INTERVAL: Span = Span::seconds(30);

/// The longest duration of a slow task.
const TASK_DELAY_MAX: Span = Span::minutes(10);

/// The process crashed between two actions.
#[derive(Debug)]
pub(super) struct Crash;

/// A worker's state machine with its simulated disk, slots and background tasks.
#[derive(Debug)]
pub(super) struct Process {
    protocol: Protocol<SimIo>,
    attacker: Attacker,
    spool: Spool,
    cache: Cache,
    runs: Vec<Run>,
    cores: CoreTable<ReplicaId>,
    slow_tasks: Vec<(Timestamp, TaskId, Task<SimIo>)>,
    key: Key,
    is_connected: bool,
    rng: SimRng,
}

impl Process {
    /// Creates a worker with an empty disk.
    pub(super) fn install(key: Key, mut rng: SimRng, cx: &Context<'_>) -> Self {
        let spool = Spool::default();
        let protocol = Protocol::new(&config(key, &mut rng, cx), spool.recover(), cx.now);
        let (attacker, cache, runs, cores, slow_tasks, is_connected) = Default::default();
        Self { protocol, attacker, spool, cache, runs, cores, slow_tasks, key, is_connected, rng }
    }

    /// Recovers from the spool after [`kill`](Self::kill).
    pub(super) fn restart(&mut self, cx: &Context<'_>) {
        let config = config(self.key, &mut self.rng, cx);
        self.protocol = Protocol::new(&config, self.spool.recover(), cx.now);
    }

    /// Discards all state that is not on disk.
    pub(super) fn kill(&mut self, cx: &mut Context<'_>) {
        for run in self.runs.drain(..).filter(Run::is_computing) {
            let lost = run.spent.minus(run.saved).0;
            cx.tally.spent_ms += run.saved.0;
            cx.tally.dropped_ms += lost;
            cx.tally.cut_off_ms += lost;
        }
        self.slow_tasks.clear();
        self.is_connected = false;
        self.spool.on_crash(&mut self.rng);
    }

    /// Abandons all runs and leases permanently.
    pub(super) fn uninstall(&mut self, cx: &mut Context<'_>) {
        cx.tally.dropped_ms += self.unfinished_run_time().0;
        self.runs.clear();
        let held = self.protocol.leases().iter().map(|(replica, _)| replica);
        Attacker::on_lost(held, &self.protocol, cx);
    }

    /// Writes the checkpoints that a real worker would have on disk by now.
    pub(super) fn before_power_cut(&mut self, cx: &mut Context<'_>) {
        self.handle(Event::Disconnected, cx);
        for index in 0..self.runs.len() {
            let spent = self.runs[index].spent.0;
            self.save_checkpoint(index, Span(spent - spent % CHECKPOINT_INTERVAL.0), cx);
        }
        // A crash does not matter here, since the process is about to be killed.
        let (Ok(()) | Err(Crash)) = self.drive(0, cx);
    }

    /// Checkpoints and stops all runs, and starts returning the leases.
    pub(super) fn drain(&mut self, cx: &mut Context<'_>) {
        self.handle(Event::Drain, cx);
        for index in 0..self.runs.len() {
            self.save_checkpoint(index, self.runs[index].spent, cx);
        }
        cx.tally.dropped_ms += self.unfinished_run_time().0;
        for run in self.runs.drain(..) {
            self.protocol.handle(Event::Run(run.replica, RunEvent::Stopped), cx.now);
        }
    }

    pub(super) fn is_drained(&self) -> bool {
        self.protocol.is_quiescent() && (self.protocol.is_delivered() || !self.is_connected)
    }

    pub(super) fn hello(&mut self) -> Hello {
        self.protocol.hello()
    }

    pub(super) fn lease_count(&self) -> usize {
        self.protocol.leases().iter().count()
    }

    pub(super) fn unfinished_run_time(&self) -> Span {
        Span(self.runs.iter().filter(|run| run.is_computing()).map(|run| run.spent.0).sum())
    }

    /// Passes a connection event through the attacker to the state machine.
    pub(super) fn handle(&mut self, mut event: Event<SimIo>, cx: &mut Context<'_>) {
        let mut rejected = 0;
        match &event {
            Event::Connected(_) => self.is_connected = true,
            Event::Disconnected => self.is_connected = false,
            Event::Received(Inbound::Acknowledged { refused, .. }) => rejected = refused.len(),
            Event::Received(Inbound::Claimed { leases, taken }) => {
                *cx.tally.self_assigned_mut() += (leases.len() + taken.len()) as u64;
                *cx.tally.claims_refused_mut() += taken.len() as u64;
                let cost =
                    |unit: &UnitId| scaled(cx.workload.cost(*unit), 1.0 / cx.population.speed);
                let wasted =
                    taken.iter().map(|unit| cost(unit).0).sum::<u64>().min(cx.tally.spent_ms);
                cx.tally.spent_ms -= wasted;
                cx.tally.dropped_ms += wasted;
            }
            _ => {}
        }
        self.attacker.intercept_event(&mut event, &self.protocol, cx);
        let before = self.protocol.acknowledged();
        self.protocol.handle(event, cx.now);
        let acknowledged = self.protocol.acknowledged() - before;
        self.attacker.accepted += acknowledged.saturating_sub(rejected as u64);
    }

    /// Advances the runs by `elapsed`, and ends the completed ones.
    pub(super) fn compute(&mut self, elapsed: Span, cx: &mut Context<'_>) {
        for run in self.runs.iter_mut().filter(|run| self.cores.is_running(&run.replica)) {
            run.spent = run.spent.plus(elapsed).min(run.cost);
        }
        for index in 0..self.runs.len() {
            let run = self.runs[index];
            let ppm = u32::try_from(run.step_after(run.spent) * 1_000).unwrap_or(u32::MAX);
            let progress = RunEvent::Progress(ppm, run.spent);
            self.protocol.handle(Event::Run(run.replica, progress), cx.now);
            let is_due = is_worth_uploading(CHECKPOINT_BYTES, run.spent.minus(run.saved), false);
            if is_due && run.spent < run.cost {
                self.save_checkpoint(index, run.spent, cx);
            }
        }
        let mut runs = std::mem::take(&mut self.runs);
        runs.retain_mut(|run| {
            let Some(end) = self.poll_run_end(run, cx) else { return true };
            self.protocol.handle(Event::Run(run.replica, end), cx.now);
            false
        });
        self.runs = runs;
    }

    /// Performs the state machine's actions until it has none. `slots` is the number of usable
    /// slots.
    pub(super) fn drive(&mut self, slots: u16, cx: &mut Context<'_>) -> Result<(), Crash> {
        let conditions = Conditions {
            slots: Some(slots.into()),
            offline_slots: if self.attacker.accepted > 0 { slots.into() } else { 0 },
            requests_leases: slots > 0,
            returns_queue: slots == 0,
            network: Network::Allowed,
            outlook: cx.habits.forecast(cx.host_index()),
        };
        self.protocol.set_conditions(conditions);
        let due: Vec<_> = self.slow_tasks.extract_if(.., |(at, ..)| *at <= cx.now).collect();
        for (_, id, task) in due {
            let is_connected = self.is_connected && (!cx.faults_enabled() || self.rng.happens(0.5));
            self.finish_task(id, task, is_connected, cx);
        }
        loop {
            self.protocol.choose_units(cx, cx.now);
            while let Some(action) = self.protocol.poll_action(cx.now) {
                self.maybe_crash(cx)?;
                self.perform(action, cx);
            }
            let has_started = self.fill_slots(slots, cx);
            while let Some(message) = self.protocol.poll_message(cx.now) {
                self.maybe_crash(cx)?;
                cx.out.extend(self.attacker.intercept_message(message, cx).map(Uplink::Message));
            }
            match self.spool.sync(&mut self.rng, cx) {
                Some(event) => self.protocol.handle(event, cx.now),
                None if has_started => {}
                None => break,
            }
        }
        if self.is_connected && slots > 0 {
            let parked = self.runs.iter().filter(|run| !run.is_computing()).count();
            self.attacker.send_extra_messages(&self.protocol, parked, cx);
        }
        Ok(())
    }

    /// The next time at which a run ends, a task finishes or a timeout fires.
    pub(super) fn due_at(&self, slots: u16, cx: &Context<'_>) -> Option<Timestamp> {
        let running = self.runs.iter().filter(|it| slots > 0 && self.cores.is_running(&it.replica));
        let ends = running.map(|run| cx.now.plus(run.cost.minus(run.spent)));
        let timeouts = [self.protocol.next_timeout(cx.now), self.spool.retry_at()];
        let others = [Attacker::next_burst(cx), self.cores.changes_at(cx.now)];
        let timeouts = timeouts.into_iter().chain(others).flatten();
        ends.chain(self.slow_tasks.iter().map(|(at, ..)| *at)).chain(timeouts).min()
    }

    fn maybe_crash(&mut self, cx: &Context<'_>) -> Result<(), Crash> {
        let crashes = cx.faults_enabled() && self.rng.happens(cx.population.faults.crash.get());
        if crashes { Err(Crash) } else { Ok(()) }
    }

    fn perform(&mut self, action: Action<SimIo>, cx: &mut Context<'_>) {
        match action {
            Action::Persist(change) => self.spool.append(change),
            Action::Spawn(id, task) => {
                if cx.faults_enabled() && self.rng.happens(cx.population.faults.slow_task.get()) {
                    let at = cx.now.plus(self.rng.up_to(TASK_DELAY_MAX));
                    self.slow_tasks.push((at, id, task));
                } else {
                    self.finish_task(id, task, self.is_connected, cx);
                }
            }
            Action::Cancel(id) => self.slow_tasks.retain(|(_, slow, _)| *slow != id),
            Action::Kill(replica) => {
                let killed = self.runs.extract_if(.., |run| run.replica == replica);
                cx.tally.dropped_ms +=
                    killed.filter(Run::is_computing).map(|run| run.spent.0).sum::<u64>();
            }
            _ => {}
        }
    }

    fn finish_task(&mut self, id: TaskId, task: Task<SimIo>, is_connected: bool, cx: &Context<'_>) {
        let offline = || Failure::new(FailureKind::Transient, &"the coordinator is offline");
        let result = match task {
            Task::LoadJob(job) => self.cache.load(&job, is_connected, cx).map(TaskOutput::Job),
            Task::FetchInputs(fetch) => {
                let local =
                    fetch.retained.or_else(|| self.protocol.checkpoints().newest(fetch.replica));
                let inputs = fetch.retained.or(fetch.resume);
                let output = TaskOutput::Inputs { inputs, resumes: inputs.is_some() };
                (inputs == local || is_connected).then_some(output).ok_or_else(offline)
            }
            Task::StoreCheckpoint(_, checkpoint) => Ok(TaskOutput::Checkpoint(checkpoint, ())),
            Task::StoreOutputs(replica, _, outcome) => {
                let salt =
                    || Digest::of(&[&self.key.0[..], &replica.unit.index.to_le_bytes()].concat());
                let salt = is_unnumbered(replica).then(|| Box::new(salt().0));
                let report = Report { salt, ..Report::new(replica, outcome) };
                let blobs = vec![(); report.blobs().len()];
                Ok(TaskOutput::Report(report, blobs))
            }
            Task::UploadCheckpoint(..) | Task::UploadOutputs(..) | ReuploadTask(_) => {
                is_connected.then_some(TaskOutput::Uploaded).ok_or_else(offline)
            }
        };
        self.protocol.handle(Event::Finished(id, result), cx.now);
    }

    /// Starts runs in the free slots. Returns whether any run started.
    fn fill_slots(&mut self, slots: u16, cx: &mut Context<'_>) -> bool {
        let before = self.runs.len();
        let (allowed, now) = (slots.into(), cx.now);
        let is_computing = |replica: &ReplicaId| {
            self.runs.iter().any(|run| run.replica == *replica && run.is_computing())
        };
        self.cores.retain(is_computing);
        self.cores.update(cx.population.slots.into(), now);
        while let Some(next) =
            self.protocol.start_admitted(|cores| self.cores.admits(cores, allowed, now))
        {
            let mut run = Run::start(&next.grant.lease, next.inputs, &mut self.rng, cx);
            Attacker::intercept_run(&mut run, cx);
            self.protocol.handle(Event::Run(run.replica, RunEvent::Started), cx.now);
            if run.is_computing() {
                let cores = cx.workload.plan(run.replica.unit.job).kind().cores();
                self.cores.start(run.replica, cores.into(), allowed, now);
            }
            self.runs.push(run);
        }
        self.runs.len() > before
    }

    /// Writes a checkpoint of a run at the point where it had computed for `spent`.
    fn save_checkpoint(&mut self, index: usize, spent: Span, cx: &mut Context<'_>) {
        let run = &mut self.runs[index];
        if run.can_checkpoint(cx.workload) && spent > run.saved {
            run.saved = spent;
            let variant = self.attacker.checkpoint_variant(run, cx);
            let saved = checkpoint(run.replica.unit, run.step_after(spent), variant);
            self.protocol.handle(Event::Run(run.replica, RunEvent::Checkpointed(saved)), cx.now);
        }
    }

    /// Returns the event that ends a run, if the run is over.
    fn poll_run_end(&mut self, run: &mut Run, cx: &mut Context<'_>) -> Option<RunEvent<SimIo>> {
        if !run.is_computing() || run.spent < run.cost {
            return Attacker::copy_result(run, cx).map(RunEvent::Finished);
        }
        self.protocol.handle(Event::Run(run.replica, RunDuration(run.spent)), cx.now);
        let tally = &mut *cx.tally;
        let is_useful = run.end == RunEnd::Completed;
        *(if is_useful { &mut tally.spent_ms } else { &mut tally.dropped_ms }) += run.spent.0;
        tally.replayed_ms += run.replays_until.map_or(0, |_| run.spent.0);
        Some(RunEvent::Finished(match run.end {
            RunEnd::HostError => {
                return Some(RunEvent::Failed(Failure::new(FailureKind::Host, &"out of memory")));
            }
            RunEnd::Aborted => Outcome::Aborted,
            RunEnd::CpuLimit => Outcome::AppError {
                error: MachineLimit::CpuTime.digest(),
                message: MachineLimit::CpuTime.to_string(),
                usage: Usage::default(),
            },
            RunEnd::Completed => self.attacker.outcome(run, &mut self.rng, cx)?,
        }))
    }
}

fn config(key: Key, rng: &mut SimRng, cx: &Context<'_>) -> Config {
    Config {
        key,
        slots: cx.population.slots.into(),
        checkpoint_upload_bytes_max: CHECKPOINT_BYTES,
        choose_after: cx.population.chooses.then_some(AWAY_AFTER),
        seed: rng.next_u64(),
    }
}
