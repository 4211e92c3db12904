//! A job's parameters, one for each axis or table column, and their values in each unit.

use std::borrow::Cow;

use crate::base::natural::natural_cmp;
use crate::job::manifest::{Axis, Manifest, Values};
use crate::job::shape::GridAxis;

/// One parameter of a job.
#[derive(Clone, Copy, Debug)]
pub struct Parameter<'a> {
    /// Its name.
    pub name: &'a str,
    axis: &'a Axis,
    /// Its column, if the axis is a table.
    column: usize,
    pub(super) place: GridAxis,
}

/// The value of a finite decimal number.
#[must_use]
pub fn number(text: &str) -> Option<f64> {
    text.trim().parse::<f64>().ok().filter(|value| value.is_finite())
}

impl<'a> Parameter<'a> {
    /// The parameters of a job, in axis order. A deferred stage has none yet.
    #[must_use]
    pub fn all(manifest: &'a Manifest) -> Vec<Self> {
        let (mut all, mut stride) = (Vec::new(), manifest.units_total());
        for axis in manifest.draft().axes.iter().filter(|_| manifest.plan().is_none()) {
            stride /= axis.length().max(1);
            let place = GridAxis { stride, count: axis.length() };
            let columns = axis.titles().enumerate();
            all.extend(columns.map(|(column, name)| Self { name, axis, column, place }));
        }
        all
    }

    /// Its value in unit `index`.
    #[must_use]
    pub fn of_unit(&self, index: u32) -> Cow<'a, str> {
        self.at(self.place.value(index))
    }

    /// Its value at a position of its axis.
    pub(super) fn at(&self, position: u32) -> Cow<'a, str> {
        let text = match &self.axis.values {
            Values::Table(table) => table.row(position.into()).nth(self.column),
            Values::List(texts) => texts.get(position as usize).map(String::as_str),
            Values::Files(files) => files.get(position as usize).map(|it| it.name.as_str()),
            range @ Values::Range { .. } => {
                return range.text(position.into()).unwrap_or_default().into();
            }
        };
        text.unwrap_or_default().into()
    }

    /// Like [`at`](Self::at), if the value is a number. A range needs no text for that.
    pub(super) fn number_at(&self, position: u32) -> Option<f64> {
        match self.axis.values {
            Values::Range { start, step, .. } => {
                Some((i128::from(start) + i128::from(position) * i128::from(step)) as f64)
            }
            Values::List(_) | Values::Files(_) | Values::Table(_) => number(&self.at(position)),
        }
    }

    /// The rank of each position: numbers by value, then texts in natural order. Equal values have
    /// the same rank.
    pub(super) fn ranks(&self) -> Vec<u32> {
        let count = self.place.count;
        if let Values::Range { step, .. } = self.axis.values {
            return (0..count).map(|it| if step > 0 { it } else { count - it }).collect();
        }
        let mut values: Vec<_> =
            (0..count).map(|it| (self.number_at(it), self.at(it), it)).collect();
        let compare = |a: &(Option<f64>, Cow<'_, str>, u32),
                       b: &(Option<f64>, Cow<'_, str>, u32)| {
            match (a.0, b.0) {
                (Some(a), Some(b)) => a.total_cmp(&b),
                (None, None) => natural_cmp(&a.1, &b.1),
                (a, b) => a.is_none().cmp(&b.is_none()),
            }
        };
        values.sort_by(compare);
        let mut ranks = vec![0; values.len()];
        for (rank, equal) in (0..).zip(values.chunk_by(|a, b| compare(a, b).is_eq())) {
            equal.iter().for_each(|(.., position)| ranks[*position as usize] = rank);
        }
        ranks
    }
}
