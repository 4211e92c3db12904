//! Sets up a [`World`] and handles its events in order of time.

use manyhands_core::base::id::JobId;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::store::Store as _;

use super::{Failure, Stream, World};
use crate::calendar::{Calendar, Calendars};
use crate::checker::{CheckError, Checker, check_alarm};
use crate::coordinator::{Coordinator, Fault, Status};
use crate::event::{Event, EventQueue};
use crate::host::{CompletedUnits, Forecasts, Host};
use crate::internal::PollEvent;
use crate::network::Network;
use crate::random::SimRng;
use crate::report::Report;
use crate::ring::Rings;
use crate::scenario::Scenario;
use crate::tally::PopulationTally;
use crate::uptime::UptimeLog;
use crate::workload::Workload;

/// More events than this at one timestamp are treated as a livelock.
const EVENTS_AT_SAME_TIME_MAX: u64 = 10_000_000;

/// The label of the random stream for a host's calendar.
const CALENDAR_STREAM: u64 = 1;

impl<'a> World<'a> {
    /// Creates the initial state for a scenario and seed.
    ///
    /// # Errors
    /// If the engine does not admit the scientist who submits the jobs.
    pub fn new(scenario: &'a Scenario, seed: u64) -> Result<Self, Failure> {
        let rng = SimRng::new(seed);
        let failure = |fault| Failure::Fault { commands: 0, fault };
        let settings = scenario.settings();
        let coordinator =
            Coordinator::new(settings, scenario.hosts_total(), rng.stream(1)).map_err(failure)?;
        // Jobs are numbered in the order in which they are submitted.
        let mut jobs = scenario.jobs.clone();
        jobs.sort_by_key(|job| job.submit_at.span());
        let mut world = Self {
            scenario,
            now: Timestamp(0),
            queue: EventQueue::default(),
            coordinator,
            network: Network::new(scenario.network, rng.stream(2)),
            hosts: Vec::with_capacity(scenario.hosts_total() as usize),
            streams: vec![Stream::default(); scenario.hosts_total() as usize],
            rings: Rings::new(&scenario.hosts),
            forecasts: Forecasts::default(),
            calendars: Calendars::default(),
            uptime: UptimeLog::default(),
            completed_units: CompletedUnits::new(scenario.hosts.iter().any(|hosts| hosts.chooses)),
            tallies: vec![PopulationTally::default(); scenario.hosts.len()],
            workload: Workload::new(&jobs),
            jobs,
            rng: rng.stream(3),
            checker: Checker::new(scenario.check_every),
            faults_stopped: false,
            jobs_submitted: 0,
            crashes: 0,
            is_restart_scheduled: false,
            backup: None,
            host_messages: Vec::new(),
            events: 0,
        };
        world.populate(&rng.stream(4));
        world.schedule_jobs();
        world.schedule_faults();
        world.flush_coordinator();
        Ok(world)
    }

    /// Creates all hosts, and schedules the time at which each joins.
    fn populate(&mut self, rng: &SimRng) {
        let mut index = 0;
        for (number, population) in (0..).zip(&self.scenario.hosts) {
            for _ in 0..population.count {
                let mut host_rng = rng.stream(index.into());
                let join_delay = host_rng.up_to(population.join_over.span());
                let join_at = Timestamp(0).plus(population.join_at.span()).plus(join_delay);
                if let Some(hours) = population.hours {
                    let calendar = Calendar::new(hours, host_rng.stream(CALENDAR_STREAM));
                    let history = population.sends_forecasts().then(|| calendar.clone());
                    history.into_iter().for_each(|past| self.forecasts.learn(index, past, join_at));
                    self.calendars.insert(index, calendar);
                }
                self.hosts.push(Host::new(index, number, join_at, host_rng));
                self.queue.schedule(join_at, Event::Wake(index));
                index += 1;
            }
        }
    }

    fn schedule_jobs(&mut self) {
        for (index, job) in self.jobs.iter().enumerate() {
            let at = Timestamp(0).plus(job.submit_at.span());
            self.queue.schedule(at, Event::Submit(index));
        }
    }

    /// Runs until all jobs have ended, checks the store and returns the report.
    ///
    /// # Errors
    /// If a check fails, the engine misbehaves or a job does not end.
    pub fn run(mut self) -> Result<Report, Failure> {
        self.run_to_end()?;
        self.report()
    }

    /// Like [`run`](Self::run), but leaves the world available for inspection.
    ///
    /// # Errors
    /// If a check fails, the engine misbehaves or a job does not end.
    pub fn run_to_end(&mut self) -> Result<(), Failure> {
        let ends_by = Timestamp(0).plus(self.scenario.ends_by.span());
        let mut events_at_same_time = 0;
        while !self.has_ended() {
            let before = self.now;
            if !self.step()? {
                return Err(self.unfinished("no events are pending"));
            }
            if self.now > ends_by {
                return Err(self.unfinished("the scenario's `ends_by` has passed"));
            }
            events_at_same_time = if self.now == before { events_at_same_time + 1 } else { 0 };
            if events_at_same_time > EVENTS_AT_SAME_TIME_MAX {
                return Err(self.unfinished("simulated time has stopped advancing"));
            }
        }
        self.checker.check_now(&self.coordinator.store).map_err(|error| self.check_failure(error))
    }

