//! What differs between a page and a report, and small pieces that all their parts use.

use maud::{Markup, html};

use crate::language::Language;

#[derive(Clone, Copy)]
pub(crate) struct View<'a> {
    pub(crate) language: &'a Language,
    /// Whether it is a page, which links to other pages.
    pub(crate) is_page: bool,
    /// The job file, as commands name it.
    pub(crate) job_file: &'a str,
}

impl<'a> View<'a> {
    /// The view of a page. The coordinator does not know the job file's name.
    pub(crate) fn page(language: &'a Language) -> Self {
        Self { language, is_page: true, job_file: "job.toml" }
    }

    pub(crate) fn t(self, english: &'a str) -> &'a str {
        self.language.t(english)
    }

    pub(crate) fn format(self, english: &str, values: &[&str]) -> String {
        self.language.format(english, values)
    }

    pub(crate) fn unit_link(self, job: u64, unit: u32) -> Markup {
        html! {
            @if self.is_page { a href={ "/jobs/" (job) "/units/" (unit) } { "#" (unit) } }
            @else { "#" (unit) }
        }
    }

    /// Translates a unit's state.
    pub(crate) fn state(self, state: &'a str) -> &'a str {
        match state {
            "waiting" => self.t("waiting"),
            "in-progress" => self.t("in progress"),
            "done" => self.t("done"),
            "failed" => self.t("failed"),
            "cancelled" => self.t("cancelled"),
            "skipped" => self.t("skipped"),
            other => other,
        }
    }
}

/// The beginning of a text.
pub(crate) fn truncate(text: &str, chars_max: usize) -> String {
    let end = text.char_indices().nth(chars_max);
    end.map_or_else(|| text.to_owned(), |(end, _)| format!("{} …", &text[..end]))
}
