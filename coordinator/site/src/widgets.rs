//! Formatting functions and reusable HTML components.

use std::fmt::Display;

use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use maud::{Markup, PreEscaped, html};
use qrcode::QrCode;
use qrcode::render::svg::Color;

use crate::community::papers::Paper;
use crate::context::Context;

/// A credit is 10^12 of the work count, of which a typical core does 7 billion in a second.
const MICRO_CREDITS_PER_SECOND: u64 = 7_000;

/// Formats a UTC date, such as `2026-12-23`.
pub(crate) fn day(at: Timestamp) -> String {
    format_time(at, "%Y-%m-%d")
}

pub(crate) fn date_time(at: Timestamp) -> String {
    format_time(at, "%Y-%m-%d\u{a0}%H:%M\u{a0}UTC")
}

fn format_time(at: Timestamp, pattern: &str) -> String {
    let at = i64::try_from(at.0).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    at.map(|at| at.strftime(pattern).to_string()).unwrap_or_default()
}

/// Formats a number with a thin space between thousands.
pub(crate) fn number(number: impl Into<u64>) -> String {
    let mut digits = number.into().to_string();
    for at in (1..digits.len().saturating_sub(2)).rev().step_by(3) {
        digits.insert(at, '\u{202f}');
    }
    digits
}

/// Formats credit with the language's decimal mark.
pub(crate) fn credits(cx: &Context, amount: MicroCredits) -> String {
    decimal(amount).replace('.', cx.t("."))
}

/// The time that a typical core needs to earn this credit, such as `5 h 12 min`.
pub(crate) fn computing_time(cx: &Context, amount: MicroCredits) -> String {
    match amount.0 / MICRO_CREDITS_PER_SECOND {
        0 if amount.0 > 0 => "<\u{202f}1\u{a0}s".to_owned(),
        seconds @ 0..60 => format!("{seconds}\u{a0}s"),
        seconds @ 60..3_600 => format!("{}\u{a0}min", seconds / 60),
        seconds @ 3_600..259_200 => {
            format!("{}\u{a0}h {}\u{a0}min", seconds / 3_600, seconds / 60 % 60)
        }
        seconds => cx.format("{} days", &[&number(seconds / 86_400)]),
    }
}

/// The notice that the project has ended, if it has.
pub(crate) fn farewell(cx: &Context) -> Option<Markup> {
    let message = cx.site.info.farewell.as_ref()?;
    Some(
        html! { p.sentence { strong { (cx.t("This project has ended.")) } " " bdi { (message) } } },
    )
}

/// Amounts below 10 get two decimals; larger amounts get none.
fn decimal(amount: MicroCredits) -> String {
    match (amount.0 / 1_000_000, amount.0 / 10_000 % 100) {
        (0, 0) if amount.0 > 0 => "<\u{202f}0.01".to_owned(),
        (units @ 10.., _) | (units @ 0, 0) => number(units),
        (units, hundredths) => format!("{units}.{hundredths:02}"),
    }
}

/// A link to the current page with one query parameter changed. It resets the pagination.
pub(crate) fn link(cx: &Context, name: &str, value: &dyn Display) -> String {
    let query = form_urlencoded::parse(cx.head.uri.query().unwrap_or_default().as_bytes());
    let others = query.filter(|(other, _)| ![name, "done", "from"].contains(&other.as_ref()));
    let mut query = form_urlencoded::Serializer::new(String::new());
    format!("?{}", query.extend_pairs(others).append_pair(name, &value.to_string()).finish())
}

/// The link to the next page of a list, if there is one.
pub(crate) fn next_page(cx: &Context, from: Option<impl Display>) -> Markup {
    let Some(from) = from else { return html! {} };
    html! { p { a href=(link(cx, "from", &from)) rel="next" { (cx.t("Next page")) } } }
}

pub(crate) fn nav_link(href: &str, label: &str, is_current: bool) -> Markup {
    html! { a href=(href) aria-current=[is_current.then_some("page")] { (label) } }
}

/// Links to the current page, one for each value of a query parameter.
pub(crate) fn tabs(cx: &Context, name: &str, choices: &[(&str, &str)]) -> Markup {
    html! {
        nav aria-label=(cx.t("Filter")) {
            @for (value, title) in choices {
                (nav_link(&link(cx, name, value), title, cx.field(name) == *value))
            }
        }
    }
}

