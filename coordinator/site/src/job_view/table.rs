//! The table of units.

use manyhands_core::base::size::Size;
use manyhands_core::internal::inspect::{last_line, printable, time_text};
use manyhands_proto::v1;
use maud::{Markup, html};

use super::view::{View, truncate};
use crate::content::image_type;
use crate::widgets::scrolling_table;

/// What a row shows of its unit. A unit's page has the rest.
const PARAMETERS_MAX: usize = 16;
const OUTPUTS_MAX: usize = 4;
const CHARS_MAX: usize = 120;
const LINES_MAX: usize = 2;

/// Larger images get only a link.
const IMAGE_BYTES_MAX: u64 = 4 << 20;

/// Without `shows_details`, it has no costs, errors or logs.
pub(crate) fn units(view: View<'_>, list: &v1::UnitList, shows_details: bool) -> Markup {
    if list.units.is_empty() {
        return html! { p.faint { (view.t("Nothing to show.")) } };
    }
    let mut titles = vec![view.t("Unit")];
    titles.extend(list.parameters.iter().take(PARAMETERS_MAX).map(String::as_str));
    titles.push(view.t("State"));
    titles.extend([view.t("CPU time"), view.t("Memory")].into_iter().filter(|_| shows_details));
    titles.push(view.t("Result"));
    let rows = html! { @for unit in &list.units { tr {
        td.brief { (view.unit_link(unit.job, unit.unit)) }
        @for value in unit.values.iter().take(PARAMETERS_MAX) { td {
            @if value.len() < 12 { (value) } @else { bdi { (truncate(value, CHARS_MAX)) } }
        } }
        td.brief.bad[unit.state == "failed"] { (view.state(&unit.state)) }
        @if shows_details {
            td.brief { (time_text(unit.cpu_ms, unit.is_partial)) }
            td.brief { (size(unit.memory_bytes)) }
        }
        td { (outcome(view, unit, shows_details)) }
    } } };
    scrolling_table(view.t("Units"), &titles, &rows)
}

pub(crate) fn size(bytes: Option<u64>) -> String {
    bytes.map(|it| Size(it).to_string()).unwrap_or_default()
}

fn outcome(view: View<'_>, unit: &v1::UnitRecord, shows_details: bool) -> Markup {
    let url = format!("/jobs/{}/units/{}", unit.job, unit.unit);
    let log =
        unit.logs.as_ref().filter(|_| unit.cause.is_empty()).and_then(|it| last_line(&it.stderr));
    html! {
        @if !unit.cause.is_empty() { samp { (truncate(&unit.cause, 2 * CHARS_MAX)) } }
        @if unit.state == "done" && unit.outputs_total == 0 { span.faint { (view.t("no output")) } }
        @for (index, output) in unit.outputs.iter().enumerate().take(OUTPUTS_MAX) {
            (preview(view, output, &format!("{url}/{index}")))
        }
        @if view.is_page && unit.outputs_total as usize > OUTPUTS_MAX {
            a href=(url) { (view.t("All files of this unit")) }
        }
        @if let Some(line) = log.filter(|_| shows_details) {
            samp.faint { "stderr: " (truncate(&printable(line), CHARS_MAX)) }
        }
    }
}

fn preview(view: View<'_>, output: &v1::OutputPreview, url: &str) -> Markup {
    let is_image = image_type(&output.name).is_some();
    let lines: Vec<&str> = output.text.lines().take(LINES_MAX).collect();
    let more = if output.text.lines().count() > LINES_MAX { " …" } else { "" };
    html! {
        div.output {
            @if is_image && view.is_page && output.size_bytes <= IMAGE_BYTES_MAX {
                img src=(url) alt=(output.name) loading="lazy";
            } @else if !is_image && !lines.is_empty() {
                samp dir="auto" { (truncate(&(lines.join("\n") + more), CHARS_MAX)) }
            }
            p.faint {
                a href=[view.is_page.then_some(url)] { code { (output.name) } }
                " " (Size(output.size_bytes))
            }
        }
    }
}
