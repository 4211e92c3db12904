//! The axes of charts, and the frame in which a chart is drawn.
//!
//! Positions are percentages, so a chart fills any width without scaling its text.

use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;
use maud::{Markup, html};

/// More labels would overlap on a phone.
const TICKS_MAX: usize = 5;

/// Round durations in seconds, for steps and for labels.
const ROUND_SECONDS: [f64; 21] = [
    0.001, 0.01, 0.1, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0, 60.0, 120.0, 300.0, 600.0, 1_800.0, 3_600.0,
    7_200.0, 21_600.0, 43_200.0, 86_400.0, 172_800.0, 604_800.0,
];

#[derive(Clone, Debug, Default)]
pub(super) struct Axis {
    min: f64,
    max: f64,
    is_logarithmic: bool,
    /// The labelled values.
    ticks: Vec<(f64, String)>,
}

impl Axis {
    /// From 0 to `max`, without labels.
    pub(super) fn bare(max: f64) -> Self {
        Self { max, ..Self::default() }
    }

    /// Covers `min` to `max`, with round labels.
    pub(super) fn linear(min: f64, max: f64) -> Self {
        let margin = if max > min { 0.0 } else { min.abs().max(1.0) / 2.0 };
        let (min, max) = (min - margin, max + margin);
        let rough = (max / 2.0 - min / 2.0) / 2.0;
        let power = 10_f64.powf(rough.log10().floor());
        let step = [1.0, 2.0, 5.0, 10.0].into_iter().map(|it| it * power).find(|it| *it >= rough);
        let step = step.unwrap_or(rough);
        let values = (0..=4).map(|nth| ((min / step).ceil() + f64::from(nth)) * step);
        let ticks = values.filter(|it| *it <= max).map(|it| (it, decimal(it, step))).collect();
        Self { min, max, is_logarithmic: false, ticks }
    }

    /// From 0 to a count.
    pub(super) fn count(max: f64) -> Self {
        let mut axis = Self::linear(0.0, max.max(1.0));
        axis.ticks.retain(|(value, _)| value.fract() == 0.0);
        axis.ticks.iter_mut().for_each(|(_, label)| *label = label.replace(".0", ""));
        axis
    }

    /// Covers positive values from `min` to `max`, with powers of ten as labels.
    pub(super) fn logarithmic(min: f64, max: f64) -> Self {
        let powers = (-300..=300).map(|it| 10_f64.powi(it));
        Self::with_logarithmic_ticks(min, max, powers.map(|it| (it, decimal(it, it))))
    }

    /// A logarithmic axis of milliseconds.
    pub(super) fn durations(min: f64, max: f64) -> Self {
        let seconds = [0.001, 0.01, 0.1, 1.0, 10.0, 60.0, 600.0, 3_600.0, 86_400.0, 604_800.0];
        Self::with_logarithmic_ticks(
            min,
            max,
            seconds.into_iter().map(|it| (it * 1e3, duration(it))),
        )
    }

    /// A logarithmic axis of bytes.
    pub(super) fn sizes(min: f64, max: f64) -> Self {
        let sizes = (10..44).map(|shift| 1_u64 << shift);
        Self::with_logarithmic_ticks(min, max, sizes.map(|it| (it as f64, Size(it).to_string())))
    }

    fn with_logarithmic_ticks(
        min: f64,
        max: f64,
        all: impl Iterator<Item = (f64, String)>,
    ) -> Self {
        let inside: Vec<_> = all.filter(|(value, _)| (min..=max).contains(value)).collect();
        let step = inside.len().div_ceil(TICKS_MAX - 1).max(1);
        Self { min, max, is_logarithmic: true, ticks: inside.into_iter().step_by(step).collect() }
    }

    /// From 0 to `max_ms` after a start.
    pub(super) fn elapsed(max_ms: f64) -> Self {
        let rough = max_ms / 4e3;
        let weeks = (rough / 604_800.0).ceil() * 604_800.0;
        let step = ROUND_SECONDS.into_iter().find(|it| *it >= rough).unwrap_or(weeks);
        let seconds = (0..=4).map(|nth| f64::from(nth) * step).filter(|it| it * 1e3 <= max_ms);
        let label = |it: f64| if it > 0.0 { duration(it) } else { "0".to_owned() };
        Self { ticks: seconds.map(|it| (it * 1e3, label(it))).collect(), ..Self::bare(max_ms) }
    }

