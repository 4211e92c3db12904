//! Describes the governor's state to the user.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::reading::{Fact, Gauge, Name};
use super::reason::Reason;
use super::rule::{Rule, format_value};
use super::{ControlCommand, Governor, LastTick};
use crate::base::time::Span;

const NO_IDLE_SENSOR: &str = "cannot detect user activity; set `always = true` to compute anyway";
const IN_USE_LIMITS: &str = "cannot detect user activity, so `[limits.in_use]` applies";

impl Governor {
    /// A one-line status, such as ``paused by rule `heat`: temperature is 86.5 °C (when …)``.
    #[must_use]
    pub fn explain(&self) -> String {
        let Some(LastTick { moment, decision, is_cleared, .. }) = &self.last else {
            return "just started".to_owned();
        };
        let slots = decision.slots;
        let units = if slots == 1 { "unit" } else { "units" };
        let amount = match decision.cpu_percent {
            _ if slots == 0 => "paused".to_owned(),
            100 => format!("computing up to {slots} {units}"),
            percent => format!("computing up to {slots} {units}, {percent} % of the time"),
        };
        let Some(reason) = &decision.reason else { return amount };
        let status = format!("{amount}{}", self.describe_reason(reason, slots == 0));
        let left = self.debouncer.remaining(moment.uptime);
        if *is_cleared && left.0 > 0 {
            return format!("{status}; the cause has cleared, resuming in {left}");
        }
        status
    }

    /// Each sensor's name and formatted value, such as `61.5 °C` or `no`; `None` if it is unknown.
    #[must_use]
    pub fn sensor_values(&self) -> Vec<(String, Option<String>)> {
        let readings = self.last.as_ref().map(|last| &last.readings);
        let custom = self.watch.gauges().filter(|gauge| matches!(gauge, Gauge::Sensor(_)));
        let custom: BTreeSet<Gauge> = custom.cloned().collect();
        let programs: BTreeSet<&Name> = self.watch.programs().collect();
        let programs = programs.into_iter().map(|name| Fact::Program(Arc::clone(name)));
        let gauges = Gauge::ALL.into_iter().chain(custom).map(|gauge| {
            let value = readings.and_then(|readings| readings.gauge(&gauge));
            (gauge.to_string(), value.map(|value| format_rounded(value, &gauge)))
        });
        let facts = Fact::ALL.into_iter().chain(programs).map(|fact| {
            let holds = readings.and_then(|readings| readings.fact(&fact));
            (fact.to_string(), holds.map(|holds| if holds { "yes" } else { "no" }.to_owned()))
        });
        gauges.chain(facts).collect()
    }

    /// One message for each rule that is inactive for lack of a sensor.
    #[must_use]
    pub fn inactive_rules(&self) -> Vec<String> {
        self.watch.inactive_rules().map(|rule| self.describe_inactive(rule)).collect()
    }

    fn describe_inactive(&self, rule: &Rule) -> String {
        let readings = self.last.as_ref().map(|last| &last.readings);
        let gauges = rule
            .gauges()
            .filter(|gauge| readings.is_none_or(|readings| readings.gauge(gauge).is_none()));
        let facts = rule
            .facts()
            .filter(|fact| readings.is_none_or(|readings| readings.fact(fact).is_none()));
        let unknown: Vec<String> =
            gauges.map(ToString::to_string).chain(facts.map(|fact| format!("`{fact}`"))).collect();
        let is_custom = rule.gauges().all(|gauge| matches!(gauge, Gauge::Sensor(_)));
        let lack = if is_custom && rule.facts().count() == 0 { "value from" } else { "sensor for" };
        format!("rule `{}` is inactive: no {lack} {}", rule.name(), unknown.join(" and "))
    }

    fn describe_reason(&self, reason: &Reason, is_pause: bool) -> String {
        let text = match reason {
            Reason::Paused => "you paused the worker".to_owned(),
            Reason::Snoozed => format!("snoozed for another {}", self.snooze_left()),
            Reason::Rule(name) => return self.describe_rule(name, is_pause),
            Reason::InUse => "this machine is in use".to_owned(),
            &Reason::ACTIVITY_UNKNOWN if self.is_dedicated => IN_USE_LIMITS.to_owned(),
            &Reason::ACTIVITY_UNKNOWN => NO_IDLE_SENSOR.to_owned(),
            Reason::Load => "other programs need the CPU".to_owned(),
            Reason::Limits => "the core and memory limits are too low for one unit".to_owned(),
            Reason::DiskBudget => "the daily disk write budget is used up".to_owned(),
            Reason::NetworkBudget
            | Reason::MonthlyNetworkBudget
            | Reason::NoWork
            | &Reason::COORDINATOR_UNREACHABLE
            | Reason::Refused
            | Reason::Fetching
            | Reason::Finishing
            | Reason::Asleep => format!("waiting for {}", reason.words()),
        };
        format!(": {text}")
    }

    fn snooze_left(&self) -> Span {
        let uptime = self.last.as_ref().map_or(Span::ZERO, |last| last.moment.uptime);
        match self.command.current(uptime) {
            ControlCommand::Snooze(left) => left,
            ControlCommand::Resume | ControlCommand::Pause | ControlCommand::Finish => Span::ZERO,
        }
    }

    fn describe_rule(&self, name: &Name, is_pause: bool) -> String {
        let prefix = if is_pause { " by rule " } else { ", limited by rule " };
        let Some(rule) = self.watch.rule(name) else { return format!("{prefix}`{name}`") };
        let readings = self.last.as_ref().map(|last| &last.readings);
        let values: Vec<String> = rule
            .gauges()
            .filter_map(|gauge| {
                let value = readings?.gauge(gauge)?;
                Some(format!("{gauge} is {}", format_value(value, gauge)))
            })
            .collect();
        let values =
            if values.is_empty() { String::new() } else { format!(": {}", values.join(", ")) };
        format!("{prefix}`{name}`{values} ({rule})")
    }
}

/// Formats a value with reduced precision, so that the display does not change every second.
fn format_rounded(value: i64, gauge: &Gauge) -> String {
    match gauge {
        Gauge::Idle => Span(u64::try_from(value).unwrap_or(0) / 1_000 * 1_000).to_string(),
        Gauge::FreeMemory | Gauge::FreeDisk if value >= 10_240_000 => {
            format!("{} GiB", value / 1_024_000)
        }
        Gauge::FreeMemory | Gauge::FreeDisk | Gauge::Fan => {
            format_value(value / 1_000 * 1_000, gauge)
        }
        Gauge::Sensor(_) => format_value(value, gauge),
        Gauge::Temperature
        | Gauge::Battery
        | Gauge::LoadOfOthers
        | Gauge::CpuPressure
        | Gauge::MemoryPressure
        | Gauge::DiskPressure
        | Gauge::Power => format_value(value / 100 * 100, gauge),
    }
}
