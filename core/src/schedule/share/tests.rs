//! Tests of stride scheduling on a simulated machine.

use super::*;

/// A machine that runs units of 1 to 7 minutes, each estimated at 4 minutes.
struct Machine {
    shares: Shares<char>,
    slots: Vec<Option<Run>>,
    run_count: u64,
    usage: BTreeMap<char, u64>,
}

struct Run {
    project: char,
    charge: Charge,
    used: u64,
    duration: u64,
}

const EXPECTED: Span = Span::minutes(4);

impl Machine {
    fn new(slots: usize, shares: &[(char, u32)]) -> Self {
        let mut machine = Self {
            shares: Shares::default(),
            slots: (0..slots).map(|_| None).collect(),
            run_count: 0,
            usage: BTreeMap::new(),
        };
        for (project, share) in shares {
            machine.shares.set(*project, *share, Span::ZERO);
        }
        machine
    }

    /// Runs for `minutes`, and returns the minutes that each project received. `active` lists the
    /// projects with work, and `ready` those whose work is downloaded.
    fn run(&mut self, minutes: u32, active: &str, ready: &str) -> BTreeMap<char, u64> {
        self.usage.clear();
        for _ in 0..minutes {
            self.shares.set_active(&active.chars().collect());
            self.fill(ready);
            self.slots.iter_mut().flatten().for_each(|run| run.used += 1);
            self.charge_minute();
        }
        self.usage.clone()
    }

    fn fill(&mut self, ready: &str) {
        for slot in self.slots.iter_mut().filter(|slot| slot.is_none()) {
            let Some(project) = self.shares.next(ready.chars()) else { return };
            let charge = self.shares.begin(&project, EXPECTED);
            self.run_count += 1;
            *slot = Some(Run { project, charge, used: 0, duration: 1 + self.run_count * 5 % 7 });
        }
    }

    fn charge_minute(&mut self) {
        for slot in &mut self.slots {
            let Some(run) = slot else { continue };
            let used = Span(run.used * 60_000);
            *self.usage.entry(run.project).or_default() += 1;
            if run.used < run.duration {
                self.shares.charge(&run.project, &mut run.charge, used);
            } else if let Some(run) = slot.take() {
                self.shares.end(&run.project, run.charge, used);
            }
        }
    }
}

#[track_caller]
fn assert_near(usage: &BTreeMap<char, u64>, project: char, expected: u64) {
    let actual = usage.get(&project).copied().unwrap_or(0);
    assert!(actual.abs_diff(expected) <= 14, "{project}: {actual}, expected {expected}: {usage:?}");
}

#[test]
fn time_is_proportional_to_shares_regardless_of_unit_length() {
    for slots in [1, 2, 3, 8] {
        let mut machine = Machine::new(slots, &[('a', 1), ('b', 2), ('c', 5)]);
        let usage = machine.run(2_000, "abc", "abc");
        for (project, share) in [('a', 1), ('b', 2), ('c', 5)] {
            assert_near(&usage, project, 250 * share * slots as u64);
        }
    }
}

#[test]
fn simultaneously_free_slots_are_split_among_projects() {
    let mut machine = Machine::new(4, &[('a', 1), ('b', 1)]);
    machine.run(1, "ab", "ab");
    assert_eq!((machine.usage[&'a'], machine.usage[&'b']), (2, 2));
}

#[test]
fn idle_project_accumulates_no_claim() {
    let mut machine = Machine::new(2, &[('a', 1), ('b', 1)]);
    machine.run(1_000, "a", "a");
    let usage = machine.run(100, "ab", "ab");
    assert_near(&usage, 'a', 100);
    // The same holds after a period in which no project had work.
    machine.run(1_000, "b", "b");
    machine.run(100, "", "");
    assert_near(&machine.run(100, "ab", "ab"), 'b', 100);
}

#[test]
fn downloading_project_catches_up_afterwards() {
    let mut machine = Machine::new(1, &[('a', 1), ('b', 1)]);
    let usage = machine.run(100, "ab", "a");
    assert_eq!(usage.keys().collect::<Vec<_>>(), [&'a']);
    let usage = machine.run(100, "ab", "ab");
    assert_near(&usage, 'b', 100);
}

#[test]
fn zero_share_runs_only_when_no_other_project_is_ready() {
    let mut machine = Machine::new(1, &[('a', 0), ('b', 1)]);
    assert_eq!(machine.run(50, "ab", "ab").keys().collect::<Vec<_>>(), [&'b']);
    assert_near(&machine.run(50, "ab", "a"), 'a', 50);
    assert_eq!(machine.shares.next("z".chars()), None);
}

#[test]
fn excess_usage_is_restored_after_a_restart() {
    let mut machine = Machine::new(1, &[('a', 2), ('b', 1)]);
    machine.run(100, "ab", "a");
    let ahead = machine.shares.ahead(&'a');
    assert!(ahead >= Span::minutes(90), "{ahead}");
    assert_eq!(machine.shares.ahead(&'b'), Span::ZERO);

    let mut restarted = Machine::new(1, &[('b', 1)]);
    restarted.shares.set('a', 2, ahead);
    // Project `b` is due a third of both periods together.
    assert_near(&restarted.run(150, "ab", "ab"), 'b', (100 + 150) / 3);
}
