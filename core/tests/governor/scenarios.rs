//! Scenario tests of the governor's decisions and explanations.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::base::time::Span;
use manyhands_core::worker::energy::Power;
use manyhands_core::worker::governor::defaults::DEFAULT_RULES;
use manyhands_core::worker::governor::limits::{Allowance, Cores, Limits};
use manyhands_core::worker::governor::reading::{Fact, Gauge};
use manyhands_core::worker::governor::reason::Reason;
use manyhands_core::worker::governor::tally::{Exchanged, Use};
use manyhands_core::worker::governor::{ControlCommand, Memory, Stop};

use crate::governor::fixture::{Fixture, GIBIBYTE, MONDAY, Reading, rule};

/// Gauge values are in thousandths of a MiB.
const MEBIBYTE: i64 = 1_000;

#[test]
fn idle_machine_computes_immediately() {
    let decision = Fixture::new(&DEFAULT_RULES).tick();
    assert_eq!((decision.slots, decision.cpu_percent, decision.reason), (4, 100, None));
    assert!(decision.fetches && decision.no_network.is_none());
}

#[test]
fn user_input_pauses_for_three_minutes() {
    let mut fixture = Fixture::new(&DEFAULT_RULES);
    fixture.tick();
    let decision = fixture.user_input();
    assert_eq!((decision.slots, decision.reason), (0, Some(Reason::InUse)));
    assert_eq!((decision.stop, decision.memory), (Stop::AtOnce, Memory::KEEP_ALL));
    assert_eq!(fixture.governor.explain(), "paused: this machine is in use");
    assert_eq!(fixture.run_for(Span::seconds(179)).slots, 0);
    assert_eq!(fixture.run_for(Span::seconds(1)).slots, 4);
}

#[test]
fn in_use_limits_apply_while_in_use() {
    let defaults = Limits::gentle(16 * GIBIBYTE);
    let in_use = Allowance { cores: Cores::Count(1), cpu_percent: 50, ..defaults.idle };
    let mut fixture = Fixture::with_limits(Limits { in_use, ..defaults }, &[]);
    fixture.tick();
    let decision = fixture.user_input();
    assert_eq!((decision.slots, decision.cpu_percent), (1, 50));
    assert_eq!(decision.reason, Some(Reason::InUse));
    let explanation = fixture.governor.explain();
    assert_eq!(explanation, "computing up to 1 unit, 50 % of the time: this machine is in use");
}

#[test]
fn full_screen_pauses_without_input() {
    let mut fixture = Fixture::new(&DEFAULT_RULES);
    fixture.tick();
    let decision = fixture.set_fact(Fact::FullScreen, true);
    assert_eq!((decision.slots, decision.reason), (0, rule("full-screen")));
    assert_eq!(decision.stop, Stop::AtOnce);
    fixture.run_for(Span::hours(2));
    fixture.set_fact(Fact::FullScreen, false);
    assert_eq!(fixture.tick().slots, 4);
}

#[test]
fn heat_pauses_until_cool() {
    let mut fixture = Fixture::new(&[("heat", "when temperature > 80 pause until < 70")]);
    assert_eq!(fixture.set_gauge(Gauge::Temperature, 80_000).slots, 4);
    let decision = fixture.set_gauge(Gauge::Temperature, 86_500);
    assert_eq!((decision.slots, &decision.reason), (0, &rule("heat")));
    assert_eq!(
        fixture.governor.explain(),
        "paused by rule `heat`: temperature is 86.5 °C (when temperature > 80 pause until < 70)"
    );
    assert_eq!(fixture.run_for(Span::hours(1)).slots, 0);
    assert_eq!(fixture.set_gauge(Gauge::Temperature, 70_000).slots, 0);
    assert_eq!(fixture.set_gauge(Gauge::Temperature, 69_000).slots, 4);
}

