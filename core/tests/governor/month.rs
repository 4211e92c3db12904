//! Simulates a month of a laptop that is used by day, and checks the time accounting.

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::defaults::DEFAULT_RULES;
use manyhands_core::worker::governor::hours::Day;
use manyhands_core::worker::governor::reading::{Fact, Gauge};
use manyhands_core::worker::governor::reason::Reason;
use manyhands_core::worker::governor::tally::Use;

use crate::governor::fixture::{Fixture, MONDAY};

/// The design page, whose table must match this test.
const GOVERNOR: &str = include_str!("../../src/worker/governor/GOVERNOR.md");

const STEP: Span = Span::seconds(10);

/// Simulates one hour of the owner's routine: sleep, commuting, work, films and idle nights.
fn simulate_hour(fixture: &mut Fixture, day: u32, hour: u32) {
    let is_weekend = day % 7 >= 5;
    fixture.readings.set_fact(Fact::OnBattery, !is_weekend && matches!(hour, 7 | 18));
    fixture.readings.set_fact(Fact::FullScreen, is_weekend && matches!(hour, 20 | 21));
    fixture.readings.set_gauge(Gauge::Temperature, if hour == 15 { 90_000 } else { 60_000 });
    fixture.wait_reason = (hour == 3).then_some(Reason::COORDINATOR_UNREACHABLE);
    if hour == 4 {
        // The lid is closed.
        fixture.advance(Span::hours(1));
        fixture.tick();
        return;
    }
    for minute in 0..60 {
        if (9..17).contains(&hour) && !is_weekend && minute % 2 == 0 {
            fixture.readings.untouched_for(Span::ZERO);
        }
        fixture.run_in_steps(Span::minutes(1), STEP);
    }
}

#[test]
fn every_second_of_a_month_is_accounted_for() {
    let mut fixture = Fixture::new(&DEFAULT_RULES);
    fixture.tick();
    for day in 0..30 {
        for hour in 0..24 {
            simulate_hour(&mut fixture, day, hour);
        }
    }
    let tally = fixture.governor.tally();
    assert_eq!(tally.days().count(), 31, "30 days and the final midnight");
    for (day, totals) in tally.days().filter(|(day, _)| day.0 < MONDAY.0 + 30) {
        assert_eq!(totals.total(), Span::hours(24), "{day:?}");
    }

    let month = tally.sum(MONDAY, Day(MONDAY.0 + 30));
    assert_eq!(month.total(), Span::hours(30 * 24));
    // Hours 3, 4, 7, 15 and 18 and the films have their own reasons. The machine is in use on 22
    // working days from 9 to 17, except for the hot hour. That is detected one step late and lasts
    // three minutes past the last input at 16:58, giving 7 h 50 s a day. The rest is donated.
    assert_eq!(
        month.sentence(),
        "you donated 415 h 41 min; waited 154 h 18 min for the machine to become idle; \
         paused 44 h by rule `battery`; paused 30 h by rule `heat`; \
         waited 30 h for the coordinator; waited 30 h for the machine to wake up; \
         paused 16 h by rule `full-screen`"
    );
    for (used, span) in month.spans() {
        let label = match used {
            Use::Donated => "donated",
            Use::Waited(reason) => reason.words(),
        };
        let row = format!("| {label} | {} h {:02} min |", span.0 / 3_600_000, span.0 / 60_000 % 60);
        assert!(GOVERNOR.contains(&row), "GOVERNOR.md lacks the row {row}");
    }
    assert_eq!(month.core_time(), Span(month.donated().0 * 4));
}
