//! Tests of rule parsing and evaluation.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::*;
use crate::base::time::Span;
use crate::worker::governor::hours::Day;
use crate::worker::governor::rule::watch::SILENCE_MAX;

/// 1970-01-05 was a Monday.
const MONDAY_NOON: LocalTime = LocalTime { day: Day(4), of_day: Span::hours(12) };

fn parse(text: &str) -> Result<Rule, RuleError> {
    let sensors = BTreeSet::from([Name::from("price")]);
    Rule::parse("it", text, &sensors)
}

/// Each rule's text, with the expected line, column and part of the error message.
const INVALID_RULES: &[(&str, usize, usize, &str)] = &[
    ("", 1, 1, "expected `when`, found the end"),
    ("if on battery pause", 1, 1, "expected `when`, found `if`"),
    ("when", 1, 5, "expected a sensor, a state, a day or a time, found the end"),
    ("when temprature > 80 pause", 1, 6, "unknown condition `temprature`"),
    ("when temprature > 80 pause", 1, 6, "temperature, fan, battery, load of others"),
    ("when free space < 1 GiB pause", 1, 6, "unknown condition `free`"),
    ("when monday pause", 1, 6, "unknown condition `monday`"),
    ("when sensor \"pryce\" > 3 pause", 1, 13, "unknown sensor \"pryce\""),
    ("when sensor price > 3 pause", 1, 13, "the sensor's name in quotation marks"),
    ("when sensor \"\" > 3 pause", 1, 13, "a name must be 1 to 128 bytes long"),
    ("when program \"a runs pause", 1, 14, "no closing `\"`"),
    ("when program \"a\" pause", 1, 18, "expected `runs`, found `pause`"),
    ("when temperature 80 pause", 1, 18, "expected `>` or `<`, found a number"),
    ("when temperature > pause", 1, 20, "expected a number, found `pause`"),
    ("when temperature >= 80 pause", 1, 19, "unexpected character `=`"),
    ("when temperature > 80 F pause", 1, 23, "`temperature` (°C, C, none), found `F`"),
    ("when free memory < 512 pause", 1, 24, "`free memory` (MiB, GiB, TiB), found no unit"),
    ("when free memory < 512 MB pause", 1, 24, "(MiB, GiB, TiB)"),
    ("when idle < 10 pause", 1, 16, "(s, min, h)"),
    ("when battery < 5 °C pause", 1, 18, "`battery` (%, none), found `°C`"),
    ("when sensor \"price\" > 3 cents pause", 1, 25, "(none)"),
    ("when battery < 150 % pause", 1, 16, "`battery` must be from 0 to 100"),
    ("when battery < -1 % pause", 1, 16, "`battery` must be from 0 to 100"),
    ("when temperature > 1000 pause", 1, 20, "`temperature` must be from 0 to 150"),
    ("when battery > 100 % pause", 1, 16, "is never true"),
    ("when battery < 0 pause", 1, 16, "is never true"),
    ("when temperature > 80.1234 pause", 1, 20, "invalid number `80.1234`"),
    ("when temperature > 80. pause", 1, 20, "invalid number `80.`"),
    ("when fan > 9999999999999 pause", 1, 12, "invalid number"),
    ("when temperature > 80", 1, 22, "`and`, `pause`, `use` or `no network`, found the end"),
    ("when temperature > 80 stop", 1, 23, "none), found `stop`"),
    ("when on battery stop", 1, 17, "`no network`, found `stop`"),
    ("when on batteries pause", 1, 6, "unknown condition `on`"),
    ("when not temperature > 80 pause", 1, 10, "expected a state, a day or a time"),
    ("when on battery or metered pause", 1, 20, "expected `unknown`, found `metered`"),
    ("when temperature > 80 pause until < 90", 1, 35, "after `> 80 °C`, write `until <"),
    ("when temperature > 80 pause until > 70", 1, 35, "write `until < 80 °C`"),
    ("when battery < 50 pause until < 60", 1, 31, "after `< 50 %`, write `until >"),
    ("when battery < 50 pause until > 40", 1, 31, "`until > 50 %`, or `>` a value"),
    ("when battery < 50 pause until > 100", 1, 31, "is never true"),
    ("when cpu pressure > 5 pause until < 0", 1, 35, "is never true"),
    ("when temperature > 80 pause until", 1, 34, "expected `>` or `<`, found the end"),
    ("when on battery pause until < 70", 1, 23, "comparison before it, found 0"),
    ("when fan > 9 and temperature > 80 pause until < 70", 1, 41, "comparison before it, found 2"),
    ("when temperature > 80 pause until < 70 now", 1, 40, "none), found `now`"),
    ("when on battery pause pause", 1, 23, "expected the end of the rule, found `pause`"),
    ("when 22:00 pause", 1, 12, "an end time, found `pause`"),
    ("when 22:00-pause", 1, 12, "expected an end time"),
    ("when 22:00-22:00 pause", 1, 6, "22:00-22:00 is empty"),
    ("when 25:00-26:00 pause", 1, 6, "`25:00` is not a time of day"),
    ("when 08:60-09:00 pause", 1, 6, "`08:60` is not a time of day"),
    ("when 24:01-25:00 pause", 1, 6, "`24:01` is not a time of day"),
    ("when 8:5-9:00 pause", 1, 6, "`8:5` is not a time of day"),
    ("when mon- pause", 1, 11, "expected a day"),
    ("when mon, pause", 1, 11, "expected a day or a time, found `pause`"),
    ("when on battery use 0 cores", 1, 21, "cores must be a whole number from 1 to 4096"),
    ("when on battery use 1.5 cores", 1, 21, "a whole number"),
    ("when on battery use 101 % of cpu", 1, 21, "1 to 100"),
    ("when on battery use 0 % of cores", 1, 21, "use `pause` to stop entirely"),
    ("when on battery use 50 %", 1, 25, "expected `of cores` or `of cpu`, found the end"),
    ("when on battery use half", 1, 21, "expected a number, found `half`"),
    ("when metered no", 1, 16, "expected `network`, found the end"),
    ("when on battery\n  and\n  hot pause", 3, 3, "unknown condition `hot`"),
];