#[test]
fn self_induced_heat_backs_off() {
    let mut fixture = Fixture::new(&[("heat", "when temperature > 80 pause until < 79")]);
    fixture.tick();
    let mut slot_history = vec![4];
    for _ in 0..3_600 {
        let is_working = fixture.decision.as_ref().unwrap().slots > 0;
        fixture.readings.set_gauge(Gauge::Temperature, if is_working { 81_000 } else { 60_000 });
        slot_history.push(fixture.run_for(Span::seconds(1)).slots);
    }
    let starts = slot_history.windows(2).filter(|pair| pair[0] < pair[1]).count();
    assert!((5..=12).contains(&starts), "resumed {starts} times in an hour");
}

#[test]
fn battery_pause_allows_a_checkpoint() {
    let mut fixture = Fixture::new(&DEFAULT_RULES);
    fixture.tick();
    let decision = fixture.set_fact(Fact::OnBattery, true);
    assert_eq!(
        (decision.slots, decision.reason, decision.stop),
        (0, rule("battery"), Stop::AFTER_CHECKPOINT)
    );
    let decision = fixture.user_input();
    assert_eq!((decision.reason, decision.stop), (rule("battery"), Stop::AtOnce));
    fixture.set_fact(Fact::OnBattery, false);
    assert_eq!(fixture.run_for(Span::minutes(4)).slots, 4);
}

#[test]
fn toggling_power_does_not_flap() {
    let mut fixture = Fixture::new(&DEFAULT_RULES);
    fixture.tick();
    let mut starts = 0;
    let mut before = 4;
    for second in 0..120 {
        fixture.readings.set_fact(Fact::OnBattery, second % 2 == 0);
        let slots = fixture.run_for(Span::seconds(1)).slots;
        starts += u32::from(slots > before);
        before = slots;
    }
    assert_eq!(starts, 3, "every 30 s at most");
}

#[test]
fn quiet_hours_follow_the_wall_clock() {
    let mut fixture = Fixture::new(&[("quiet", "when 22:00-07:00 pause")]);
    assert_eq!(fixture.tick().reason, rule("quiet"));
    fixture.advance(Span::hours(7));
    assert_eq!(fixture.tick().slots, 4);
    // Setting the clock back to 06:00 repeats the last quiet hour.
    fixture.now.local.of_day = Span::hours(6);
    let decision = fixture.run_for(Span::seconds(1));
    assert_eq!((decision.slots, decision.stop), (0, Stop::AFTER_CHECKPOINT));
    assert_eq!(fixture.run_for(Span::hours(1)).slots, 4);
}

#[test]
fn clock_change_affects_neither_accounting_nor_snooze() {
    let mut fixture = Fixture::new(&[]);
    fixture.run_for(Span::minutes(10));
    fixture.set_command(ControlCommand::Snooze(Span::minutes(10)));
    fixture.now.local.day.0 -= 5_000;
    fixture.run_for(Span::minutes(9));
    assert_eq!(fixture.tick().reason, Some(Reason::Snoozed));
    fixture.run_for(Span::minutes(1));
    assert_eq!(fixture.tick().slots, 4);
    let total: u64 = fixture.governor.tally().days().map(|(_, day)| day.total().0).sum();
    assert_eq!(Span(total), Span::minutes(20));
}

#[test]
fn other_programs_get_the_cores_that_they_need() {
    let mut fixture = Fixture::new(&[]);
    fixture.tick();
    let decision = fixture.set_gauge(Gauge::LoadOfOthers, 1_900);
    assert_eq!((decision.slots, decision.reason), (2, Some(Reason::Load)));
    assert_eq!(fixture.set_gauge(Gauge::LoadOfOthers, 4_200).slots, 0);
    fixture.set_gauge(Gauge::LoadOfOthers, 100);
    assert!(fixture.governor.explain().contains("the cause has cleared, resuming in"));
    assert_eq!(fixture.run_for(Span::minutes(9)).slots, 4);
}

