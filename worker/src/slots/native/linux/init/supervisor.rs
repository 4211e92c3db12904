//! The init's event loop: reaps processes, enforces the limits, and obeys the worker.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::os::fd::AsFd as _;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::signal::{SigSet, Signal};
use nix::sys::signalfd::{SfdFlags, SignalFd};
use nix::unistd::{Pid, setsid};
use rustix::process::{WaitOptions, WaitStatus, wait};

use super::disk::{self, SpaceWatch};
use super::outputs::Collector;
use super::streams::Streams;
use super::{confine, processes};
use crate::slots::native::linux::messages::{
    End, Ended, Launch, Reply, Request, Resource, TASKS_MAX, Usage,
};

/// The time between two measurements: a hundred times as long as the last took, within this range.
const INTERVAL_MIN: Duration = Duration::from_millis(100);
const INTERVAL_MAX: Duration = Duration::from_secs(1);

/// How long processes may go on after the command has succeeded, as in `a > >(gzip > a.gz)`.
const LEFTOVER_GRACE: Duration = Duration::from_secs(2);

/// What a shutdown or a cluster's scheduler sends to every process. A program may then exit with
/// code 0 and a partial result, so these interrupt the unit.
const SHUTDOWN_SIGNALS: [Signal; 5] =
    [Signal::SIGTERM, Signal::SIGINT, Signal::SIGHUP, Signal::SIGUSR1, Signal::SIGUSR2];

pub(super) fn send(mut socket: &UnixStream, reply: &Reply) {
    // If the worker is gone, the next read shows that.
    drop(writeln!(socket, "{}", serde_json::to_string(reply).unwrap_or_default()));
}

pub(super) struct Supervisor<'a> {
    launch: &'a Launch,
    requests: BufReader<&'a UnixStream>,
    signals: SignalFd,
    streams: Streams,
    /// The session's nice value, until it could be set. The kernel allows ten changes a second.
    autogroup: Option<File>,
    is_paused: bool,
    cpus: Vec<usize>,
    meter: Meter,
}

/// The unit's use of time and memory.
struct Meter {
    usage: Usage,
    /// The time up to which `running` is counted.
    counted_at: Instant,
    running: Duration,
    /// The part of `running` in which no process computed. A deadlock must not last for ever.
    asleep: Duration,
    /// `running` at the last measurement.
    measured: Duration,
    due_at: Instant,
    reported_at: Instant,
}

impl<'a> Supervisor<'a> {
    /// Runs the unit until none of its processes is left.
    pub(super) fn run(
        launch: &'a Launch,
        requests: BufReader<&'a UnixStream>,
    ) -> io::Result<Ended> {
        // A new session has no terminal.
        setsid()?;
        let autogroup = File::options().write(true).open("/proc/self/autogroup").ok();
        nix::sys::prctl::set_dumpable(false)?;
        let mask = SigSet::from_iter(SHUTDOWN_SIGNALS) | Signal::SIGCHLD;
        mask.thread_block()?;
        let signals = SignalFd::with_flags(&mask, SfdFlags::SFD_NONBLOCK | SfdFlags::SFD_CLOEXEC)?;
        let (streams, pipes) = Streams::open(launch)?;
        let (mut collector, oom_kills) = (Collector::new(launch), processes::oom_kills());
        let (autogroup, cpus) = (autogroup.filter(|_| launch.is_idle), launch.cpus.clone());
        let (is_paused, meter) = (false, Meter::start());
        let mut this =
            Self { launch, requests, signals, streams, autogroup, is_paused, cpus, meter };
        let end = match confine::start(launch, pipes)? {
            Ok(command) => this.supervise(command, &mut collector)?,
            Err(end) => end,
        };
        this.meter.count(this.is_paused);
        processes::kill_all();
        while this.streams.pump()? {}
        let space = || disk::measure(launch.limits.scratch_bytes).exceeded.map(End::Exceeded);
        let end = match end {
            End::Success(_) | End::Failed(..) if this.is_shutting_down()? => End::Interrupted,
            End::Failed(137, _) if processes::oom_kills() != oom_kills => End::OutOfMemory,
            End::Success(_) if launch.args.is_empty() => collector.collect()?,
            // A script goes on without a program that the scientist's machine has.
            End::Success(_) if this.streams.lacks_command => {
                End::Failed(127, "the program used a command that the image lacks".to_owned())
            }
            End::Success(_) => {
                space().or_else(disk::check_free_space).map_or_else(|| collector.collect(), Ok)?
            }
            End::Failed(..) => space().or_else(disk::check_free_space).unwrap_or(end),
            end => end,
        };
        let usage = this.meter.finish(launch.limits.memory_bytes);
        let [stdout_tail, log] = this.streams.into_tails();
        Ok(Ended { end, usage, log, stdout_tail, left: collector.left })
    }

