//! Decides which axes a stage inherits if its sources have parameters in common.
//!
//! The order of the inputs never decides which units exist: a source's unit is either read, or is
//! one that the stage only looks up, or the stage is refused.

use std::collections::BTreeSet;

use crate::job::manifest::axis::texts;
use crate::job::manifest::parameters;
use crate::job::manifest::{Axis, Table, Values};

/// The number of parameters that identify a unit in a message.
const PARAMETERS_SHOWN: usize = 8;

/// An axis that an input would give the stage.
#[derive(Clone, Debug)]
pub(super) struct Candidate {
    /// The input's position in the plan.
    pub(super) input: usize,
    pub(super) axis: Axis,
    pub(super) is_optional: bool,
    pub(super) gathers: bool,
}

/// Why an input does not fit the others.
pub(super) enum Conflict {
    /// Two different axes have this name.
    Name(String),
    /// No unit would read the source's unit with these parameters.
    Unread(String),
}

/// Returns the axes to inherit, or else an input and its conflict. The stage already has `own`. In
/// a trial, the candidates' values are only examples.
pub(super) fn select(
    own: &[&Axis],
    candidates: &[Candidate],
    is_trial: bool,
) -> Result<Vec<Axis>, (usize, Conflict)> {
    let (mut chosen, mut others) = (Vec::<Candidate>::new(), Vec::new());
    for (at, candidate) in candidates.iter().enumerate() {
        let present = || own.iter().copied().chain(chosen.iter().map(|it| &it.axis));
        let is_new = |it: &Candidate| !present().any(|axis| overlaps(axis, &it.axis));
        let is_replaced =
            candidates[at + 1..].iter().any(|it| is_new(it) && it.replaces(candidate));
        let is_looked_up = !candidate.gathers && !is_new(candidate);
        if is_replaced || is_looked_up || covers(present(), &candidate.axis) {
            others.push(candidate);
        } else if present().any(|axis| axis.name == candidate.axis.name) {
            return Err((candidate.input, Conflict::Name(candidate.axis.name.clone())));
        } else {
            chosen.push(candidate.clone());
        }
    }
    for other in others.into_iter().filter(|_| !is_trial) {
        for candidate in chosen.iter_mut().filter(|it| overlaps(&it.axis, &other.axis)) {
            candidate.merge(other).map_err(|unit| (other.input, Conflict::Unread(unit)))?;
        }
    }
    Ok(chosen.into_iter().map(|it| it.axis).collect())
}

/// Lists a unit's first parameters, for a message.
pub(super) fn describe<'a>(values: impl Iterator<Item = (&'a str, &'a str)>) -> String {
    let values: Vec<String> =
        values.take(PARAMETERS_SHOWN).map(|(name, it)| format!("{name} = {it:?}")).collect();
    if values.is_empty() { "no parameters".to_owned() } else { values.join(", ") }
}

impl Candidate {
    /// Whether it has all parameters of `other` and more, or is required where that is optional.
    fn replaces(&self, other: &Self) -> bool {
        match (covers([&self.axis], &other.axis), covers([&other.axis], &self.axis)) {
            (true, false) => true,
            (false, true) => false,
            (is_same, _) => {
                let may_look_up = !other.gathers && overlaps(&self.axis, &other.axis);
                (is_same || may_look_up) && other.is_optional && !self.is_optional
            }
        }
    }

    /// Adds the values that only `other` has, if they are equals. Otherwise returns one of those
    /// values if dropping it would be a surprise.
    fn merge(&mut self, other: &Self) -> Result<(), String> {
        if self.axis == other.axis {
            return Ok(());
        }
        let titles: Vec<&str> = self.axis.titles().filter(|it| other.axis.defines(it)).collect();
        let mut known: BTreeSet<Vec<String>> = rows(&self.axis, &titles).collect();
        let has_match = rows(&other.axis, &titles).any(|row| known.contains(&row));
        let unread: Vec<Vec<String>> =
            rows(&other.axis, &titles).filter(|row| known.insert(row.clone())).collect();
        let Some(first) = unread.first() else { return Ok(()) };
        let is_covered = covers([&self.axis], &other.axis);
        let is_same = is_covered && covers([&other.axis], &self.axis);
        let may_drop = match (self.is_optional, other.is_optional) {
            (true, false) => false,
            (false, true) if has_match || self.axis.length() == 0 => true,
            _ => is_covered && !is_same,
        };
        if may_drop {
            return Ok(());
        }
        let unit = describe(titles.iter().copied().zip(first.iter().map(String::as_str)));
        let is_equal = is_same && self.is_optional == other.is_optional;
        self.axis = extended(&self.axis, unread).filter(|_| is_equal).ok_or(unit)?;
        Ok(())
    }
}

/// Whether `axes` have all parameters of `axis`.
fn covers<'a>(axes: impl IntoIterator<Item = &'a Axis, IntoIter: Clone>, axis: &Axis) -> bool {
    let axes = axes.into_iter();
    axis.titles().all(|title| axes.clone().any(|other| other.defines(title)))
}

fn overlaps(a: &Axis, b: &Axis) -> bool {
    b.titles().any(|title| a.defines(title))
}

/// The values of these parameters at each position of an axis.
pub(super) fn rows<'a>(axis: &'a Axis, titles: &'a [&str]) -> impl Iterator<Item = Vec<String>> {
    (0..axis.values.count()).map(move |position| {
        let values = texts(&[(axis, position)]);
        let value = |title: &&str| parameters::value(&values, title).unwrap_or_default().to_owned();
        titles.iter().map(value).collect()
    })
}

/// The axis with more rows, or `None` if it would be too large.
fn extended(axis: &Axis, more: Vec<Vec<String>>) -> Option<Axis> {
    let titles: Vec<&str> = axis.titles().collect();
    let cells = rows(axis, &titles).chain(more).flatten();
    let values = match &axis.values {
        Values::Table(table) => {
            let cells = cells.map(|cell| cell + "\0").collect();
            Values::Table(Table::new(table.columns().to_vec(), cells).ok()?)
        }
        Values::List(_) | Values::Range { .. } | Values::Files(_) => Values::List(cells.collect()),
    };
    Some(Axis { name: axis.name.clone(), values })
}
