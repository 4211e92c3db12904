//! The platform-specific checks on macOS and Windows, which only describe the expected behaviour.

use crate::doctor::Finding;
use crate::slots::Priority;

/// Always passes, because a slot that cannot set its priority fails to start.
pub(in crate::doctor) fn check_priority(_pid: Option<u32>, requested: Priority) -> Finding {
    let priority = match requested {
        Priority::Inherited => "the worker's priority, as configured",
        Priority::Lowest if cfg!(windows) => "the lowest priority (idle class)",
        Priority::Lowest => "the lowest priority (nice 19)",
    };
    Finding::pass("priority", format!("programs are set to run at {priority}"))
}

pub(in crate::doctor) fn check_load() -> Finding {
    let detail = "the worker frees cores that other programs are using, but cannot detect waiting \
                  programs on this system";
    Finding::pass("other programs", detail)
}

pub(in crate::doctor) fn check_clock() -> Finding {
    Finding::pass("clock", "NTP status is unknown")
}
