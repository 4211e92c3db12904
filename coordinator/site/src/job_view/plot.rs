//! Plots a number from the units' results against one of their parameters.

use std::collections::BTreeSet;

use manyhands_core::internal::inspect::number;
use manyhands_proto::v1;
use maud::{Markup, html};

use super::axis::{Axis, Chart};
use super::view::{View, truncate};

const HEIGHT: usize = 240;

/// The most values of a second parameter that get a colour each.
const SERIES_MAX: usize = 5;

/// The most results that are offered.
const RESULTS_MAX: usize = 24;

/// Done units with their outputs, and what can be plotted from them.
pub(crate) struct Sample<'a> {
    list: &'a v1::UnitList,
    /// The names of the numbers that at least two units have.
    pub(crate) results: Vec<&'a str>,
    /// The parameters that vary, the one with most values first. Each has its column and values.
    parameters: Vec<(usize, Vec<&'a str>)>,
}

fn result(unit: &v1::UnitRecord, name: &str) -> Option<f64> {
    unit.outputs.iter().flat_map(|it| &it.numbers).find(|it| it.name == name).map(|it| it.value)
}

impl<'a> Sample<'a> {
    pub(crate) fn new(list: &'a v1::UnitList) -> Self {
        let mut results: Vec<&str> = Vec::new();
        for number in list.units.iter().flat_map(|it| &it.outputs).flat_map(|it| &it.numbers) {
            if results.len() < RESULTS_MAX && !results.contains(&&*number.name) {
                results.push(&number.name);
            }
        }
        results.retain(|name| list.units.iter().filter_map(|it| result(it, name)).nth(1).is_some());
        // Programs often repeat their parameters before their results.
        results.sort_by_key(|name| list.parameters.iter().any(|it| it.eq_ignore_ascii_case(name)));
        let values = |column: usize| {
            let mut seen = BTreeSet::new();
            let all = list.units.iter().filter_map(|it| it.values.get(column));
            (column, all.map(String::as_str).filter(|it| seen.insert(*it)).collect::<Vec<_>>())
        };
        let mut parameters: Vec<_> = (0..list.parameters.len()).map(values).collect();
        parameters.retain(|(_, values)| values.len() > 1);
        parameters.sort_by_key(|(_, values)| std::cmp::Reverse(values.len()));
        Self { list, results, parameters }
    }

    pub(crate) fn parameters(&self) -> Vec<&'a str> {
        self.parameters.iter().map(|(column, _)| self.list.parameters[*column].as_str()).collect()
    }

    /// The parameter that explains the result `y` best: along it, `y` jumps least.
    pub(crate) fn best_parameter(&self, y: &str) -> &'a str {
        let roughness = |column: usize| -> f64 {
            let point = |unit: &'a v1::UnitRecord| {
                let value = unit.values.get(column)?;
                Some((number(value).unwrap_or(0.0), value, result(unit, y)?))
            };
            let mut points: Vec<_> = self.list.units.iter().filter_map(point).collect();
            points.sort_by(|a, b| a.0.total_cmp(&b.0).then_with(|| a.1.cmp(b.1)));
            points.windows(2).map(|pair| (pair[0].2 - pair[1].2).abs()).sum()
        };
        // One with few values becomes the colour instead.
        let is_axis = |(nth, it): &(usize, &(usize, Vec<_>))| *nth == 0 || it.1.len() > SERIES_MAX;
        let axes = self.parameters.iter().enumerate().filter(is_axis);
        let best = axes.map(|(_, it)| (roughness(it.0), it.0)).min_by(|a, b| a.0.total_cmp(&b.0));
        best.map_or("", |(_, column)| &self.list.parameters[column])
    }

    /// Plots the result `y` against the parameter `x`. `None` if either is unknown.
    pub(crate) fn plot(&self, view: View<'_>, y: &str, x: &str) -> Option<Markup> {
        let (column, values) = self.parameters.iter().find(|it| self.list.parameters[it.0] == x)?;
        let is_numeric = values.iter().all(|it| number(it).is_some());
        let series = self.parameters.iter().find(|it| it.0 != *column && it.1.len() <= SERIES_MAX);
        let point = |unit: &v1::UnitRecord| {
            let place = |(column, values): (usize, &Vec<&str>)| {
                values
                    .iter()
                    .position(|it| Some(*it) == unit.values.get(column).map(String::as_str))
            };
            let across = match is_numeric {
                true => number(unit.values.get(*column)?)?,
                false => place((*column, values))? as f64,
            };
            Some((
                across,
                result(unit, y)?,
                series.and_then(|it| place((it.0, &it.1))).unwrap_or(0),
            ))
        };
        let points: Vec<_> = self.list.units.iter().filter_map(point).collect();
        let x_axis = match is_numeric {
            true => axis(points.iter().map(|it| it.0).collect())?,
            false => Axis::categories(values.iter().map(|it| truncate(it, 8)), 4),
        };
        let y_axis = axis(points.iter().map(|it| it.1).collect())?;
        let dots = |nth: usize| -> String {
            let own = points.iter().filter(|it| it.2 == nth);
            own.map(|it| format!("M{} {}h0", x_axis.percent(it.0), y_axis.depth(it.1))).collect()
        };
        let shapes = html! { @for nth in 0..series.map_or(1, |it| it.1.len()) {
            path class={ "dots series" (nth) } d=(dots(nth)) {}
        } };
        let label = view.format("{} against {}", &[y, x]);
        let chart = Chart { x: &x_axis, y: &y_axis, height: HEIGHT, shapes, marks: html! {} };
        Some(html! { figure {
            figcaption {
                strong { bdi { (label) } }
                @if let Some((column, values)) = series { span {
                    bdi { (self.list.parameters[*column]) } ": "
                    @for (nth, value) in values.iter().enumerate() {
                        span class={ "key series" (nth) } { bdi { (truncate(value, 20)) } }
                    }
                } }
            }
            (chart.draw(&label))
        } })
    }
}

/// An axis for these values. It is logarithmic if a linear one would crowd most of them at its end.
fn axis(mut values: Vec<f64>) -> Option<Axis> {
    values.sort_by(f64::total_cmp);
    let (min, median, max) = (*values.first()?, values[values.len() / 2], *values.last()?);
    let margin = (max / 2.0 - min / 2.0) / 15.0;
    Some(match min > 0.0 && max >= 100.0 * min && median < max / 20.0 {
        true => Axis::logarithmic(min / 1.5, max * 1.5),
        false => Axis::linear(min - margin, max + margin),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn result_is_plotted_against_the_parameter_that_it_depends_on() {
        let unit = |index: u32| {
            let (seed, size) = (index / 8, index % 8);
            let mut output = v1::OutputPreview::default();
            output.numbers.push(Default::default());
            (output.numbers[0].name, output.numbers[0].value) = ("y".to_owned(), f64::from(size));
            let values = vec![seed.to_string(), size.to_string()];
            v1::UnitRecord { values, outputs: vec![output], ..Default::default() }
        };
        let parameters = vec!["seed".to_owned(), "size".to_owned()];
        let list = v1::UnitList { parameters, units: (0..160).map(unit).collect() };
        assert_eq!(Sample::new(&list).best_parameter("y"), "size");
    }
}
