//! Checks the slots' priority, clock synchronisation and load detection on Linux.

use std::fs;
use std::path::Path;

use crate::doctor::Finding;
use crate::slots::Priority;

/// Checks the scheduling class of the running slot with this process id.
pub(in crate::doctor) fn check_priority(pid: Option<u32>, requested: Priority) -> Finding {
    const NAME: &str = "priority";
    let stat = pid.and_then(|id| fs::read_to_string(format!("/proc/{id}/stat")).ok());
    let Some((nice, class)) = stat.as_deref().and_then(parse_scheduling) else {
        return Finding::pass(NAME, "cannot read the priority at which programs run");
    };
    let name = match class {
        nix::libc::SCHED_IDLE => "idle (CPU and disk)",
        nix::libc::SCHED_BATCH => "batch",
        nix::libc::SCHED_OTHER => "normal",
        _ => "real-time",
    };
    let autogroup = pid.and_then(|id| fs::read_to_string(format!("/proc/{id}/autogroup")).ok());
    let session = autogroup.as_deref().and_then(|line| line.trim().rsplit_once(" nice "));
    let session = session.map_or(String::new(), |(_, nice)| format!(" ({nice} for their session)"));
    let detail = format!("programs run at {name} priority, nice value {nice}{session}");
    if requested == Priority::Inherited || class == nix::libc::SCHED_IDLE {
        return Finding::pass(NAME, detail);
    }
    Finding::fail(NAME, format!("{detail}; the system refused to give them the lowest priority"))
}

/// Parses the nice value and the scheduling class from `/proc/PID/stat`. See proc(5).
fn parse_scheduling(stat: &str) -> Option<(i32, i32)> {
    // The process name may contain any character. Field 3 is the first after it.
    let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
    let field = |number: usize| fields.get(number - 3)?.trim().parse().ok();
    Some((field(19)?, field(41)?))
}

/// Reports whether systemd-timesyncd has synchronised the clock.
pub(in crate::doctor) fn check_clock() -> Finding {
    let is_synced = Path::new("/run/systemd/timesync/synchronized").exists();
    let detail = if is_synced { "synchronised by NTP" } else { "NTP status is unknown" };
    Finding::pass("clock", detail)
}

/// Reports whether the worker can detect that other programs are waiting for a core.
pub(in crate::doctor) fn check_load() -> Finding {
    let detail = if Path::new("/proc/pressure/cpu").exists() {
        "the worker frees cores when other programs are using or waiting for them"
    } else {
        "the worker frees cores that other programs are using, but cannot detect waiting programs \
         because the kernel does not report CPU pressure; boot with `psi=1` to enable this"
    };
    Finding::pass("other programs", detail)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_name_may_contain_parentheses_and_spaces() {
        let fields: Vec<_> = (3..=52).map(|number| number.to_string()).collect();
        let stat = format!("7 (a) b (c) {}\n", fields.join(" "));
        assert_eq!(parse_scheduling(&stat), Some((19, 41)));
        assert_eq!(parse_scheduling("7 (a) R 1"), None);
        assert_eq!(parse_scheduling(""), None);
    }
}
