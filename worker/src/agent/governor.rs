//! Drives the governor: feeds it sensor readings and the time, and saves its statistics.

use std::sync::Arc;
use std::time::Duration;

use manyhands_core::base::time::Span;
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::internal::CpuLimit;
use manyhands_core::worker::availability::Availability;
use manyhands_core::worker::governor::reason::Reason;
use manyhands_core::worker::governor::{
    ControlCommand, Decision, GAP_MAX, Governor, Moment, Spent, WorkerState,
};
use manyhands_net::internal::{TrafficLimit, TrafficMeter};
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at};

use super::throttle::DutyCycle;
use crate::cache::Cache;
use crate::clock;
use crate::config::Config;
use crate::peers::Peers;
use crate::probe::{Probe, ProbeConfig, usage};
use crate::state_files::StateFiles;

/// Interval between decisions. User input triggers a decision immediately.
const TICK: Duration = Duration::from_secs(1);

/// Delay of the first decision if no limit or rule depends on sensor readings.
const FAST_FIRST_TICK: Duration = Duration::from_millis(200);

const STATS_SAVE_INTERVAL: Duration = Duration::from_secs(300);

/// Limits how much of the daily budgets' usage a crash can lose.
const USAGE_SAVE_INTERVAL: Duration = Duration::from_secs(10);
const UNSAVED_BYTES_MAX: u64 = 128 << 10;

/// Load from other programs may be brief, so queued leases are returned only after this long.
const LONG_PAUSE: Duration = Duration::from_secs(10);

/// The governor, its sensors and its latest decision.
#[derive(Debug)]
pub(super) struct GovernorDriver {
    pub(super) core: Governor,
    pub(super) probe: Probe,
    pub(super) decision: Decision,
    traffic: Arc<TrafficMeter>,
    cpu: CpuLimit,
    machine_cores: u32,
    tick: Interval,
    /// Tracks how often and for how long this machine is free to compute.
    availability: Availability,
    /// The uptime at which `availability` was last updated.
    tracked_until: Span,
    pub(super) forecast: AvailabilityForecast,
    /// When the current pause started.
    paused_since: Option<Instant>,
    state_files: StateFiles,
    save_stats_at: Instant,
    /// The daily budgets' usage as last saved.
    saved_usage: Option<Spent>,
    save_usage_at: Instant,
}

impl GovernorDriver {
    /// Resumes from the state that the previous process saved.
    pub(super) fn new(
        config: &Config,
        state_files: StateFiles,
        traffic: Arc<TrafficMeter>,
    ) -> Self {
        let limits = config.owner.limits;
        let rules = &config.owner.rules;
        let mut core =
            Governor::new(config.machine(), limits, rules.clone(), state_files.read_tally());
        core.set_command(state_files.read_command(), clock::uptime());
        core.set_core_power(config.core_power);
        core.set_dedicated(config.always);
        let saved_usage = state_files.read_usage();
        if let Some(usage) = saved_usage {
            core.recall(usage); // restores today's budget usage
        }
        let probe = start_probe(config, &core);
        // Nothing runs before the first decision, which the first activity reading also triggers.
        let yields = limits.yields || limits.in_use != limits.idle || !rules.is_empty();
        let first_tick = if yields { TICK } else { FAST_FIRST_TICK };
        let mut tick = interval_at(Instant::now() + first_tick, TICK);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let availability = state_files.read_availability();
        let this = Self {
            core,
            probe,
            traffic,
            cpu: CpuLimit::default(),
            machine_cores: config.machine().cores,
            decision: Decision::NOTHING,
            tick,
            forecast: availability.forecast(),
            availability,
            tracked_until: clock::uptime(),
            paused_since: None,
            state_files,
            save_stats_at: Instant::now() + STATS_SAVE_INTERVAL,
            saved_usage,
            save_usage_at: Instant::now(),
        };
        this.limit_traffic();
        this
    }

    /// Waits until the next decision is due.
    pub(super) async fn due(&mut self) {
        tokio::select! {
            _ = self.tick.tick() => {}
            () = self.probe.changed() => {}
        }
    }

    /// Records a project's exchange with peers and its disk writes since the last call.
    pub(super) fn record_io(&mut self, cache: &Cache, peers: &Peers) {
        cache.collect_swarm_bytes();
        self.core.exchanged(peers.take_traffic());
        self.core.wrote(cache.take_written_bytes());
    }

