//! Selects units by state and parameter, and orders them.

use std::cmp::Ordering;
use std::str::FromStr;

use super::parameter::{Parameter, number};
use super::record::{Figures, Stage, UnitStatus};
use crate::base::natural::natural_cmp;
use crate::base::splitmix::mix;
use crate::job::manifest::parameters::is_same_name;
use crate::job::shape::GridAxis;

/// Why units cannot be selected as asked.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SelectionError {
    /// An unknown state.
    #[error(
        "`{0}` is not a state: use {all}",
        all = UnitStatus::ALL.map(UnitStatus::name).join(", ")
    )]
    State(String),
    /// A malformed condition.
    #[error("`{0}` is not a condition: write one such as n=5, n>=10 or name!=a")]
    Condition(String),
    /// No stage has this parameter. The second field describes those that there are.
    #[error("there is no parameter `{0}`; {1}")]
    Parameter(String, String),
    /// Neither a figure nor a parameter.
    #[error(
        "cannot sort by `{0}`: use {all}, or a parameter",
        all = FIGURES.map(|it| it.0).join(", ")
    )]
    Sort(String),
}

impl FromStr for UnitStatus {
    type Err = SelectionError;

    fn from_str(text: &str) -> Result<Self, SelectionError> {
        let name = match &*text.trim().to_lowercase().replace([' ', '_'], "-") {
            "running" | "open" => Self::InProgress.name().to_owned(),
            "finished" => Self::Done.name().to_owned(),
            "canceled" => Self::Cancelled.name().to_owned(),
            other => other.to_owned(),
        };
        let status = Self::ALL.into_iter().find(|it| it.name() == name);
        status.ok_or_else(|| SelectionError::State(text.to_owned()))
    }
}

/// A comparison of a parameter with a value, such as `n>=10`. Numbers compare by value, and texts
/// in natural order.
#[derive(Clone, Debug, PartialEq)]
pub struct Condition {
    name: String,
    /// Whether it holds for a smaller, an equal and a larger value.
    accepts: [bool; 3],
    value: String,
    number: Option<f64>,
}

const EQUAL: [bool; 3] = [false, true, false];

const OPERATORS: [(&str, [bool; 3]); 7] = [
    ("<=", [true, true, false]),
    (">=", [false, true, true]),
    ("!=", [true, false, true]),
    ("==", EQUAL),
    ("=", EQUAL),
    ("<", [true, false, false]),
    (">", [false, false, true]),
];

impl FromStr for Condition {
    type Err = SelectionError;

    fn from_str(text: &str) -> Result<Self, SelectionError> {
        let parse = || {
            let (name, rest) = text.split_at(text.find(['<', '>', '!', '='])?);
            let (operator, accepts) = OPERATORS.into_iter().find(|it| rest.starts_with(it.0))?;
            let (name, value) = (name.trim().to_owned(), rest[operator.len()..].trim().to_owned());
            (!name.is_empty()).then(|| Self { name, accepts, number: number(&value), value })
        };
        parse().ok_or_else(|| SelectionError::Condition(text.to_owned()))
    }
}

impl Condition {
    fn holds(&self, parameter: &Parameter<'_>, position: u32) -> bool {
        let text = || natural_cmp(parameter.at(position).trim(), &self.value);
        let order = match self.number.map(|bound| (parameter.number_at(position), bound)) {
            // Long integers, such as seeds, may differ although their floats are equal.
            Some((Some(value), bound)) if bound.abs() > 9e15 && (value - bound).abs() < 1.0 => {
                if self.value.contains(['.', 'e', 'E']) {
                    Ordering::Equal
                } else {
                    text()
                }
            }
            Some((Some(value), bound)) => value.partial_cmp(&bound).unwrap_or(Ordering::Equal),
            // A text is neither smaller nor larger than a number.
            Some((None, _)) => return self.accepts[0] && self.accepts[2],
            None => text(),
        };
        match order {
            Ordering::Less => self.accepts[0],
            Ordering::Equal => self.accepts[1],
            Ordering::Greater => self.accepts[2],
        }
    }

    /// Checks that some stage has the parameter.
    ///
    /// # Errors
    /// If none has.
    pub fn check(&self, stages: &[Stage]) -> Result<(), SelectionError> {
        let names = Stage::parameter_names(stages);
        if names.iter().any(|name| is_same_name(name, &self.name)) {
            return Ok(());
        }
        let known = match names.is_empty() {
            true => "the job has none".to_owned(),
            false => format!("the job has {}", names.join(", ")),
        };
        Err(SelectionError::Parameter(self.name.clone(), known))
    }
}

impl Stage {
    /// The names of the parameters of all these stages, each once.
    #[must_use]
    pub fn parameter_names(stages: &[Self]) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for parameter in stages.iter().flat_map(|stage| Parameter::all(&stage.manifest)) {
            if !names.iter().any(|name| name == parameter.name) {
                names.push(parameter.name.to_owned());
            }
        }
        names
    }

    /// The parameter with this name. An exact match is preferred.
    fn parameter(&self, name: &str) -> Option<Parameter<'_>> {
        let all = Parameter::all(&self.manifest);
        let exact = all.iter().find(|it| it.name == name);
        exact.or_else(|| all.iter().find(|it| is_same_name(it.name, name))).copied()
    }
}

/// The units of one stage whose parameters meet some conditions.
#[derive(Clone, Debug)]
pub struct Selection {
    /// For each parameter with a condition: which positions of its axis are selected.
    axes: Vec<(GridAxis, Vec<bool>)>,
}

