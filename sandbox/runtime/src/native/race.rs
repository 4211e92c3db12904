//! Chooses among the forms of a program, which give equal results, by timing them as it runs.
//!
//! A program's speed varies between its phases, so a *trial* of another form is compared only with
//! the period just before it. Trials that lose become rare, and one that wins is soon checked
//! again.

/// The longest interval between trials, in periods. A form that takes twice as long then costs
/// 1.6 %.
const INTERVAL_MAX: u32 = 64;

/// The periods before the first trial. A period can be a whole unit, so a short job must not spend
/// much of its time on a trial.
const INTERVAL_FIRST: u32 = 10;

/// The default form stays unless another takes at most this share of its time.
const MARGIN: f64 = 0.9;

/// A choice between two forms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Choice {
    /// The optimising tier instead of wasmtime.
    Optimised,
    /// Products of floats through doubles.
    Doubles,
}

impl Choice {
    const ALL: [Self; 2] = [Self::Optimised, Self::Doubles];

    fn is_default(self) -> bool {
        self == Self::Optimised
    }
}

/// The state of one choice.
#[derive(Clone, Copy, Debug)]
struct Contest {
    is_chosen: bool,
    interval: u32,
    /// The periods until the next trial.
    wait: u32,
}

/// The *paces* of two adjacent periods: their CPU time per unit of work.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Comparison {
    pub(crate) choice: Choice,
    pub(crate) with: f64,
    pub(crate) without: f64,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Race {
    /// `None` for a choice that the program does not have.
    contests: [Option<Contest>; 2],
    /// The choice that the current period reverses, and the pace of the period before.
    trial: Option<(Choice, f64)>,
}

impl Race {
    pub(crate) fn add(&mut self, choice: Choice) {
        let contest = Contest {
            is_chosen: choice.is_default(),
            interval: INTERVAL_FIRST,
            wait: INTERVAL_FIRST,
        };
        self.contests[choice as usize] = Some(contest);
    }

    pub(crate) fn has_choices(&self) -> bool {
        self.contests.iter().any(Option::is_some)
    }

    /// Whether the current period has this form.
    pub(crate) fn uses(&self, choice: Choice) -> bool {
        let is_reversed = self.trial.is_some_and(|(tried, _)| tried == choice);
        self.contests[choice as usize].is_some_and(|it| it.is_chosen != is_reversed)
    }

    /// Postpones the current trial, because its period cannot be compared.
    pub(crate) fn interrupt(&mut self) {
        self.trial = None;
    }

    /// Ends a period. Returns the result if it was a trial.
    pub(crate) fn record(&mut self, pace: f64) -> Option<Comparison> {
        let Some((choice, before)) = self.trial.take() else {
            self.contests.iter_mut().flatten().for_each(|it| it.wait = it.wait.saturating_sub(1));
            let is_due = |it: &Choice| self.contests[*it as usize].is_some_and(|it| it.wait == 0);
            self.trial = Choice::ALL.into_iter().find(is_due).map(|choice| (choice, pace));
            return None;
        };
        let contest = self.contests[choice as usize].as_mut()?;
        let (with, without) = if contest.is_chosen { (before, pace) } else { (pace, before) };
        let margin = if contest.is_chosen == choice.is_default() { MARGIN } else { 1.0 };
        let wins = pace < before * margin;
        contest.is_chosen ^= wins;
        contest.interval = if wins { 1 } else { INTERVAL_MAX.min(2 * contest.interval) };
        contest.wait = contest.interval;
        Some(Comparison { choice, with, without })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The mean pace of 2,000 periods. `pace` gets the period, and the forms of both choices.
    fn mean_pace(pace: impl Fn(u32, [bool; 2]) -> f64) -> f64 {
        let mut race = Race::default();
        Choice::ALL.into_iter().for_each(|choice| race.add(choice));
        let run = |period| {
            let pace = pace(period, Choice::ALL.map(|choice| race.uses(choice)));
            race.record(pace);
            pace
        };
        (0..2_000).map(run).sum::<f64>() / 2_000.0
    }

    fn factor(is_used: bool, factor: f64) -> f64 {
        if is_used { factor } else { 1.0 }
    }

    #[test]
    fn fastest_combination_is_found_at_little_cost() {
        for (tier, doubles) in [(0.7, 2.0), (0.7, 0.6), (1.5, 2.0), (1.5, 0.6)] {
            let mean = mean_pace(|_, [a, b]| factor(a, tier) * factor(b, doubles));
            let best = f64::min(tier, 1.0) * f64::min(doubles, 1.0);
            assert!(mean < 1.03 * best, "{tier} {doubles}: {mean}");
        }
    }

    #[test]
    fn choice_follows_the_phases_of_a_program() {
        let has_subnormals = |period| (500..1_500).contains(&period);
        let mean = mean_pace(|period, [_, doubles]| match doubles {
            true => 2.0,
            false => factor(has_subnormals(period), 4.0),
        });
        assert!(mean < 1.1 * 1.5, "{mean}");
    }

    #[test]
    fn trial_reports_the_pace_of_both_forms() {
        let mut race = Race::default();
        assert!(!race.has_choices() && !race.uses(Choice::Optimised));
        race.add(Choice::Optimised);
        let mut run = |_| race.record(factor(race.uses(Choice::Optimised), 0.5));
        let expected = Comparison { choice: Choice::Optimised, with: 0.5, without: 1.0 };
        assert_eq!((0..40).filter_map(&mut run).collect::<Vec<_>>(), [expected; 2]);
    }
}