    /// Decides what may run now. Returns whether the statistics are due to be saved.
    pub(super) fn decide(&mut self, activity: &WorkerState) -> bool {
        let readings = self.probe.readings();
        let now = Moment { uptime: clock::uptime(), local: clock::local() };
        self.track_availability(now.uptime);
        self.core.moved(self.traffic.take());
        self.traffic.take_postponed().into_iter().for_each(|it| self.core.postpone_upload(it));
        self.decision = self.core.tick(now, &readings, activity);
        self.limit_traffic();
        self.cpu.update(&self.decision, now.uptime, usage::own_cpu_time);
        let is_paused = self.decision.slots == 0;
        self.paused_since = is_paused.then(|| self.paused_since.unwrap_or_else(Instant::now));
        let moved = |usage: Option<Spent>| usage.map_or(0, |it| it.moved_bytes);
        let unsaved_bytes = moved(self.core.spent()).abs_diff(moved(self.saved_usage));
        let is_much = unsaved_bytes > UNSAVED_BYTES_MAX && self.core.network_left().is_some();
        if is_much || Instant::now() >= self.save_usage_at {
            self.save_usage();
        }
        let is_due = Instant::now() >= self.save_stats_at;
        if is_due {
            self.save_stats_at = Instant::now() + STATS_SAVE_INTERVAL;
        }
        is_due
    }

    /// The share of the time for which each of this many threads may run.
    pub(super) fn duty_cycle(&self, threads: u32) -> DutyCycle {
        DutyCycle::percent(self.cpu.duty_cycle(&self.decision, threads, self.machine_cores))
    }

    fn limit_traffic(&self) {
        let limit = |(left_bytes, period_bytes)| TrafficLimit { left_bytes, period_bytes };
        let is_forbidden = self.decision == Decision::NOTHING || self.decision.no_network.is_some();
        self.traffic.set_limit(self.core.network_left().map(limit), is_forbidden);
    }

    /// Applies new limits and rules, which may need different sensors.
    pub(super) fn reconfigure(&mut self, config: &Config) {
        self.core.adopt(config.owner.limits, config.owner.rules.clone());
        self.core.set_machine(config.machine());
        self.probe = start_probe(config, &self.core);
    }

    /// Applies and saves a command from the machine's owner.
    pub(super) fn set_owner_command(&mut self, command: ControlCommand) {
        self.core.set_command(command, clock::uptime());
        self.state_files.write_command(command);
    }

    /// The owner's command that is in effect.
    pub(super) fn owner_command(&self) -> ControlCommand {
        self.core.command(clock::uptime())
    }

    /// Clears a completed `finish` command on disk, so that the next process computes again.
    pub(super) fn clear_saved_command(&self) {
        self.state_files.write_command(ControlCommand::Resume);
    }

    /// Whether computing is paused and unlikely to resume within seconds, either because the owner
    /// caused the pause or because it has already lasted [`LONG_PAUSE`].
    pub(super) fn is_long_pause(&self) -> bool {
        use Reason::{Asleep, InUse, Paused, Rule, Snoozed};
        let reason = &self.decision.reason;
        let is_by_owner = matches!(reason, Some(Paused | Snoozed | Rule(_) | InUse | Asleep));
        self.paused_since.is_some_and(|since| is_by_owner || since.elapsed() >= LONG_PAUSE)
    }

    /// Saves the statistics and the daily budgets' usage.
    pub(super) fn save(&self) {
        self.state_files.write_tally(self.core.tally());
        self.state_files.write_availability(&self.availability);
        // Saved even if no bytes were used, because it also records how long the day has lasted.
        if let Some(usage) = self.core.spent() {
            self.state_files.write_usage(usage);
        }
    }

    /// Accounts for the time since the last call, during which `decision` was in effect.
    fn track_availability(&mut self, uptime: Span) {
        let elapsed = uptime.minus(std::mem::replace(&mut self.tracked_until, uptime));
        let was_awake = elapsed <= GAP_MAX;
        self.availability.note(elapsed, was_awake && self.decision.slots > 0);
        self.forecast = self.availability.forecast();
    }

    /// Saves the daily budgets' usage if it has changed.
    fn save_usage(&mut self) {
        let bytes = |usage: Spent| (usage.day, usage.moved_bytes, usage.written_bytes);
        let current = self.core.spent();
        if let Some(usage) = current.filter(|it| Some(bytes(*it)) != self.saved_usage.map(bytes)) {
            self.state_files.write_usage(usage);
        }
        (self.saved_usage, self.save_usage_at) = (current, Instant::now() + USAGE_SAVE_INTERVAL);
    }
}

/// Starts the sensors that the owner's rules need.
fn start_probe(config: &Config, governor: &Governor) -> Probe {
    Probe::start(ProbeConfig {
        programs: governor.watch().programs().cloned().collect(),
        sensors: config.owner.sensors.clone(),
        folder: config.data_dir.clone(),
        fake_sensors: config.owner.faked_sensors.clone(),
        keeps_awake: config.owner.keeps_awake,
    })
}
