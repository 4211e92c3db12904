//! What pages are put together from: numbers, tables, fields and buttons.

use std::fmt::Display;

use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use maud::{Markup, html};

use super::visit::Visit;
use crate::community::papers::Paper;

/// A day, as `2026-12-23`, in universal time.
pub(super) fn day(at: Timestamp) -> String {
    written(at, "%Y-%m-%d")
}

/// A minute.
pub(super) fn moment(at: Timestamp) -> String {
    written(at, "%Y-%m-%d\u{a0}%H:%M\u{a0}UTC")
}

fn written(at: Timestamp, how: &str) -> String {
    let at = i64::try_from(at.0).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    at.map(|at| at.strftime(how).to_string()).unwrap_or_default()
}

/// A number with a thin space between thousands.
pub(super) fn number(number: impl Into<u64>) -> String {
    let mut digits = number.into().to_string();
    for at in (1..digits.len().saturating_sub(2)).rev().step_by(3) {
        digits.insert(at, '\u{202f}');
    }
    digits
}

/// An amount of credit.
pub(super) fn credits(v: &Visit, amount: MicroCredits) -> String {
    decimal(amount).replace('.', v.t("."))
}

/// Whole ones, or hundredths of a few.
fn decimal(amount: MicroCredits) -> String {
    match (amount.0 / 1_000_000, amount.0 / 10_000 % 100) {
        (0, 0) if amount.0 > 0 => "<\u{202f}0.01".to_owned(),
        (whole @ 10.., _) | (whole @ 0, 0) => number(whole),
        (whole, hundredths) => format!("{whole}.{hundredths:02}"),
    }
}

/// This page, with one value of its query changed. Where a list begins is not kept.
pub(super) fn link(v: &Visit, name: &str, value: &dyn Display) -> String {
    let query = form_urlencoded::parse(v.head.uri.query().unwrap_or_default().as_bytes());
    let others = query.filter(|(other, _)| ![name, "done", "from"].contains(&other.as_ref()));
    format!(
        "?{}",
        form_urlencoded::Serializer::new(String::new())
            .extend_pairs(others)
            .append_pair(name, &value.to_string())
            .finish()
    )
}

/// The way to the rest of a list, if there is more.
pub(super) fn more(v: &Visit, from: Option<impl Display>) -> Markup {
    html! { @if let Some(from) = from { p { a href=(link(v, "from", &from)) rel="next" { (v.t("Next page")) } } } }
}

/// Links to the same page for each value of a field.
pub(super) fn tabs(v: &Visit, name: &str, choices: &[(&str, &str)]) -> Markup {
    html! {
        nav aria-label=(v.t("Choice")) {
            @for (value, title) in choices {
                a href=(link(v, name, value)) aria-current=[(v.field(name) == *value).then_some("page")] { (title) }
            }
        }
    }
}

/// A table that scrolls by itself where it is too wide, also by keys.
pub(super) fn table(v: &Visit, name: &str, titles: &[&str], rows: &Markup) -> Markup {
    html! {
        @if rows.0.is_empty() { p.faint { (v.t("There are none.")) } } @else {
            div.scroll tabindex="0" role="group" aria-label=(name) {
                table { thead { tr { @for title in titles { th scope="col" { (title) } } } } tbody { (rows) } }
            }
        }
    }
}

/// A few large numbers.
pub(super) fn figures(figures: &[(&str, String)]) -> Markup {
    html! { div.figures { @for (what, count) in figures { p { strong { (count) } " " span { (what) } } } } }
}

/// Many small ones.
pub(super) fn facts(facts: &[(&str, String)]) -> Markup {
    html! { dl.facts { @for (name, value) in facts { div { dt { (name) } dd { bdi { (value) } } } } } }
}

/// A sentence of the engine, which speaks English.
pub(super) fn sentence(text: &str) -> Markup {
    html! { p.sentence lang="en" { (text) } }
}

/// A line to copy.
pub(super) fn command(v: &Visit, line: &str) -> Markup {
    html! { div.command { pre { code { (line) } } button type="button" hidden data-copied=(v.t("Copied")) { (v.t("Copy")) } } }
}

pub(super) fn field(label: &str, name: &str, value: &str) -> Markup {
    html! { label { (label) input name=(name) value=(value) dir="auto" autocomplete="off"; } }
}

/// Sends the fields to the page that it stands on, with `act` saying what is wanted.
pub(super) fn form(act: &str, label: &str, fields: &Markup) -> Markup {
    html! { form method="post" { (fields) button name="act" value=(act) { (label) } } }
}

/// The same for what is hard to take back: it says what follows before it can be sent.
pub(super) fn grave(act: &str, label: &str, warning: &str, fields: &Markup) -> Markup {
    html! {
        details id=(act) {
            summary.button { (label) " …" }
            form method="post" { p { (warning) } (fields) button.grave name="act" value=(act) { (label) } }
        }
    }
}

/// Papers under a heading, if there are any.
pub(super) fn used_in(v: &Visit, papers: &[Paper]) -> Markup {
    html! {
        @if !papers.is_empty() {
            section {
                h2 { (v.t("Used in")) }
                ul { @for paper in papers { li { a href=[Some(&paper.address).filter(|it| !it.is_empty())] { bdi { (paper.title) } } } } }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_stand_apart() {
        let spaced = [0_u64, 999, 1_000, 123_456, 1_234_567].map(number);
        assert_eq!(
            spaced,
            ["0", "999", "1\u{202f}000", "123\u{202f}456", "1\u{202f}234\u{202f}567"]
        );
    }

    #[test]
    fn a_little_credit_is_seen() {
        let shown =
            [0, 9_999, 160_000, 9_999_999, 1_234_567_890].map(|it| decimal(MicroCredits(it)));
        assert_eq!(shown, ["0", "<\u{202f}0.01", "0.16", "9.99", "1\u{202f}234"]);
    }

    #[test]
    fn days_are_universal() {
        assert_eq!(day(Timestamp(0)), "1970-01-01");
        assert_eq!(day(Timestamp(1_798_000_000_000)), "2026-12-23");
        assert_eq!(day(Timestamp(u64::MAX)), "");
    }
}