/// A table that scrolls horizontally if it is too wide, also by keyboard.
pub(crate) fn table(cx: &Context, name: &str, titles: &[&str], rows: &Markup) -> Markup {
    html! {
        @if rows.0.is_empty() { p.faint { (cx.t("Nothing to show.")) } }
        @else { (scrolling_table(name, titles, rows)) }
    }
}

/// Like [`table`], even if there are no rows.
pub(crate) fn scrolling_table(name: &str, titles: &[&str], rows: &Markup) -> Markup {
    html! {
        div.scroll tabindex="0" role="group" aria-label=(name) {
            table {
                thead { tr { @for title in titles { th scope="col" { (title) } } } }
                tbody { (rows) }
            }
        }
    }
}

/// A row of headline numbers with labels.
pub(crate) fn figures(figures: &[(&str, String)]) -> Markup {
    html! { div.figures {
        @for (label, value) in figures { p { strong { (value) } " " span { (label) } } }
    } }
}

/// A compact list of labels and values.
pub(crate) fn facts(facts: &[(&str, String)]) -> Markup {
    html! { dl.facts {
        @for (label, value) in facts { div { dt { (label) } dd { bdi { (value) } } } }
    } }
}

/// An explanation from the engine, which is always in English.
pub(crate) fn sentence(text: &str) -> Markup {
    html! { p.sentence lang="en" { (text) } }
}

/// A command line with a copy button.
pub(crate) fn command(cx: &Context, line: &str) -> Markup {
    html! { div.command {
        pre { code { (line) } }
        button type="button" hidden data-copied=(cx.t("Copied")) { (cx.t("Copy")) }
    } }
}

/// A QR code. It is always black on white, which scans best.
pub(crate) fn qr_code(text: &str, label: &str) -> Markup {
    let Ok(code) = QrCode::new(text) else { return html! {} };
    let image = code.render::<Color<'_>>().module_dimensions(1, 1).build();
    let image = image.split_once("?>").map_or(image.as_str(), |(_head, svg)| svg);
    html! { div.code role="img" aria-label=(label) { (PreEscaped(image)) } }
}

pub(crate) fn field(label: &str, name: &str, value: &str) -> Markup {
    html! { label { (label) input name=(name) value=(value) dir="auto" autocomplete="off"; } }
}

/// A form that posts to the current page. The `act` field names the action.
pub(crate) fn form(action: &str, label: &str, fields: &Markup) -> Markup {
    html! { form method="post" { (fields) button name="act" value=(action) { (label) } } }
}

/// A form that is just one button.
pub(crate) fn action_button(action: &str, label: &str) -> Markup {
    form(action, label, &html! {})
}

/// A form for a destructive action. It shows a warning before it can be submitted.
pub(crate) fn confirm_form(action: &str, label: &str, warning: &str, fields: &Markup) -> Markup {
    html! {
        details id=(action) {
            summary.button { (label) " …" }
            form method="post" {
                p { (warning) } (fields) button.grave name="act" value=(action) { (label) }
            }
        }
    }
}

/// A section that lists papers, or nothing if there are none.
pub(crate) fn paper_list(cx: &Context, papers: &[Paper]) -> Markup {
    html! { @if !papers.is_empty() { section {
        h2 { (cx.t("Used in")) }
        ul { @for Paper { title, address, .. } in papers {
            li { a href=[(!address.is_empty()).then_some(address)] { bdi { (title) } } }
        } }
    } } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_separated() {
        let spaced = [0_u64, 999, 1_000, 123_456, 1_234_567].map(number);
        let expected = ["0", "999", "1\u{202f}000", "123\u{202f}456", "1\u{202f}234\u{202f}567"];
        assert_eq!(spaced, expected);
    }

    #[test]
    fn small_credit_is_not_rounded_to_zero() {
        let formatted = [0, 9_999, 160_000, 9_999_999, 1_234_567_890]
            .map(|micros| decimal(MicroCredits(micros)));
        assert_eq!(formatted, ["0", "<\u{202f}0.01", "0.16", "9.99", "1\u{202f}234"]);
    }

    #[test]
    fn dates_are_in_utc() {
        assert_eq!(day(Timestamp(0)), "1970-01-01");
        assert_eq!(day(Timestamp(1_798_000_000_000)), "2026-12-23");
        assert_eq!(day(Timestamp(u64::MAX)), "");
    }
}