    fn supervise(&mut self, command: Pid, collector: &mut Collector<'_>) -> io::Result<End> {
        let space = SpaceWatch::start(self.launch)?;
        let mut succeeded_at = None;
        loop {
            self.meter.count(self.is_paused);
            if self.is_shutting_down()? {
                return Ok(End::Interrupted);
            }
            let (status, is_alone) = reap(command);
            match status.map(failure) {
                Some(Some(failure)) => return Ok(failure),
                Some(None) => succeeded_at = Some(self.meter.running),
                None => {}
            }
            if succeeded_at.is_some_and(|at| is_alone || self.meter.running >= at + LEFTOVER_GRACE)
            {
                let written = processes::open_files().into_values().filter(|it| it.is_written);
                collector.unfinished = written.map(|file| file.metadata.ino()).collect();
                return Ok(End::Success(Vec::new()));
            }
            if let Some(end) = self.check_limits(&space) {
                return Ok(end);
            }
            if !self.wait()? {
                return Ok(End::Interrupted);
            }
        }
    }

    /// Waits for an event, and handles requests and output. Returns `false` if the worker is gone.
    fn wait(&mut self) -> io::Result<bool> {
        let own = [self.requests.get_ref().as_fd(), self.signals.as_fd()];
        let all = own.into_iter().chain(self.streams.descriptors());
        let mut events: Vec<_> = all.map(|it| PollFd::new(it, PollFlags::POLLIN)).collect();
        let mut has_request = !self.requests.buffer().is_empty();
        if !has_request {
            let left = self.meter.due_at.saturating_duration_since(Instant::now());
            let timeout = PollTimeout::try_from(left + Duration::from_millis(1));
            match poll(&mut events, timeout.map_err(io::Error::other)?) {
                Ok(_) | Err(Errno::EINTR) => has_request = events[0].any() == Some(true),
                Err(error) => return Err(error.into()),
            }
        }
        self.streams.pump()?;
        let mut line = String::new();
        if has_request && self.requests.read_line(&mut line).unwrap_or(0) == 0 {
            return Ok(false);
        }
        if has_request {
            self.meter.count(self.is_paused);
            self.obey(serde_json::from_str(&line)?);
        }
        Ok(true)
    }

    fn obey(&mut self, request: Request) {
        match request {
            Request::Pause => {
                self.is_paused = true;
                processes::signal_all(Signal::SIGSTOP);
            }
            Request::Resume(cpus) => {
                if cpus != self.cpus {
                    processes::pin_all(&cpus);
                }
                if self.is_paused {
                    processes::signal_all(Signal::SIGCONT);
                }
                (self.is_paused, self.cpus) = (false, cpus);
            }
        }
    }

