//! Groups a stage's failed units by cause, and finds the parameter values that each group shares.

use std::borrow::Cow;
use std::collections::BTreeSet;

use super::cause::{Cause, CauseKind};
use super::parameter::{Parameter, number};
use super::record::Stage;
use super::selection::spread;
use crate::base::id::JobId;
use crate::base::natural::natural_cmp;
use crate::base::text::sanitise;
use crate::base::time::Span;
use crate::unit::logs::Logs;
use crate::unit::{FailReason, WorkUnit};

/// Beyond this many groups in a stage, details are ignored. Beyond twice as many, headlines too.
const DETAILED_MAX: usize = 10;

const EXAMPLES_MAX: usize = 5;

/// The number of parameters that are examined, and of values that are named for each.
const PARAMETERS_MAX: usize = 32;
const VALUES_MAX: usize = 3;
const VALUE_CHARS_MAX: usize = 60;

/// The number of a parameter's values from which the share of a range is estimated.
const SAMPLE: u32 = 500;

/// The failed units of one stage that have the same cause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailureGroup {
    /// The stage's job.
    pub job: JobId,
    /// The cause of its first unit.
    pub cause: Cause,
    /// The number of its units.
    pub count: u32,
    /// The indices of the first ones.
    pub examples: Vec<u32>,
    /// What their parameters have in common, such as `mode = fast` or `dt from 0.5 to 2`.
    pub shared: Vec<String>,
    /// The whole error of its first unit.
    pub message: String,
    /// The logs of that unit.
    pub logs: Option<Logs>,
    /// The highest limits of CPU time and memory that its units had.
    pub limits: (Span, u64),
}

/// The groups of one stage so far.
#[derive(Debug, Default)]
pub(super) struct Failures(Vec<Group>);

#[derive(Debug)]
struct Group {
    /// The headline and the detail's pattern. Either is `None` in a group that takes any.
    key: (Option<String>, Option<String>),
    public: FailureGroup,
    seen: Vec<Seen>,
}

/// The values that a parameter has in a group.
#[derive(Clone, Debug, Default)]
struct Seen {
    /// At most one more than [`VALUES_MAX`].
    values: BTreeSet<String>,
    /// The smallest and the largest number, each with its text.
    range: Option<[(f64, String); 2]>,
    has_text: bool,
}

impl Failures {
    pub(super) fn add(&mut self, stage: &Stage, unit: &WorkUnit, reason: &FailReason) {
        let (index, logs) = (unit.id.index, Stage::logs(unit).map(|(logs, _)| logs));
        let parameters = Parameter::all(&stage.manifest).into_iter().take(PARAMETERS_MAX);
        let values: Vec<Cow<'_, str>> = parameters.map(|it| it.of_unit(index)).collect();
        let mut cause = Cause::new(reason, logs);
        let pattern = cause.pattern(values.iter().map(AsRef::as_ref));
        let mut key = (Some(cause.headline.clone()), Some(pattern));
        let is_new = |groups: &[Group], key: &_| groups.iter().all(|it| it.key != *key);
        if cause.kind == CauseKind::Program {
            if self.0.len() >= DETAILED_MAX && is_new(&self.0, &key) {
                (key.1, cause.detail) = (None, "with various messages".to_owned());
            }
            if self.0.len() >= 2 * DETAILED_MAX && is_new(&self.0, &key) {
                (key.0, cause.headline) = (None, "other causes".to_owned());
            }
        }
        let limits = stage.limits(Some(unit));
        if is_new(&self.0, &key) {
            let (count, examples, shared) = Default::default();
            let (job, message, logs) = (stage.job.id, reason.to_string(), logs.cloned());
            let public =
                FailureGroup { job, cause, count, examples, shared, message, logs, limits };
            self.0.push(Group {
                key: key.clone(),
                public,
                seen: vec![Seen::default(); values.len()],
            });
        }
        let Some(Group { public, seen, .. }) = self.0.iter_mut().find(|it| it.key == key) else {
            return;
        };
        public.count += 1;
        public.examples.extend((public.examples.len() < EXAMPLES_MAX).then_some(index));
        public.limits = (public.limits.0.max(limits.0), public.limits.1.max(limits.1));
        seen.iter_mut().zip(&values).for_each(|(seen, value)| seen.add(value));
    }

    pub(super) fn finish(self, stage: &Stage) -> impl Iterator<Item = FailureGroup> {
        let parameters = Parameter::all(&stage.manifest);
        self.0.into_iter().map(move |Group { public, seen, .. }| {
            let described = seen.iter().zip(&parameters);
            let shared =
                described.filter_map(|(seen, it)| seen.describe(it, public.count)).collect();
            FailureGroup { shared, ..public }
        })
    }
}

impl Seen {
    fn add(&mut self, value: &str) {
        if self.values.len() <= VALUES_MAX && !self.values.contains(value) {
            self.values.insert(value.to_owned());
        }
        let Some(number) = number(value) else {
            self.has_text = true;
            return;
        };
        let entry = || (number, value.to_owned());
        match &mut self.range {
            Some([min, _]) if number < min.0 => *min = entry(),
            Some([_, max]) if number > max.0 => *max = entry(),
            Some(_) => {}
            None => self.range = Some([entry(), entry()]),
        }
    }

    /// Describes the values of a group of `count` units, if they set it apart from the others.
    fn describe(&self, parameter: &Parameter<'_>, count: u32) -> Option<String> {
        let (name, positions) = (parameter.name, spread(parameter.place.count, SAMPLE));
        if self.values.len() <= VALUES_MAX {
            let is_other = |it: &u32| !self.values.contains(&*parameter.at(*it));
            // A few units with as many values have nothing in common.
            let is_shared = count == 1 || count as usize > self.values.len();
            let mut values: Vec<_> =
                self.values.iter().map(|it| sanitise(it, VALUE_CHARS_MAX)).collect();
            values.sort_by(|a, b| match number(a).zip(number(b)) {
                Some((a, b)) if !self.has_text => a.total_cmp(&b),
                _ => natural_cmp(a, b),
            });
            if is_shared {
                return positions
                    .iter()
                    .any(is_other)
                    .then(|| format!("{name} = {}", values.join(", ")));
            }
        }
        let [min, max] = self.range.as_ref().filter(|_| !self.has_text)?;
        let numbers = positions.iter().filter_map(|it| parameter.number_at(*it));
        let share = numbers.filter(|it| (min.0..=max.0).contains(it)).count() as f64
            / positions.len() as f64;
        // The chance that as many random units lie in a range of that width.
        let chance = f64::from(count) * share.powf(f64::from(count - 1));
        let [min, max] = [min, max].map(|(_, text)| sanitise(text, VALUE_CHARS_MAX));
        (share <= 0.9 && chance < 0.1).then(|| format!("{name} from {min} to {max}"))
    }
}