    /// One position for each label, starting at 0.
    pub(super) fn categories(labels: impl Iterator<Item = String>, shown_max: usize) -> Self {
        let all: Vec<(f64, String)> = (0..).map(|it: u32| f64::from(it)).zip(labels).collect();
        let (max, step) = (all.len() as f64 - 0.5, all.len().div_ceil(shown_max).max(1));
        Self {
            min: -0.5,
            max,
            is_logarithmic: false,
            ticks: all.into_iter().step_by(step).collect(),
        }
    }

    /// The position of a value, from 0 to 100.
    pub(super) fn percent(&self, value: f64) -> f64 {
        let scale = |it: f64| if self.is_logarithmic { it.max(self.min).ln() } else { it / 2.0 };
        let share = (scale(value) - scale(self.min)) / (scale(self.max) - scale(self.min));
        if share.is_finite() { (share.clamp(0.0, 1.0) * 1e4).round() / 100.0 } else { 0.0 }
    }

    /// Like [`percent`](Self::percent), from the top.
    pub(super) fn depth(&self, value: f64) -> f64 {
        ((100.0 - self.percent(value)) * 100.0).round() / 100.0
    }
}

/// A number with the digits that tell multiples of `step` apart.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "they are clamped")]
fn decimal(value: f64, step: f64) -> String {
    let digits = |ratio: f64| (ratio.log10() + 1e-9).floor().clamp(0.0, 12.0) as usize;
    match value.abs() {
        size if size < step / 2.0 => "0".to_owned(),
        size if (1e-3..1e6).contains(&size) => format!("{value:.*}", digits(9.0 / step)),
        size => format!("{value:.*e}", digits(size * 4.9 / step)).replace(".0e", "e"),
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is a round time")]
fn duration(seconds: f64) -> String {
    let ms = (seconds * 1e3).round() as u64;
    let units = [(86_400_000, "d"), (3_600_000, "h"), (60_000, "min"), (1_000, "s")];
    match units.into_iter().find(|(unit, _)| ms.is_multiple_of(*unit)) {
        Some((unit, name)) => format!("{} {name}", ms / unit),
        None if ms > 1_000 => format!("{seconds} s"),
        None => Span(ms).to_string(),
    }
}

/// A chart. `shapes` have coordinates from 0 to 100, and are stretched. `marks` have percentages.
pub(super) struct Chart<'a> {
    pub(super) x: &'a Axis,
    pub(super) y: &'a Axis,
    pub(super) height: usize,
    pub(super) shapes: Markup,
    pub(super) marks: Markup,
}

impl Chart<'_> {
    /// `label` says in words what the chart shows.
    pub(super) fn draw(self, label: &str) -> Markup {
        let Self { x, y, height, shapes, marks } = self;
        html! {
            div.chart { svg width="100%" height=(height) role="img" aria-label=(label) {
                @for (value, text) in &y.ticks {
                    @let at = format!("{}%", y.depth(*value));
                    line.rule x2="100%" y1=(at) y2=(at) {}
                    text x="-6" y=(at) dy="4" text-anchor="end" { (text) }
                }
                @for (value, text) in &x.ticks {
                    @let at = format!("{}%", x.percent(*value));
                    line.rule x1=(at) x2=(at) y2="100%" {}
                    text x=(at) y="100%" dy="16" text-anchor="middle" { (text) }
                }
                svg viewBox="0 0 100 100" preserveAspectRatio="none" { (shapes) }
                line.base x2="100%" y1="100%" y2="100%" {}
                (marks)
            } }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn labels(axis: &Axis) -> String {
        axis.ticks.iter().map(|(_, label)| label.as_str()).collect::<Vec<_>>().join("|")
    }

    #[test]
    fn labels_are_round_and_distinct() {
        assert_eq!(labels(&Axis::linear(-0.13, 0.52)), "0|0.2|0.4");
        assert_eq!(labels(&Axis::linear(5.141, 5.1414)), "5.1410|5.1411|5.1412|5.1413|5.1414");
        assert_eq!(labels(&Axis::linear(0.0, 2e7)), "0|5e6|1e7|1.5e7|2e7");
        assert_eq!(labels(&Axis::count(2.0)), "0|1|2");
        assert_eq!(labels(&Axis::count(1.0)), "0|1");
        assert_eq!(labels(&Axis::elapsed(100_000.0)), "0|30 s|1 min|90 s");
        assert_eq!(labels(&Axis::durations(5.0, 1e8)), "10 ms|1 s|1 min|1 h");
    }

    #[test]
    fn extreme_values_stay_inside_the_chart() {
        for (min, max) in [(7.0, 7.0), (0.0, 0.0), (f64::MIN, f64::MAX), (5e-324, 1e-323)] {
            let axis = Axis::linear(min, max);
            assert!([min, max].iter().all(|it| (0.0..=100.0).contains(&axis.percent(*it))));
        }
    }
}
