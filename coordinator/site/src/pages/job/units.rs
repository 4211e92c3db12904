//! The parts of a job's page that a query string controls: the table of units, and the plot.

use manyhands_core::internal::inspect::UnitStatus;
use manyhands_core::job::Job;
use manyhands_proto::v1;
use maud::{Markup, html};
use tonic::{Code, Status};

use super::inspection;
use crate::Context;
use crate::job_view::plot::Sample;
use crate::job_view::{View, table};
use crate::widgets::{link, number};

const PAGE_SIZE: usize = 25;

/// How far a sorted list can be paged.
const SORTED_MAX: u32 = 1_000;

/// The number of units that a plot is drawn from.
const SAMPLE: u32 = 1_000;

/// A filter, and one page of the units that it selects. Only those who `may_inspect` the job can
/// filter and sort, since that may read all of its rows.
pub(super) async fn list(cx: &Context, job: &Job, may_inspect: bool) -> Result<Markup, Status> {
    let field = |name| if may_inspect { cx.field(name) } else { "" };
    let (sort, from) = (field("sort"), cx.number::<u32>("from")?.unwrap_or(0));
    // In a sorted list, `from` is a position instead of an index.
    let skipped = if sort.is_empty() { 0 } else { from.min(SORTED_MAX) as usize };
    let words = |text: &str| {
        text.split(',').map(str::trim).filter(|it| !it.is_empty()).map(str::to_owned).collect()
    };
    let request = v1::ListUnitsRequest {
        states: words(field("state")),
        conditions: words(field("where")),
        sort: sort.to_owned(),
        limit: (skipped + PAGE_SIZE + 1) as u64,
        from: if sort.is_empty() { from } else { 0 },
        ..Default::default()
    };
    let content = match inspection::units(cx, job, request).await {
        Ok(mut list) => {
            list.units.drain(..skipped.min(list.units.len()));
            let next =
                list.units.split_off(list.units.len().min(PAGE_SIZE)).pop().map(|it| it.unit);
            let position = u32::try_from(skipped + PAGE_SIZE).ok().filter(|it| *it <= SORTED_MAX);
            let next = if sort.is_empty() { next } else { next.and(position) };
            // The cause is not public, since it may contain a path on a volunteer's disk.
            if !may_inspect {
                list.units.iter_mut().for_each(|unit| unit.cause.clear());
            }
            html! {
                (table::units(View::page(&cx.language), &list, may_inspect))
                @if let Some(next) = next {
                    @let page = link(cx, "from", &next);
                    p { a href={ (page) "#units" } rel="next" { (cx.t("Next page")) } }
                }
            }
        }
        Err(status) if status.code() == Code::InvalidArgument => {
            html! { p role="alert" lang="en" { (status.message()) } }
        }
        Err(status) => return Err(status),
    };
    Ok(html! {
        @if may_inspect && job.units_total > 1 { (filter(cx, job)) }
        // Sorting again on every change would keep the coordinator busy.
        div data-live[sort.is_empty()] { (content) }
    })
}

fn filter(cx: &Context, job: &Job) -> Markup {
    let view = View::page(&cx.language);
    let state = |it: UnitStatus| {
        (it.name(), format!("{} ({})", view.state(it.name()), number(it.count(job))))
    };
    let is_offered = |it: &UnitStatus| it.count(job) > 0 || cx.field("state") == it.name();
    let mut states = vec![("", cx.t("All").to_owned())];
    states.extend(UnitStatus::ALL.into_iter().filter(is_offered).map(state));
    let orders = [
        ("", cx.t("Unit")),
        ("cpu", cx.t("CPU time")),
        ("memory", cx.t("Memory")),
        ("wait", cx.t("Waiting time")),
        ("output", cx.t("Output size")),
        ("attempts", cx.t("Attempts")),
        ("ended", cx.t("Ended")),
    ];
    html! { form action="#units" role="search" aria-label=(cx.t("Filter")) {
        (select(cx.t("State"), "state", &states, cx.field("state")))
        label {
            (cx.t("Parameters"))
            input name="where" value=(cx.field("where")) placeholder="n>=10, mode=fast"
                autocomplete="off";
        }
        (select(cx.t("Sort by"), "sort", &orders, cx.field("sort")))
        (hidden(cx, &["y", "x"]))
        button { (cx.t("Show")) }
    } }
}

fn select(label: &str, name: &str, options: &[(&str, impl AsRef<str>)], current: &str) -> Markup {
    html! { label { (label) select name=(name) { @for (value, text) in options {
        option value=(value) selected[*value == current] { (text.as_ref()) }
    } } } }
}

/// Options whose labels are their values.
fn labelled<'a>(values: &[&'a str]) -> Vec<(&'a str, &'a str)> {
    values.iter().map(|it| (*it, *it)).collect()
}

/// Carries the fields of the page's other form along.
fn hidden(cx: &Context, names: &[&str]) -> Markup {
    html! { @for name in names.iter().filter(|it| !cx.field(it).is_empty()) {
        input type="hidden" name=(name) value=(cx.field(name));
    } }
}

/// A result against a parameter, with a form to choose both. Nothing if no result is a number.
pub(super) async fn plot(cx: &Context, job: &Job) -> Result<Markup, Status> {
    let states = vec![UnitStatus::Done.name().to_owned()];
    let request = v1::ListUnitsRequest { states, sample: SAMPLE, ..Default::default() };
    let list = inspection::units(cx, job, request).await?;
    let sample = Sample::new(&list);
    let (results, parameters) = (&sample.results, &sample.parameters());
    let chosen = |name, known: &[&str]| Some(cx.field(name)).filter(|it| known.contains(it));
    let y = chosen("y", results).or_else(|| results.first().copied()).unwrap_or_default();
    let x = chosen("x", parameters).unwrap_or_else(|| sample.best_parameter(y));
    let plot = sample.plot(View::page(&cx.language), y, x);
    Ok(html! {
        div data-live { @if let Some(plot) = &plot {
            (plot)
            @if job.begun_until() > SAMPLE {
                @let size = list.units.len().to_string();
                p.faint { (cx.format("Drawn from a sample of {} units.", &[&size])) }
            }
        } }
        @if plot.is_some() && results.len() * parameters.len() > 1 {
            form action="#results" role="search" aria-label=(cx.t("Plot")) {
                (select(cx.t("Result"), "y", &labelled(results), y))
                (select(cx.t("Parameter"), "x", &labelled(parameters), x))
                (hidden(cx, &["state", "where", "sort"]))
                button { (cx.t("Plot")) }
            }
        }
    })
}