#[test]
fn nothing_runs_while_the_machine_falls_asleep() {
    let mut fixture = Fixture::new(&DEFAULT_RULES);
    let decision = fixture.set_fact(Fact::FallingAsleep, true);
    assert_eq!((decision.slots, decision.reason), (0, Some(Reason::Asleep)));
    fixture.set_fact(Fact::FallingAsleep, false);
    assert_eq!(fixture.run_for(Span::minutes(9)).slots, 4);
}

#[test]
fn memory_is_released_under_pressure_or_after_a_long_pause() {
    let mut fixture = Fixture::new(&DEFAULT_RULES);
    fixture.set_gauge(Gauge::MemoryPressure, 0);
    let decision = fixture.set_gauge(Gauge::MemoryPressure, 12_000);
    assert_eq!((decision.slots, decision.memory), (0, Memory::RELEASE_ALL));
    fixture.set_gauge(Gauge::MemoryPressure, 0);
    assert_eq!(fixture.run_for(Span::minutes(9)).slots, 4);
    fixture.set_fact(Fact::InCall, true);
    assert_eq!(fixture.run_for(Span::seconds(599)).memory, Memory::KEEP_ALL);
    assert_eq!(fixture.run_for(Span::seconds(1)).memory, Memory::RELEASE_CHECKPOINTED);
}

#[test]
fn each_default_rule_triggers_and_releases() {
    // The first reading triggers the rule, and the second releases it.
    let facts = [
        ("battery", Fact::OnBattery),
        ("full-screen", Fact::FullScreen),
        ("call", Fact::InCall),
        ("metered", Fact::Metered),
    ];
    let gauges = [
        ("heat", Gauge::Temperature, [86_000, 74_000]),
        ("memory", Gauge::MemoryPressure, [11_000, 1_000]),
        ("free-memory", Gauge::FreeMemory, [511 * MEBIBYTE, 1_025 * MEBIBYTE]),
        ("free-disk", Gauge::FreeDisk, [1_023 * MEBIBYTE, 2_049 * MEBIBYTE]),
    ];
    let fact_cases = facts.map(|(name, fact)| {
        (name, vec![Reading::Fact(fact.clone(), true), Reading::Fact(fact, false)])
    });
    let gauge_cases = gauges.map(|(name, gauge, values)| {
        (name, values.map(|value| Reading::Gauge(gauge.clone(), value)).to_vec())
    });
    let all: BTreeMap<&str, Vec<Reading>> = fact_cases.into_iter().chain(gauge_cases).collect();
    let names: BTreeSet<&str> = DEFAULT_RULES.iter().map(|(name, _)| *name).collect();
    assert_eq!(all.keys().copied().collect::<BTreeSet<_>>(), names);

    for (name, reading) in all {
        let mut fixture = Fixture::new(&DEFAULT_RULES);
        fixture.tick();
        let restricts_network = matches!(name, "metered" | "free-disk");
        let triggered = fixture.apply(&reading[0]);
        let (slots, no_network) = if restricts_network { (4, rule(name)) } else { (0, None) };
        assert_eq!((triggered.slots, triggered.no_network), (slots, no_network), "{name}");
        assert_eq!(triggered.reason, if restricts_network { None } else { rule(name) }, "{name}");
        fixture.apply(&reading[1]);
        let after = fixture.run_for(Span::minutes(1));
        assert_eq!((after.slots, after.fetches, after.reason), (4, true, None), "{name}");
    }
}

#[test]
fn metered_network_allows_computing_but_no_fetching() {
    let mut fixture = Fixture::new(&DEFAULT_RULES);
    let decision = fixture.set_fact(Fact::Metered, true);
    assert_eq!((decision.slots, decision.fetches), (4, false));
    assert_eq!(decision.no_network, rule("metered"));
    fixture.wait_reason = Some(Reason::NoWork);
    fixture.run_for(Span::minutes(5));
    let spans = fixture.governor.tally().day(MONDAY).unwrap().spans();
    let waited = Use::Waited(rule("metered").unwrap());
    assert!(spans.into_iter().any(|(used, span)| *used == waited && span == Span::minutes(5)));
}

