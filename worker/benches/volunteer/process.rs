//! Reads process statistics from `/proc` and the kernel's CPU clocks.

use std::fs;
use std::time::Duration;

use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::signal::{Signal, kill};
use nix::sys::time::TimeValLike as _;
use nix::time::ClockId;
use nix::unistd::{Pid, SysconfVar, sysconf};

use super::Failure;

/// Returns the pids of a process's children, such as a worker's slots.
pub(super) fn children(id: u32) -> Result<Vec<u32>, Failure> {
    let mut children = Vec::new();
    for thread in fs::read_dir(format!("/proc/{id}/task"))? {
        let text = fs::read_to_string(thread?.path().join("children"))?;
        children.extend(text.split_whitespace().filter_map(|id| id.parse::<u32>().ok()));
    }
    Ok(children)
}

pub(super) fn cpu_time(id: u32) -> Result<Duration, Failure> {
    let clock = ClockId::pid_cpu_clock_id(pid(id)?)?;
    Ok(clock.now()?.into())
}

/// Returns the CPU time of this process and its exited children.
pub(super) fn own_cpu_time() -> Result<Duration, Failure> {
    let usage_time = |who| -> Result<Duration, Failure> {
        let usage = getrusage(who)?;
        let time = usage.user_time() + usage.system_time();
        Ok(Duration::from_micros(u64::try_from(time.num_microseconds())?))
    };
    Ok(usage_time(UsageWho::RUSAGE_SELF)? + usage_time(UsageWho::RUSAGE_CHILDREN)?)
}

/// Returns the busy time of all cores together.
pub(super) fn machine_cpu_time() -> Result<Duration, Failure> {
    let stat = fs::read_to_string("/proc/stat")?;
    let fields = stat.lines().next().unwrap_or_default().split_whitespace().skip(1);
    let fields: Vec<u64> = fields.map(str::parse).collect::<Result<_, _>>()?;
    let [user, nice, system, _idle, _iowait, irq, softirq, ..] = fields[..] else {
        return Err("cannot parse /proc/stat".into());
    };
    ticks(user + nice + system + irq + softirq)
}

/// Converts clock ticks to a duration.
fn ticks(count: u64) -> Result<Duration, Failure> {
    let per_second = sysconf(SysconfVar::CLK_TCK)?.and_then(|n| u32::try_from(n).ok());
    Ok(Duration::from_secs(count) / per_second.unwrap_or(100))
}

/// Returns the CPU time of a process's exited children.
pub(super) fn child_cpu_time(id: u32) -> Result<Duration, Failure> {
    let stat = fs::read_to_string(format!("/proc/{id}/stat"))?;
    // The process name, in parentheses, may contain spaces.
    let (_, rest) = stat.rsplit_once(')').ok_or("cannot parse /proc/…/stat")?;
    let child_ticks = rest.split_whitespace().skip(13).take(2);
    ticks(child_ticks.filter_map(|n| n.parse::<u64>().ok()).sum())
}

pub(super) fn resident_bytes(id: u32) -> Result<u64, Failure> {
    let statm = fs::read_to_string(format!("/proc/{id}/statm"))?;
    let pages = statm.split_whitespace().nth(1).ok_or("cannot parse /proc/…/statm")?;
    let page = sysconf(SysconfVar::PAGE_SIZE)?.and_then(|n| u64::try_from(n).ok());
    Ok(pages.parse::<u64>()? * page.unwrap_or(4096))
}

pub(super) fn is_stopped(id: u32) -> Result<bool, Failure> {
    let stat = fs::read_to_string(format!("/proc/{id}/stat"))?;
    Ok(stat.rsplit_once(") ").is_some_and(|(_, rest)| rest.starts_with('T')))
}

fn pid(id: u32) -> Result<Pid, Failure> {
    Ok(Pid::from_raw(i32::try_from(id)?))
}

pub(super) fn signal(id: u32, signal: Signal) -> Result<(), Failure> {
    Ok(kill(pid(id)?, signal)?)
}