    /// Handles all events up to `end` after the start of the run.
    ///
    /// # Errors
    /// If a check fails or the engine misbehaves.
    pub fn run_until(&mut self, end: Span) -> Result<(), Failure> {
        while self.queue.next_at().is_some_and(|at| at.since(Timestamp(0)) <= end) {
            self.step()?;
        }
        Ok(())
    }

    /// Runs until `at`, and returns the engine's estimate of a job's remaining time.
    pub(crate) fn time_left_at(&mut self, job: JobId, at: Span) -> Result<Option<Span>, Failure> {
        self.run_until(at)?;
        self.coordinator.time_left(job, Timestamp(0).plus(at)).map_err(|fault| self.failure(fault))
    }

    /// Handles the next event. Returns `false` if there is none.
    fn step(&mut self) -> Result<bool, Failure> {
        let Some((at, event)) = self.queue.take() else { return Ok(false) };
        self.now = at;
        self.dispatch(event)?;
        self.check()?;
        Ok(true)
    }

    fn dispatch(&mut self, event: Event) -> Result<(), Failure> {
        self.events += 1;
        let now = self.now;
        let mut result = Ok(());
        match event {
            Event::Wake(index) => self.wake(index),
            Event::Up(envelope) if self.is_abandoned(&envelope) => {}
            Event::Up(envelope) => {
                let population = self.population(envelope.host);
                result = self.coordinator.receive(*envelope, population, now);
            }
            Event::Down(envelope) => self.deliver(*envelope),
            Event::Alarm => result = self.coordinator.on_alarm(now),
            PollEvent(index) => result = self.coordinator.poll(index, now),
            Event::Assimilate(batch) if batch.boot == self.coordinator.boot() => {
                result = self.coordinator.assimilated(batch.units, now);
            }
            Event::Assimilate(_) => {}
            Event::Submit(index) => return self.submit(index),
            Event::Doom => self.arm_crash(), // crash at the next commit
            Event::Die { boot } => self.force_crash(boot),
            Event::Start => {
                self.is_restart_scheduled = false;
                self.back_up_or_restore();
                result = self.coordinator.start(now);
            }
            Event::Calm => self.stop_faults(), // the fault period ends
        }
        result.map_err(|fault| self.failure(fault))?;
        self.flush_coordinator();
        self.schedule_restart();
        Ok(())
    }

    fn check(&mut self) -> Result<(), Failure> {
        let Coordinator { store, commands, .. } = &self.coordinator;
        self.checker.check_if_due(store, *commands).map_err(|error| self.check_failure(error))?;
        if self.coordinator.status() == Status::Up {
            let alarm_at = self.coordinator.alarm_at();
            check_alarm(&self.coordinator.store, alarm_at, self.now)
                .map_err(|error| self.check_failure(error))?;
        }
        Ok(())
    }

    fn has_ended(&self) -> bool {
        let store = &self.coordinator.store;
        self.jobs_submitted == self.jobs.len()
&& store.jobs_open(1).is_ok_and(|jobs| jobs.is_empty())
&& store.jobs_settling(1).is_ok_and(|jobs| jobs.is_empty())
&& store.jobs_being_swept(1).is_ok_and(|jobs| jobs.is_empty())
            // The units of a host that was just suspended may still be reopened.
            && store.hosts_due(self.now, 1).is_ok_and(|hosts| hosts.is_empty())
    }

    fn submit(&mut self, index: usize) -> Result<(), Failure> {
        if index < self.jobs_submitted {
            return Ok(());
        }
        let is_idle = || self.coordinator.store.jobs_open(1).is_ok_and(|open| open.is_empty());
        if self.jobs[index].waits_for_earlier_jobs() && (index > self.jobs_submitted || !is_idle())
        {
            self.submit_later(index);
            return Ok(());
        }
        let submit = self.workload.submission(index)?;
        // Submit in order, so that job numbers match the order of the plans.
        let is_accepted = index == self.jobs_submitted
            && self.coordinator.submit(submit, self.now).map_err(|fault| self.failure(fault))?;
        if is_accepted {
            self.jobs_submitted += 1;
        } else {
            self.submit_later(index);
        }
        self.flush_coordinator();
        self.schedule_restart();
        Ok(())
    }

    fn wake(&mut self, index: u32) {
        if self.hosts[index as usize].take_wakeup(self.now) {
            self.with_host(index, |_, _| {});
        }
    }

    fn check_failure(&self, error: CheckError) -> Failure {
        Failure::Broken { commands: self.coordinator.commands, broken: error }
    }

    fn failure(&self, fault: Fault) -> Failure {
        Failure::Fault { commands: self.coordinator.commands, fault }
    }

    fn unfinished(&self, reason: &'static str) -> Failure {
        let open = self.coordinator.store.jobs_open(usize::MAX).map_or(0, |jobs| jobs.len());
        let unsubmitted = self.jobs.len() - self.jobs_submitted;
        let after = self.now.since(Timestamp(0));
        Failure::NoEnd { open: open + unsubmitted, jobs: self.jobs.len(), after, why: reason }
    }
}