#[test]
fn network_budget_blocks_transfers_until_the_next_day() {
    let limits = Limits { network_day_bytes: Some(1_000), ..Limits::gentle(16 * GIBIBYTE) };
    let mut fixture = Fixture::with_limits(limits, &[]);
    fixture.tick();
    fixture.governor.moved(999);
    assert_eq!(fixture.tick().no_network, None);
    fixture.governor.moved(1);
    assert_eq!(fixture.tick().no_network, Some(Reason::NetworkBudget));
    assert_eq!(fixture.run_in_steps(Span::hours(24), Span::minutes(1)).no_network, None);
}

#[test]
fn disk_budget_pauses_until_the_next_day() {
    let limits = Limits { disk_day_bytes: Some(1_000), ..Limits::gentle(16 * GIBIBYTE) };
    let mut fixture = Fixture::with_limits(limits, &[]);
    fixture.tick();
    fixture.governor.wrote(999);
    assert_eq!(fixture.tick().slots, 4);
    fixture.governor.wrote(1);
    let decision = fixture.tick();
    assert_eq!((decision.slots, decision.fetches, decision.no_downloads), (0, false, true));
    assert_eq!(
        (decision.reason, decision.stop),
        (Some(Reason::DiskBudget), Stop::AFTER_CHECKPOINT)
    );
    assert_eq!(decision.no_network, None, "uploads are still allowed");
    let decision = fixture.run_in_steps(Span::hours(24), Span::minutes(1));
    assert_eq!((decision.slots, decision.no_downloads), (4, false));
}

#[test]
fn commands_take_priority_and_apply_immediately() {
    let mut fixture = Fixture::new(&DEFAULT_RULES);
    fixture.tick();
    let decision = fixture.set_command(ControlCommand::Pause);
    assert_eq!((decision.reason, decision.stop), (Some(Reason::Paused), Stop::AtOnce));
    fixture.user_input();
    assert_eq!(fixture.run_for(Span::hours(5)).reason, Some(Reason::Paused));
    assert_eq!(fixture.set_command(ControlCommand::Resume).slots, 4, "without a wait");

    fixture.set_command(ControlCommand::Snooze(Span::minutes(2)));
    assert_eq!(fixture.run_for(Span::seconds(119)).reason, Some(Reason::Snoozed));
    assert_eq!(fixture.governor.explain(), "paused: snoozed for another 1 s");
    assert_eq!(fixture.run_for(Span::seconds(1)).slots, 4);

    let decision = fixture.set_command(ControlCommand::Finish);
    assert_eq!((decision.slots, decision.fetches), (4, false));
}

#[test]
fn resume_reports_a_rule_that_still_pauses() {
    let mut fixture = Fixture::new(&DEFAULT_RULES);
    fixture.set_command(ControlCommand::Pause);
    fixture.set_fact(Fact::OnBattery, true);
    assert_eq!(fixture.set_command(ControlCommand::Resume).reason, rule("battery"));
}

#[test]
fn network_usage_is_reported_and_tallied() {
    let limits = Limits { network_day_bytes: Some(1_000), ..Limits::gentle(16 * GIBIBYTE) };
    let mut fixture = Fixture::with_limits(limits, &[]);
    fixture.tick();
    fixture.governor.moved(1_000);
    assert_eq!(fixture.tick().no_network, Some(Reason::NetworkBudget));
    assert_eq!(fixture.governor.network_today(), (1_000, Some(1_000)));
    assert_eq!(fixture.governor.tally().day(MONDAY).unwrap().moved_bytes(), 1_000);
    fixture.governor.adopt(Limits { network_day_bytes: None, ..limits }, Vec::new());
    assert_eq!(fixture.tick().no_network, None, "the limit was lifted");
}

#[test]
fn peer_traffic_is_tallied() {
    let mut fixture = Fixture::new(&[]);
    let exchanged = Exchanged { given_bytes: 7, taken_bytes: 9 };
    fixture.governor.exchanged(exchanged);
    fixture.governor.exchanged(exchanged);
    fixture.tick();
    fixture.tick();
    let today = fixture.governor.tally().day(MONDAY).unwrap().exchanged();
    assert_eq!(today, Exchanged { given_bytes: 14, taken_bytes: 18 });
    assert_eq!(fixture.governor.tally().exchanged(), today);
}