impl Selection {
    /// All conditions must hold, except that one of several `=` on the same parameter suffices.
    /// Returns `None` if no unit can meet them.
    #[must_use]
    pub fn new(stage: &Stage, conditions: &[Condition]) -> Option<Self> {
        let mut axes = Vec::new();
        for (at, first) in conditions.iter().enumerate() {
            let is_same = |it: &&Condition| is_same_name(&it.name, &first.name);
            if conditions[..at].iter().any(|it| is_same(&it)) {
                continue;
            }
            let parameter = stage.parameter(&first.name)?;
            let (any, all): (Vec<_>, Vec<_>) =
                conditions.iter().filter(is_same).partition(|it| it.accepts == EQUAL);
            let is_selected = |position| {
                let holds = |it: &&Condition| it.holds(&parameter, position);
                (any.is_empty() || any.iter().any(holds)) && all.iter().all(holds)
            };
            let positions: Vec<bool> = (0..parameter.place.count).map(is_selected).collect();
            axes.push(positions.contains(&true).then_some((parameter.place, positions))?);
        }
        Some(Self { axes })
    }

    /// Whether unit `index` is selected.
    #[must_use]
    pub fn contains(&self, index: u32) -> bool {
        self.axes.iter().all(|(axis, selected)| selected[axis.value(index) as usize])
    }
}

/// Up to `count` ascending indices below `total`, one from each of as many equal parts. Its place
/// there is scrambled, since an even stride could always hit the same value of a fast axis.
#[must_use]
pub fn spread(total: u32, count: u32) -> Vec<u32> {
    let parts = u64::from(count.min(total));
    let start = |part: u64| part * u64::from(total) / parts;
    let pick = |part: u64| start(part) + mix(part + 1) % (start(part + 1) - start(part));
    (0..parts).filter_map(|part| pick(part).try_into().ok()).collect()
}

/// The highest rank. The key above it is for units without one.
const RANK_MAX: u64 = u64::MAX - 1;

type Figure = fn(&Figures) -> Option<u64>;

const FIGURES: [(&str, Figure); 7] = [
    ("cpu", |it| it.cpu_ms),
    ("memory", |it| it.memory_bytes),
    ("wall", |it| it.wall_ms),
    ("wait", |it| it.wait_ms),
    ("output", |it| it.output_bytes),
    ("attempts", |it| Some(it.attempts.into())),
    ("ended", |it| it.ended_at.map(|at| at.0)),
];

/// What the units of one stage are sorted by.
#[derive(Clone, Debug)]
pub enum SortKey {
    /// A figure, largest first.
    Figure(Figure),
    /// The rank of a parameter's value, for each position of its axis.
    Parameter(GridAxis, Vec<u32>),
    /// The unit's index.
    Index,
    /// Nothing: the stage lacks the parameter.
    Missing,
}

impl SortKey {
    /// The key for each stage. A figure's name hides a parameter, unless `name` is in braces.
    ///
    /// # Errors
    /// If it is neither.
    pub fn for_stages(name: &str, stages: &[Stage]) -> Result<Vec<Self>, SelectionError> {
        let key = |stage: &Stage| {
            let figure = FIGURES.iter().find(|it| it.0.eq_ignore_ascii_case(name));
            let parameter = || stage.parameter(name.trim_matches(['{', '}']));
            let by_parameter = || parameter().map(|it| Self::Parameter(it.place, it.ranks()));
            let by_index = ["", "unit"].contains(&name).then_some(Self::Index);
            let key = by_index.or_else(|| figure.map(|it| Self::Figure(it.1)));
            key.or_else(by_parameter).unwrap_or(Self::Missing)
        };
        let keys: Vec<Self> = stages.iter().map(key).collect();
        match keys.iter().all(|key| matches!(key, Self::Missing)) {
            true => Err(SelectionError::Sort(name.to_owned())),
            false => Ok(keys),
        }
    }

    /// The rank of a unit of the stage at `position`; `None` if it is unknown. Parameters are
    /// ranked within each stage.
    #[must_use]
    pub fn rank(&self, position: u32, index: u32, figures: Option<&Figures>) -> Option<u64> {
        match self {
            Self::Figure(figure) => figure(figures?).map(|value| RANK_MAX.saturating_sub(value)),
            Self::Parameter(axis, ranks) => {
                Some(u64::from(position) << 32 | u64::from(*ranks.get(axis.value(index) as usize)?))
            }
            Self::Index => Some(u64::from(position) << 32 | u64::from(index)),
            Self::Missing => None,
        }
    }
}

/// Keeps the first units of a sorted list. Those without a rank come last, in either direction.
#[derive(Debug)]
pub struct Ranking {
    /// Each unit's key, the position of its stage, and its index.
    units: Vec<(u64, u32, u32)>,
    kept_max: usize,
    is_reversed: bool,
}

impl Ranking {
    /// An empty list, of which only the first `kept_max` units are needed.
    #[must_use]
    pub fn new(kept_max: usize, is_reversed: bool) -> Self {
        Self { units: Vec::new(), kept_max, is_reversed }
    }

    /// Adds a unit of the stage at `position`.
    pub fn add(&mut self, rank: Option<u64>, position: u32, index: u32) {
        let directed = |rank: u64| if self.is_reversed { RANK_MAX - rank } else { rank };
        let key = rank.map_or(u64::MAX, |rank| directed(rank.min(RANK_MAX)));
        self.units.push((key, position, index));
        if self.units.len() > self.kept_max.saturating_mul(2).max(1_024) {
            self.units.select_nth_unstable(self.kept_max);
            self.units.truncate(self.kept_max);
        }
    }

    /// The position of each unit's stage, and its index.
    pub fn finish(mut self) -> impl Iterator<Item = (u32, u32)> {
        self.units.sort_unstable();
        self.units.into_iter().take(self.kept_max).map(|(_, position, index)| (position, index))
    }
}