#[test]
fn errors_report_position_and_cause() {
    let mut failures = Vec::new();
    for (text, line, column, message) in INVALID_RULES {
        let error = parse(text).unwrap_err();
        let is_at_position = (error.line, error.column) == (*line, *column);
        if !is_at_position || !error.to_string().contains(message) {
            failures.push(format!("{text}: expected {line}:{column}: {message}, got {error}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn rule_size_is_limited() {
    let problem = |text: &str| parse(text).unwrap_err().problem;
    let long = format!("when on battery {} pause", " ".repeat(RULE_BYTES_MAX));
    assert_eq!(problem(&long), Problem::TooLong(RULE_BYTES_MAX));
    let many = format!("when metered{} pause", " and metered".repeat(CONDITIONS_MAX));
    assert_eq!(problem(&many), Problem::TooMany(CONDITIONS_MAX));
    let many = format!("when mon{} pause", ", mon".repeat(CONDITIONS_MAX));
    assert_eq!(problem(&many), Problem::TooMany(CONDITIONS_MAX));
}

#[test]
fn valid_rules_parse_and_display_as_written() {
    for (text, action) in [
        ("when temperature > 80 pause until < 70", Action::Pause),
        ("when battery < 50 % or unknown pause", Action::Pause),
        ("when program \"blender\" runs pause", Action::Pause),
        ("when load of others > 2 use 1 cores", Action::Use(Cores::Count(1))),
        ("when in use use 25 % of cores", Action::Use(Cores::Percent(25))),
        ("when mon-fri 08:00-18:00, sat use 50 % of cpu", Action::CpuPercent(50)),
        ("when not fri-mon 22:00-6:00 and not on battery no network", Action::NoNetwork),
        ("when sensor \"price\" > -0.5 pause until < -1.25", Action::Pause),
        ("when free disk < 0.5 TiB and idle < 90 min no network", Action::NoNetwork),
    ] {
        let rule = parse(text).unwrap();
        assert_eq!((rule.to_string().as_str(), rule.action()), (text, action));
    }
    assert_eq!(parse("when\n in call\tpause ").unwrap().to_string(), "when in call pause");
}

/// Evaluates one rule in steps of a minute.
struct Fixture {
    watch: Watch,
    minute: u32,
    local: LocalTime,
}

impl Fixture {
    fn new(text: &str) -> Self {
        Self { watch: Watch::new(vec![parse(text).unwrap()]), minute: 0, local: MONDAY_NOON }
    }

    /// Advances a minute and evaluates the rule; `None` if a needed reading is missing.
    fn holds(&mut self, readings: &Readings) -> Option<bool> {
        self.minute += 1;
        self.watch.evaluate(Span::minutes(self.minute), self.local, readings);
        let is_inactive = self.watch.inactive_rules().count() == 1;
        (!is_inactive).then(|| self.watch.holding().count() == 1)
    }

    fn eval(&mut self, gauge: &Gauge, values: &[i64]) -> Vec<bool> {
        let reading = |value: &i64| {
            let mut readings = Readings::default();
            readings.set_gauge(gauge.clone(), *value);
            self.holds(&readings).unwrap()
        };
        values.iter().map(reading).collect()
    }
}

#[test]
fn rule_holds_until_its_release_point() {
    let values = [80_000, 80_001, 75_000, 70_000, 69_999, 75_000, 81_000];
    let holds =
        Fixture::new("when temperature > 80 pause until < 70").eval(&Gauge::Temperature, &values);
    assert_eq!(holds, [false, true, true, true, false, false, true]);

    let values = [20_000, 19_999, 49_000, 50_000, 50_001, 30_000];
    let holds = Fixture::new("when battery < 20 pause until > 50").eval(&Gauge::Battery, &values);
    assert_eq!(holds, [false, true, true, true, false, false]);
}

#[test]
fn without_until_the_gauge_has_a_margin() {
    let values = [81_000, 76_000, 75_001, 75_000, 79_000];
    let holds = Fixture::new("when temperature > 80 pause").eval(&Gauge::Temperature, &values);
    assert_eq!(holds, [true, true, true, false, false]);
    // A full battery always releases the rule.
    let holds =
        Fixture::new("when battery < 99 pause").eval(&Gauge::Battery, &[98_000, 99_500, 100_000]);
    assert_eq!(holds, [true, true, false]);
    // The margin shrinks with the threshold, so the release point stays above zero.
    let holds =
        Fixture::new("when load of others > 0.1 pause").eval(&Gauge::LoadOfOthers, &[150, 60, 50]);
    assert_eq!(holds, [true, true, false]);
}

#[test]
fn units_are_converted() {
    let mut fixture = Fixture::new("when free memory < 1.5 GiB pause until > 2 GiB");
    let holds = fixture.eval(&Gauge::FreeMemory, &[1_536_000, 1_535_999, 2_048_001]);
    assert_eq!(holds, [false, true, false]);
    let mut fixture = Fixture::new("when idle < 2 min pause");
    assert_eq!(fixture.eval(&Gauge::Idle, &[119_999, 120_000]), [true, false]);
}

#[test]
fn missing_reading_makes_the_rule_unknown() {
    let mut fixture = Fixture::new("when temperature > 80 pause");
    assert_eq!(fixture.holds(&Readings::default()), None);
    let mut fixture = Fixture::new("when not on battery pause");
    assert_eq!(fixture.holds(&Readings::default()), None);
    let mut fixture = Fixture::new("when temperature > 80 or unknown pause");
    assert_eq!(fixture.holds(&Readings::default()), Some(true));
}

#[test]
fn an_unknown_condition_matters_only_if_the_others_hold() {
    let mut fixture = Fixture::new("when metered and temperature > 80 pause");
    let mut readings = Readings::default();
    readings.set_fact(Fact::Metered, true);
    assert_eq!(fixture.holds(&readings), None);
    readings.set_fact(Fact::Metered, false);
    assert_eq!(fixture.holds(&readings), Some(false));
    readings.set_fact(Fact::Metered, true);
    readings.set_gauge(Gauge::Temperature, 90_000);
    assert_eq!(fixture.holds(&readings), Some(true));
}

#[test]
fn last_reading_counts_for_five_minutes() {
    let mut fixture = Fixture::new("when temperature > 80 pause");
    assert_eq!(fixture.eval(&Gauge::Temperature, &[90_000]), [true]);
    let silent: Vec<_> = (0..7).map(|_| fixture.holds(&Readings::default())).collect();
    assert_eq!(SILENCE_MAX, Span::minutes(5));
    let (retained, forgotten) = silent.split_at(5);
    assert!(retained.iter().all(|holds| *holds == Some(true)), "{silent:?}");
    assert_eq!(forgotten, [None, None]);
    // The hysteresis was reset, and 77 is below the threshold.
    assert_eq!(fixture.eval(&Gauge::Temperature, &[77_000]), [false]);
}

#[test]
fn time_windows_are_conditions() {
    let mut fixture = Fixture::new("when not mon-fri 18:00-08:00, sat sun pause");
    let mut at = |day, hour| {
        fixture.local = LocalTime { day: Day(4 + day), of_day: Span::hours(hour) };
        fixture.holds(&Readings::default()).unwrap()
    };
    let holds = [at(0, 7), at(0, 8), at(0, 18), at(1, 7), at(4, 12), at(5, 12), at(6, 23)];
    assert_eq!(holds, [true, true, false, false, true, false, false]);
}

#[test]
fn programs_and_sensors_are_distinguished_by_name() {
    let mut fixture = Fixture::new("when program \"blender\" runs and sensor \"price\" > 2 pause");
    let mut readings = Readings::default();
    readings.set_fact(Fact::Program(Arc::from("blender")), true);
    readings.set_gauge(Gauge::Sensor(Arc::from("price")), 2_001);
    assert_eq!(fixture.holds(&readings), Some(true));
    readings.set_fact(Fact::Program(Arc::from("blender")), false);
    readings.set_fact(Fact::Program(Arc::from("gimp")), true);
    assert_eq!(fixture.holds(&readings), Some(false));
}
