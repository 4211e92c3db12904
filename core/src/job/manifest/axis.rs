//! One dimension of a job's grid.

use super::artefact::Artefact;
use super::parameters::{Parameters, is_same_name, placeholders};
use super::table::Table;

/// A named parameter and the values that it takes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Axis {
    /// The name that placeholders and input sources refer to.
    pub name: String,
    /// The parameter's values.
    pub values: Values,
}

/// The values of an axis, in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Values {
    /// A list of strings.
    List(Vec<String>),
    /// Integers from `start` to `end`, in increments of `step`.
    Range {
        /// The first value.
        start: i64,
        /// The inclusive end.
        end: i64,
        /// The increment; nonzero, and negative to count down.
        step: i64,
    },
    /// A list of files.
    Files(Vec<Artefact>),
    /// The rows of a table.
    Table(Table),
}

impl Axis {
    /// The number of its values, or `u32::MAX` if there are more.
    #[must_use]
    pub fn length(&self) -> u32 {
        u32::try_from(self.values.count()).unwrap_or(u32::MAX)
    }

    /// Whether `name` is the axis's name, or that of one of its columns in any letter case.
    #[must_use]
    pub fn defines(&self, name: &str) -> bool {
        let is_table = matches!(self.values, Values::Table(_));
        self.name == name || is_table && self.titles().any(|title| is_same_name(title, name))
    }

    /// Whether `text` has a placeholder for one of the axis's parameters.
    #[must_use]
    pub fn is_mentioned(&self, text: &str) -> bool {
        placeholders(text).any(|name| self.defines(name))
    }

    /// The file that the parameter `name` has at `position`, if it has one.
    pub(super) fn file(&self, name: &str, position: u64) -> Option<&Artefact> {
        match &self.values {
            Values::Table(table) => table.file(name, position),
            values @ (Values::List(_) | Values::Range { .. } | Values::Files(_)) => {
                values.artefact(position).filter(|_| self.name == name)
            }
        }
    }

    /// The same axis with names in place of files.
    #[must_use]
    pub fn without_files(&self) -> Self {
        let values = match &self.values {
            Values::Files(files) => Values::List(files.iter().map(|it| it.name.clone()).collect()),
            Values::Table(table) => Values::Table(table.without_files()),
            values @ (Values::List(_) | Values::Range { .. }) => values.clone(),
        };
        Self { name: self.name.clone(), values }
    }

    /// The parameter names that the axis defines: its own name, or its table's column names.
    pub fn titles(&self) -> impl Iterator<Item = &str> {
        let (axis_name, columns) = match &self.values {
            Values::Table(table) => (None, table.columns()),
            Values::List(_) | Values::Range { .. } | Values::Files(_) => {
                (Some(self.name.as_str()), [].as_slice())
            }
        };
        axis_name.into_iter().chain(columns.iter().map(String::as_str))
    }
}

impl Values {
    /// The number of values; zero for a range whose step leads away from its end.
    #[must_use]
    pub fn count(&self) -> u64 {
        match self {
            Self::List(texts) => texts.len() as u64,
            Self::Files(artefacts) => artefacts.len() as u64,
            Self::Table(table) => table.count(),
            Self::Range { start, end, step } => range_count(*start, *end, *step),
        }
    }

    /// The value at `position` as text, or a table's 1-based row number; `None` if out of range.
    #[must_use]
    pub fn text(&self, position: u64) -> Option<String> {
        match self {
            Self::List(texts) => texts.get(usize::try_from(position).ok()?).cloned(),
            Self::Files(_) => self.artefact(position).map(|artefact| artefact.name.clone()),
            Self::Table(_) => (position < self.count()).then(|| (position + 1).to_string()),
            Self::Range { start, step, .. } => {
                let value = i128::from(*start) + i128::from(position) * i128::from(*step);
                (position < self.count()).then(|| value.to_string())
            }
        }
    }

    pub(super) fn mean_file_bytes(&self) -> u64 {
        let sum = self.files().fold(0_u64, |sum, file| sum.saturating_add(file.bytes));
        sum / self.count().max(1)
    }

    /// The artefact at `position`, if these are artefacts.
    #[must_use]
    pub fn artefact(&self, position: u64) -> Option<&Artefact> {
        let Self::Files(files) = self else { return None };
        files.get(usize::try_from(position).ok()?)
    }

    /// The files on this axis, or in its table's columns.
    pub fn files(&self) -> impl Iterator<Item = &Artefact> {
        let (listed, table) = match self {
            Self::Files(files) => (files.as_slice(), None),
            Self::Table(table) => ([].as_slice(), Some(table)),
            Self::List(_) | Self::Range { .. } => ([].as_slice(), None),
        };
        listed.iter().chain(table.into_iter().flat_map(|it| it.files().values().flatten()))
    }
}

/// Uses 128 bits, because the difference of two `i64` values can overflow.
fn range_count(start: i64, end: i64, step: i64) -> u64 {
    let (distance, step) = (i128::from(end) - i128::from(start), i128::from(step));
    if step == 0 || (distance != 0 && distance.signum() != step.signum()) {
        return 0;
    }
    u64::try_from(distance / step + 1).unwrap_or(u64::MAX)
}

/// The placeholder values: one for each axis and each table column.
pub(crate) fn texts<'a>(grid: &[(&'a Axis, u64)]) -> Parameters<'a> {
    let mut texts = Parameters::new();
    for (axis, position) in grid {
        if let Values::Table(table) = &axis.values {
            let cells = table.row(*position).map(str::to_owned);
            texts.extend(table.columns().iter().map(String::as_str).zip(cells));
        }
        texts.extend(axis.values.text(*position).map(|text| (axis.name.as_str(), text)));
    }
    texts
}

/// The position of unit `index` on each axis: its digits in the mixed radix of the axes' lengths,
/// the last axis being the fastest.
pub(crate) fn positions<'a>(
    axes: impl IntoIterator<Item = &'a Axis, IntoIter: DoubleEndedIterator>,
    index: u32,
) -> Vec<(&'a Axis, u64)> {
    let mut rest = u64::from(index);
    let mut positions: Vec<(&Axis, u64)> = Vec::new();
    for axis in axes.into_iter().rev() {
        let count = axis.values.count().max(1);
        positions.push((axis, rest % count));
        rest /= count;
    }
    positions.reverse();
    positions
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(start: i64, end: i64, step: i64) -> Vec<String> {
        let range = Values::Range { start, end, step };
        (0..range.count()).map_while(|position| range.text(position)).collect()
    }

    #[test]
    fn ranges_include_their_end_if_a_step_falls_on_it() {
        assert_eq!(texts(1, 5, 2), ["1", "3", "5"]);
        assert_eq!(texts(1, 6, 2), ["1", "3", "5"]);
        assert_eq!(texts(2, -2, -2), ["2", "0", "-2"]);
        assert_eq!(texts(7, 7, 5), ["7"]);
    }

    #[test]
    fn ranges_with_zero_or_opposite_step_are_empty() {
        assert_eq!(texts(1, 5, 0), [""; 0]);
        assert_eq!(texts(1, 5, -1), [""; 0]);
    }

    #[test]
    fn the_widest_range_is_counted_without_overflow() {
        let range = Values::Range { start: i64::MIN, end: i64::MAX, step: 1 };
        assert_eq!(range.count(), u64::MAX);
        assert_eq!(range.text(u64::MAX - 1), Some((i64::MAX - 1).to_string()));
    }
}
