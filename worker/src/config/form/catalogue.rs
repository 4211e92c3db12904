//! The settings that the form offers, apart from rules.

use Kind::{Flag, Number, NumberOrText, Text};

/// The TOML type of a setting's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// An integer if the input parses as one, otherwise a string: `4`, `50 %`, `auto`.
    NumberOrText,
    Number,
    Flag,
    /// A string, such as a size, a duration or an address.
    Text,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Setting {
    /// The dotted key.
    pub(super) name: &'static str,
    pub(super) kind: Kind,
    /// The default value, or a description of it.
    pub(super) default: &'static str,
    pub(super) label: &'static str,
    /// The allowed values and their labels; empty for free text.
    pub(super) choices: &'static [(&'static str, &'static str)],
    pub(super) needs_restart: bool,
}

const fn new(
    name: &'static str,
    kind: Kind,
    default: &'static str,
    label: &'static str,
) -> Setting {
    let choices = if matches!(kind, Flag) { YES_OR_NO } else { &[] };
    Setting { name, kind, default, label, choices, needs_restart: false }
}

impl Setting {
    const fn on_restart(self) -> Self {
        Self { needs_restart: true, ..self }
    }
}

const YES_OR_NO: &[(&str, &str)] = &[("true", "yes"), ("false", "no")];

const MODES: &[(&str, &str)] = &[
    ("off", "off: no sharing"),
    ("lan", "lan: workers on the local network"),
    ("full", "full: all workers of the project"),
];

const HALF_OF_RAM: &str = "half of the RAM";

pub(super) const SETTINGS: [Setting; 19] = [
    new("limits.in_use.cores", NumberOrText, "0", "Cores while the machine is in use (2, 25 %, …)"),
    new("limits.in_use.cpu", Number, "100", "Time spent computing while the machine is in use (%)"),
    new("limits.in_use.memory", Text, HALF_OF_RAM, "Memory limit while the machine is in use"),
    new("limits.idle.cores", NumberOrText, "100 %", "Cores while the machine is idle (2, 25 %, …)"),
    new("limits.idle.cpu", Number, "100", "Time spent computing while the machine is idle (%)"),
    new("limits.idle.memory", Text, HALF_OF_RAM, "Memory limit while the machine is idle"),
    new("limits.idle_after", Text, "3 min", "Idle means no keyboard or mouse use for this long"),
    new("limits.yields", Flag, "true", "Leave cores to other programs that need them"),
    new("limits.network_per_day", Text, "unlimited", "Daily limit on network traffic"),
    new("limits.network_per_month", Text, "unlimited", "Monthly limit on network traffic"),
    new("limits.disk_per_day", Text, "unlimited", "Daily limit on disk writes"),
    new("limits.memory_after", Text, "10 min", "Free the jobs' memory after a pause this long"),
    new("limits.keep_awake", Flag, "false", "Prevent sleep while computing (not on Linux)"),
    Setting { choices: MODES, ..new("peers.mode", Text, "lan", "Share files with") }.on_restart(),
    new(
        "peers.upload_max",
        Text,
        "half",
        "Upload limit per second (such as 1 MiB; type half to use half of your upload speed)",
    )
    .on_restart(),
    new(
        "slots",
        NumberOrText,
        "auto",
        "Programs to run at once (a number, or auto for one per core; --slots overrides this)",
    )
    .on_restart(),
    new("disk_max", Text, "7 GiB", "Disk space for all projects together").on_restart(),
    new(
        "optimising_tier",
        Flag,
        "false",
        "Optimising tier: long jobs run faster, but in a less hardened sandbox, inside a process \
         that can open no file or connection",
    )
    .on_restart(),
    new(
        "page.listen",
        Text,
        "any free port",
        "Fixed address for this page (such as 127.0.0.1:7655)",
    )
    .on_restart(),
];

pub(super) fn setting(name: &str) -> Option<&'static Setting> {
    SETTINGS.iter().find(|setting| setting.name == name)
}
