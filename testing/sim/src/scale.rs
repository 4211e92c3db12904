//! Measures the simulator's memory use per host and CPU time per event on a large grid.

use std::{fmt, fs};

use manyhands_core::base::time::Span;

use crate::scenario::Scenario;
use crate::world::{Failure, World};

const SCENARIO: &str = include_str!("../scenarios/scale.toml");

/// The page size that `/proc/self/statm` is assumed to count in.
const PAGE_BYTES: u64 = 4_096;

/// The time by which every host has joined, before the job is submitted.
const ALL_JOINED: Span = Span::minutes(110);

/// The measurements. Memory and CPU time are read from `/proc`, and are 0 without it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Scale {
    hosts: u32,
    days: u32,
    events: u64,
    commands: u64,
    units: u64,
    cpu_ms: u64,
    /// Memory for hosts in the simulator and the store, including their leases.
    host_bytes: u64,
    /// Memory for leases, in the workers and the store.
    lease_bytes: u64,
    /// All other memory that grows with the work: units, replicas, credit grants and votes.
    unit_bytes: u64,
}

/// Simulates a grid of `hosts` hosts for `days` days.
///
/// # Errors
/// If the run fails.
pub fn measure(hosts: u32, days: u32) -> Result<Scale, Failure> {
    let mut scenario = Scenario::parse(SCENARIO).map_err(Box::new).map_err(Failure::Scenario)?;
    for population in &mut scenario.hosts {
        population.count = hosts;
    }
    for job in &mut scenario.jobs {
        // Slightly more work than the hosts can finish, so that no host is idle.
        job.units = hosts.saturating_mul(days.saturating_add(2)) / 2 + 1;
    }
    let bytes_before = resident_bytes();
    let cpu_before = cpu_ms();
    let mut world = World::new(&scenario, 1)?;
    world.run_until(ALL_JOINED)?;
    let bytes_joined = resident_bytes();
    world.run_until(Span::hours(24 * days))?;
    let bytes_at_end = resident_bytes();
    let lease_bytes = world.bytes_of_leases();
    Ok(Scale {
        hosts,
        days,
        events: world.events(),
        commands: world.commands(),
        cpu_ms: cpu_ms() - cpu_before,
        units: world.units_started(),
        host_bytes: bytes_joined.saturating_sub(bytes_before) + lease_bytes,
        lease_bytes,
        unit_bytes: bytes_at_end.saturating_sub(bytes_joined + lease_bytes),
    })
}

impl fmt::Display for Scale {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { hosts, days, events, commands, units, cpu_ms, .. } = *self;
        let seconds = cpu_ms as f64 / 1_000.0;
        let contacts = u64::from(hosts) * 24 * u64::from(days);
        let goal_minutes = seconds * (100_000.0 * 30.0 * 24.0) / contacts.max(1) as f64 / 60.0;
        writeln!(f, "hosts {hosts}, days {days}, one contact per host and hour")?;
        writeln!(f, "events {events}, commands {commands}, CPU time {seconds:.1} s")?;
        writeln!(f, "units started {units}")?;
        writeln!(f, "estimated CPU time for 100000 hosts and 30 days: {goal_minutes:.1} min")?;
        writeln!(f, "figure sim_events_per_s {:.0} per_s", events as f64 / seconds.max(0.001))?;
        let per_host = |bytes: u64| bytes / u64::from(hosts.max(1));
        writeln!(f, "leases take {} bytes per host", per_host(self.lease_bytes))?;
        writeln!(f, "figure sim_goal_min {goal_minutes:.1} min")?;
        writeln!(f, "figure sim_bytes_per_host {} bytes", per_host(self.host_bytes))?;
        let per_unit = self.unit_bytes / units.max(1);
        writeln!(f, "figure sim_bytes_per_unit {per_unit} bytes")
    }
}

/// The resident set size of this process, or 0 if it is unavailable.
fn resident_bytes() -> u64 {
    let statm = fs::read_to_string("/proc/self/statm").unwrap_or_default();
    parse_field(&statm, 1) * PAGE_BYTES
}

/// The CPU time of this process, which is independent of other load, or 0 if it is unavailable.
fn cpu_ms() -> u64 {
    let schedstat = fs::read_to_string("/proc/self/schedstat").unwrap_or_default();
    parse_field(&schedstat, 0) / 1_000_000
}

fn parse_field(line: &str, index: usize) -> u64 {
    line.split_whitespace().nth(index).and_then(|word| word.parse().ok()).unwrap_or(0)
}