#[test]
fn energy_is_measured_or_estimated() {
    let mut fixture = Fixture::new(&[]);
    fixture.run_for(Span::hours(1));
    let energy =
        |fixture: &Fixture| fixture.governor.tally().day(MONDAY).unwrap().energy().to_string();
    assert_eq!(energy(&fixture), "20 Wh", "four cores of 5 W");
    fixture.governor.set_core_power(Power::watts(10));
    fixture.run_for(Span::hours(1));
    assert_eq!(energy(&fixture), "60 Wh", "configured core power");
    fixture.readings.set_gauge(Gauge::Power, 30_000);
    fixture.tick();
    fixture.run_for(Span::hours(1));
    assert_eq!(energy(&fixture), "90 Wh", "measured CPU power");
    fixture.set_command(ControlCommand::Pause);
    fixture.run_for(Span::hours(1));
    assert_eq!(energy(&fixture), "90 Wh", "a pause uses no energy");
}

#[test]
fn new_limits_and_rules_apply_immediately() {
    let mut fixture = Fixture::new(&[("night", "when 00:00-06:00 pause")]);
    assert_eq!(fixture.tick().reason, rule("night"));
    fixture.governor.adopt(Limits::gentle(16 * GIBIBYTE), Vec::new());
    assert_eq!(fixture.tick().slots, 4);
}

#[test]
fn sensor_list_includes_unknown_values() {
    let mut fixture = Fixture::new(&[("blender", "when program \"blender\" runs pause")]);
    fixture.readings.set_gauge(Gauge::Temperature, 61_549);
    fixture.readings.set_gauge(Gauge::FreeMemory, 11_264_500);
    fixture.tick();
    let values: BTreeMap<_, _> = fixture.governor.sensor_values().into_iter().collect();
    let value_of = |name: &str| values[name].as_deref();
    assert_eq!(value_of("temperature"), Some("61.5 °C"));
    assert_eq!(value_of("free memory"), Some("11 GiB"));
    assert_eq!((value_of("on battery"), value_of("metered")), (Some("no"), None));
    assert_eq!(value_of("program \"blender\" runs"), None);
}

#[test]
fn unknown_activity_counts_as_in_use() {
    let mut fixture = Fixture::new(&[("heat", "when temperature > 80 pause")]);
    fixture.readings = Default::default();
    assert_eq!(fixture.tick().reason, Some(Reason::ACTIVITY_UNKNOWN));
    let explanation = fixture.governor.explain();
    assert!(explanation.starts_with("paused: cannot detect user activity"), "{explanation}");
    let inactive = fixture.governor.inactive_rules();
    assert_eq!(inactive, ["rule `heat` is inactive: no sensor for temperature"]);
}

#[test]
fn sleep_is_tallied_as_waiting() {
    let mut fixture = Fixture::new(&[]);
    fixture.run_for(Span::minutes(10));
    fixture.advance(Span::hours(8));
    fixture.tick();
    let day = fixture.governor.tally().day(MONDAY).unwrap();
    assert_eq!(day.sentence(), "you donated 10 min; waited 8 h for the machine to wake up");
}

#[test]
fn rule_can_use_a_custom_sensor() {
    let mut fixture = Fixture::new(&[("cost", "when sensor \"price\" > 0.3 pause until < 0.25")]);
    let price = Gauge::Sensor("price".into());
    assert_eq!(fixture.set_gauge(price.clone(), 280).slots, 4);
    assert_eq!(fixture.set_gauge(price.clone(), 310).reason, rule("cost"));
    fixture.run_for(Span::minutes(1));
    assert_eq!(fixture.set_gauge(price.clone(), 280).slots, 0);
    assert_eq!(fixture.set_gauge(price, 249).slots, 4);
}
