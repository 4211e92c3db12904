//! Shows a job's failures by cause, its logs, and what its units used.

use manyhands_core::base::quantity::{exact_size, exact_span};
use manyhands_core::base::time::Span;
use manyhands_core::internal::inspect::printable;
use manyhands_proto::v1;
use maud::{Markup, html};

use super::charts;
use super::view::View;
use crate::widgets::number;

/// Further causes and stages are only counted.
const GROUPS_MAX: usize = 40;
const STAGES_MAX: usize = 20;

/// A section with the failure groups, or nothing.
pub(crate) fn failures(view: View<'_>, groups: &[v1::FailureGroup]) -> Markup {
    html! { @if !groups.is_empty() { section #failures {
        h2 { (view.t("Failures by cause")) }
        @for group in groups.iter().take(GROUPS_MAX) { (failure(view, group)) }
        @if groups.len() > GROUPS_MAX {
            p { (view.format("and {} more", &[&(groups.len() - GROUPS_MAX).to_string()])) }
        }
    } } }
}

fn failure(view: View<'_>, group: &v1::FailureGroup) -> Markup {
    let v1::FailureGroup { job, stage, count, headline, detail, shared, examples, .. } = group;
    let units = match count {
        1 => view.t("1 unit").to_owned(),
        _ => view.format("{} units", &[&number(*count)]),
    };
    let first = examples.first().map(ToString::to_string).unwrap_or_default();
    html! { article.cause {
        h3 {
            span.bad { (units) }
            @if !stage.is_empty() { " · " bdi { (stage) } }
            " · " span lang="en" { (headline) }
        }
        @if !detail.is_empty() { samp dir="auto" { (detail) } }
        @if !shared.is_empty() { p { (view.t("They share")) " "
            @for text in shared { code.shared { (text) } " " }
        } }
        p.faint {
            @for unit in examples { (view.unit_link(*job, *unit)) " " }
            @if *count as usize > examples.len() { "… " }
            @if view.is_page {
                a href={ "/jobs/" (job) "?state=failed#units" } { (view.t("All failed units")) }
            }
        }
        @if !group.check_options.is_empty() { details open[!view.is_page] {
            summary { (view.format("Log of unit {}, and how to repeat it", &[&first])) }
            @match &group.logs {
                Some(it) => (logs(view, it)),
                None => (text(view.t("Error"), &group.error)),
            }
            pre { code { "manyhands check " (view.job_file) " " (group.check_options) } }
        } }
        @if !group.retry_options.is_empty() {
            pre { code { "manyhands retry " (job) " " (group.retry_options) } }
        }
    } }
}

pub(crate) fn logs(view: View<'_>, logs: &v1::Logs) -> Markup {
    html! {
        (text(view.t("End of standard error"), &logs.stderr))
        (text(view.t("End of standard output"), &logs.stdout))
    }
}

/// A program's text under a title, or nothing if it is empty.
pub(crate) fn text(title: &str, text: &str) -> Markup {
    html! { @if !text.is_empty() {
        p.faint { (title) }
        // The reversed column starts scrolled to its end.
        div.log tabindex="0" role="group" aria-label=(title) { samp { (printable(text)) } }
    } }
}

/// Names the stages whose done units wrote to standard error.
pub(crate) fn warnings(view: View<'_>, stages: &[v1::StageUsage]) -> Markup {
    html! { @for usage in stages.iter().filter(|it| it.units_with_logs > 0).take(STAGES_MAX) {
        p {
            @if !usage.stage.is_empty() { bdi { (usage.stage) } ": " }
            @let count = number(usage.units_with_logs);
            (view.format("Done units that wrote to standard error: {}.", &[&count]))
            " " (view.unit_link(usage.job, usage.log_unit)) ": " code { (usage.log_line) }
        }
    } }
}

/// A section with each stage's time and memory, or nothing if no figures are known.
pub(crate) fn usage(view: View<'_>, stages: &[v1::StageUsage]) -> Markup {
    let known: Vec<_> = stages.iter().filter(|it| it.cpu_ms.is_some()).take(STAGES_MAX).collect();
    html! { @if !known.is_empty() { section {
        h2 { (view.t("Time and memory")) }
        @for usage in known { article {
            @if !usage.stage.is_empty() { h3 { bdi { (usage.stage) } } }
            (charts::distributions(view, usage))
            @let cpu = usage.cpu_ms.as_ref().and_then(|it| it.fit);
            @let memory = usage.memory_bytes.as_ref().and_then(|it| it.fit);
            p {
                @let total = Span(usage.cpu_ms_total).to_string();
                (view.format("All attempts took {} of CPU time.", &[&total]))
                @if usage.is_partial { " " (view.t("Time before a checkpoint may be missing.")) }
                @if cpu.or(memory).is_some() { " " (view.t("Limits that would fit:")) }
                @if let Some(it) = memory { (setting("memory", &exact_size(it))) }
                @if let Some(it) = cpu { (setting("limits.cpu", &exact_span(Span(it)))) }
            }
        } }
    } } }
}

/// A line of a job file.
fn setting(key: &str, value: &str) -> Markup {
    html! { " " code.shared { (key) " = \"" (value) "\"" } }
}
