//! Draws a job's progress, its hosts' work, and the distributions of time and memory.

use std::collections::BTreeMap;

use manyhands_core::base::size::Size;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_proto::v1;
use manyhands_proto::v1::timeline::Lane;
use maud::{Markup, html};

use super::axis::{Axis, Chart};
use super::view::{View, truncate};
use crate::widgets::{date_time, number};

const HEIGHT: usize = 130;
const LANE_HEIGHT: usize = 20;

/// The width of a histogram's bars, in percent.
const BAR_WIDTH: f64 = 2.0;

/// The progress over time and the work by host, or nothing if no times are known or the job has one
/// unit. `counts` are the job's now.
pub(crate) fn activity(view: View<'_>, timeline: &v1::Timeline, counts: &v1::UnitCounts) -> Markup {
    let Some(units) =
        timeline.units.as_ref().filter(|it| !it.amounts.is_empty() && counts.total > 1)
    else {
        return html! {};
    };
    let x = Axis::elapsed(timeline.bin_ms as f64 * units.amounts.len() as f64);
    let since = view.format("time since {}", &[&date_time(Timestamp(timeline.start_ms))]);
    html! { section {
        h2 { (view.t("Progress")) }
        figure {
            (progress(view, &x, units, counts))
            figcaption {
                span {
                    span.key.series0 { (view.t("done")) }
                    @if counts.failed > 0 { span.key.failed { (view.t("failed")) } }
                }
                span { (since) }
            }
        }
        h3 { (view.t("Work by host")) }
        figure {
            (hosts(view, &x, &timeline.hosts))
            figcaption { (view.t("Darker means more units at once. Red marks failed attempts.")) }
        }
    } }
}

/// Stacks the failed units on the done ones. Reused results are there from the start.
fn progress(view: View<'_>, x: &Axis, units: &Lane, counts: &v1::UnitCounts) -> Markup {
    let y = Axis::count((counts.total - counts.skipped.min(counts.total)) as f64);
    let area = |amounts: &mut dyn Iterator<Item = u64>| {
        let (mut sum, mut path) = (0, "M0 100".to_owned());
        for (bin, amount) in amounts.enumerate() {
            sum += amount;
            let right = (bin + 1) as f64 * 100.0 / units.amounts.len() as f64;
            path += &format!("V{}H{right:.2}", y.depth(sum as f64));
        }
        path + "V100z"
    };
    let ended =
        units.amounts.iter().zip(&units.failures).map(|(done, failed)| done + u64::from(*failed));
    let shapes = html! {
        @if counts.failed > 0 { path.failed d=(area(&mut ended.into_iter())) {} }
        path.series0 d=(area(&mut units.amounts.iter().copied())) {}
    };
    Chart { x, y: &y, height: HEIGHT, shapes, marks: html! {} }
        .draw(view.t("Ended units over time"))
}

fn hosts(view: View<'_>, x: &Axis, lanes: &[Lane]) -> Markup {
    let name = |lane: &Lane| match lane.host {
        0 => view.t("others").to_owned(),
        host => format!("{} ({host})", truncate(&lane.nickname, 6).replace(" …", "…")),
    };
    let y = Axis::categories(lanes.iter().rev().map(name), usize::MAX);
    let pitch = 100.0 / lanes.len().max(1) as f64;
    let shapes = html! { @for (row, lane) in lanes.iter().enumerate() {
        @let peak = lane.amounts.iter().copied().max().unwrap_or(0).max(1) as f64;
        @let width = 100.0 / lane.amounts.len().max(1) as f64;
        @let top = (row as f64 + 0.15) * pitch;
        @for (bin, (amount, failures)) in lane.amounts.iter().zip(&lane.failures).enumerate() {
            @let cell = |share: f64| {
                let (left, height) = (bin as f64 * width, share * pitch);
                format!("M{left:.2} {top:.2}h{width:.2}v{height:.2}h-{width:.2}z")
            };
            @let opacity = format!("{:.2}", 0.25 + 0.75 * *amount as f64 / peak);
            @if *amount > 0 { path.series0 d=(cell(0.7)) opacity=(opacity) {} }
            @if *failures > 0 { path.failed d=(cell(0.3)) {} }
        }
    } };
    let chart = Chart { x, y: &y, height: lanes.len() * LANE_HEIGHT, shapes, marks: html! {} };
    chart.draw(view.t("Work by host"))
}

/// The distributions of one stage against its limits.
pub(super) fn distributions(view: View<'_>, usage: &v1::StageUsage) -> Markup {
    let time = usage.cpu_ms.iter().map(|it| (it, view.t("CPU time per unit"), true));
    let memory = usage.memory_bytes.iter().map(|it| (it, view.t("Peak memory per unit"), false));
    html! { div.pair { @for (values, title, is_time) in time.chain(memory) {
        @let show = |it| if is_time { Span(it).to_string() } else { Size(it).to_string() };
        @let (median, max) = (show(values.median), show(values.max));
        @let limit = view.format("limit {}", &[&show(values.limit)]);
        @if values.counts == [1] {
            figure { figcaption { strong { (title) } span { (max) ", " (limit) } } }
        } @else { figure {
            @let figures = view.format("median {}, at most {}", &[&median, &max]);
            figcaption { strong { (title) } span { (figures) } }
            (histogram(values, is_time, &limit, title))
        } }
    } } }
}

#[expect(clippy::cast_possible_truncation, reason = "a percentage fits")]
fn histogram(values: &v1::Distribution, is_time: bool, limit: &str, title: &str) -> Markup {
    let min = values.means.first().map_or(1, |it| (*it).max(1)) as f64 / 2.0;
    let max = values.limit.max(values.max).max(1) as f64 * 1.5;
    let x = if is_time { Axis::durations(min, max) } else { Axis::sizes(min, max) };
    let mut bars = BTreeMap::<i32, u64>::new();
    for (mean, count) in values.means.iter().zip(&values.counts) {
        *bars.entry((x.percent(*mean as f64) / BAR_WIDTH) as i32).or_default() += u64::from(*count);
    }
    let y = Axis::count(bars.values().copied().max().unwrap_or(0) as f64);
    let shapes = html! { @for (bar, count) in &bars {
        // A single slow unit among a million must be visible.
        @let top = y.depth(*count as f64).min(97.0);
        rect.series0 x=(f64::from(*bar) * BAR_WIDTH) y=(top) width=(BAR_WIDTH * 0.9)
            height=(format!("{:.2}", 100.0 - top)) { title { (number(*count)) } }
    } };
    let at = format!("{}%", x.percent(values.limit as f64));
    let marks = html! {
        line.limit x1=(at) x2=(at) y2="100%" {}
        text.limit x=(at) dx="-5" y="12" text-anchor="end" { (limit) }
    };
    Chart { x: &x, y: &y, height: HEIGHT * 2 / 3, shapes, marks }.draw(title)
}