    /// Whether a process outside the container has sent one of the [`SHUTDOWN_SIGNALS`].
    fn is_shutting_down(&mut self) -> io::Result<bool> {
        while let Some(signal) = self.signals.read_signal()? {
            // The sender's id is 0 if it is outside. Only `kill` guarantees that it is true.
            let is_outside = signal.ssi_pid == 0 && signal.ssi_code == nix::libc::SI_USER;
            if is_outside && signal.ssi_signo != Signal::SIGCHLD as u32 {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Measures the unit if that is due. Returns its end if it has exceeded a limit.
    fn check_limits(&mut self, space: &SpaceWatch) -> Option<End> {
        let (limits, start) = (self.launch.limits, Instant::now());
        if self.streams.stdout_bytes > limits.output_bytes {
            return Some(End::Exceeded(Resource::OutputBytes));
        }
        if start < self.meter.due_at {
            return None;
        }
        self.autogroup.take_if(|file| file.write_all(b"19").is_ok());
        if self.is_paused {
            // A timer or another process may have continued one.
            processes::signal_all(Signal::SIGSTOP);
        }
        let (sample, space, meter) = (processes::sample(), space.latest(), &mut self.meter);
        let is_peak = sample.memory_bytes > meter.usage.memory_bytes_peak;
        let shares_pages = sample.processes > 1 && is_peak && !self.is_paused;
        let memory =
            if shares_pages { processes::proportional_bytes() } else { sample.memory_bytes };
        if !self.is_paused {
            meter.record(sample.cpu_ms, memory.max(space.shared_memory_bytes));
        }
        let interval = (start.elapsed() * 100).clamp(INTERVAL_MIN, INTERVAL_MAX);
        meter.due_at = Instant::now() + interval;
        if meter.reported_at.elapsed() >= Duration::from_secs(1) {
            meter.reported_at = start;
            send(self.requests.get_ref(), &Reply::Progress(meter.usage.cpu_ms));
        }
        let exceeded = [
            (sample.tasks > TASKS_MAX, Resource::Tasks),
            (meter.usage.memory_bytes_peak > limits.memory_bytes, Resource::Memory),
            (meter.usage.cpu_ms + millis(meter.asleep) > limits.cpu_ms, Resource::CpuTime),
        ];
        let exceeded = exceeded.into_iter().find_map(|(is_exceeded, it)| is_exceeded.then_some(it));
        exceeded.or(space.exceeded).map(End::Exceeded).or_else(disk::check_free_space)
    }
}

impl Meter {
    fn start() -> Self {
        let (now, zero) = (Instant::now(), Duration::ZERO);
        Self {
            usage: Usage::default(),
            counted_at: now,
            running: zero,
            asleep: zero,
            measured: zero,
            due_at: now + INTERVAL_MIN,
            reported_at: now,
        }
    }

    /// Counts the time since the last call.
    fn count(&mut self, was_paused: bool) {
        let since = std::mem::replace(&mut self.counted_at, Instant::now());
        self.running += if was_paused { Duration::ZERO } else { self.counted_at - since };
    }

    fn record(&mut self, cpu_ms: u64, memory_bytes: u64) {
        let since = std::mem::replace(&mut self.measured, self.running);
        if cpu_ms <= self.usage.cpu_ms {
            self.asleep += self.running.saturating_sub(since);
        }
        self.usage.cpu_ms = self.usage.cpu_ms.max(cpu_ms);
        self.usage.memory_bytes_peak = self.usage.memory_bytes_peak.max(memory_bytes);
    }

    /// The totals, once all processes are reaped. The kernel's peak also covers short spikes, but
    /// includes mapped files, which the limit does not.
    fn finish(&self, memory_bytes_max: u64) -> Usage {
        let (cpu_ms, largest_bytes) = processes::reaped();
        Usage {
            cpu_ms: self.usage.cpu_ms.max(cpu_ms),
            wall_ms: millis(self.running),
            memory_bytes_peak: self
                .usage
                .memory_bytes_peak
                .max(largest_bytes.min(memory_bytes_max)),
        }
    }
}

/// Reaps the processes that have exited. Returns the command's status if it is one of them, and
/// whether no process is left.
fn reap(command: Pid) -> (Option<WaitStatus>, bool) {
    let mut status = None;
    loop {
        match wait(WaitOptions::NOHANG) {
            Ok(Some((pid, it))) if pid.as_raw_pid() == command.as_raw() => status = Some(it),
            Ok(Some(_)) => {}
            result => return (status, result.is_err()),
        }
    }
}

fn failure(status: WaitStatus) -> Option<End> {
    let Some(signal) = status.terminating_signal() else {
        let code = u8::try_from(status.exit_status()?).ok().filter(|code| *code != 0)?;
        let hint = match code {
            141 => " (SIGPIPE, as in `… | head`; `set +o pipefail` allows that)",
            _ => "",
        };
        return Some(End::Failed(code, format!("the program exited with code {code}{hint}")));
    };
    let name = Signal::try_from(signal).map_or("unknown", Signal::as_str);
    let code = u8::try_from(128 + signal).unwrap_or(u8::MAX);
    Some(End::Failed(code, format!("the program was killed by signal {signal} ({name})")))
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
