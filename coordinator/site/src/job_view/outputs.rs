//! Shows one unit's outputs in full size: pictures as pictures, and CSV as a table.

use manyhands_core::base::size::Size;
use manyhands_core::internal::inspect::printable;
use maud::{Markup, html};

use super::view::{View, truncate};
use crate::content::image_type;
use crate::widgets::scrolling_table;

/// How much of a text is read for display.
pub const SHOWN_BYTES_MAX: usize = 32 << 10;

const ROWS_MAX: usize = 30;
const COLUMNS_MAX: usize = 30;
const CELL_CHARS_MAX: usize = 80;
const TEXT_CHARS_MAX: usize = 4_000;

/// An output, with what can be shown of it.
#[derive(Clone, Debug, Default)]
pub struct ShownOutput {
    /// Its name.
    pub name: String,
    /// Its size.
    pub size_bytes: u64,
    /// Where a page downloads it from.
    pub url: Option<String>,
    /// The address of the picture that it is.
    pub picture: Option<String>,
    /// Its first [`SHOWN_BYTES_MAX`] bytes, if they were read.
    pub start: Vec<u8>,
}

impl ShownOutput {
    /// The media type of an output with this name, if it is a picture.
    #[must_use]
    pub fn picture_type(name: &str) -> Option<&'static str> {
        image_type(name)
    }

    /// Its whole lines, or `None` if it is not text.
    fn text(&self) -> Option<String> {
        let is_whole = self.start.len() as u64 >= self.size_bytes;
        let line_end = self.start.iter().rposition(|it| *it == b'\n').filter(|_| !is_whole);
        let bytes = &self.start[..line_end.unwrap_or(self.start.len())];
        let text = String::from_utf8_lossy(bytes).trim_start_matches('\u{feff}').to_owned();
        let is_odd = |it: &char| *it == '\u{fffd}' || it.is_control() && !it.is_whitespace();
        (!text.contains('\0') && text.chars().filter(is_odd).count() * 10 < text.len())
            .then_some(text)
    }
}

/// Pictures come first.
pub(crate) fn large(view: View<'_>, outputs: &[ShownOutput]) -> Markup {
    let (pictures, others): (Vec<_>, Vec<_>) = outputs.iter().partition(|it| it.picture.is_some());
    html! { @for output in pictures.into_iter().chain(others) { figure.result {
        @if let Some(source) = &output.picture { img src=(source) alt=(output.name); }
        @else if let Some(text) = output.text().filter(|_| image_type(&output.name).is_none()) {
            @match table(view, output, &text) {
                Some(table) => (table),
                None => samp dir="auto" { (truncate(&printable(&text), TEXT_CHARS_MAX)) },
            }
        }
        figcaption {
            a href=[&output.url] { code { (output.name) } } span { (Size(output.size_bytes)) }
        }
    } } }
}

/// The first rows of a table. Without the usual extension, all of them must be equally long.
fn table(view: View<'_>, output: &ShownOutput, text: &str) -> Option<Markup> {
    let header = text.lines().find(|line| !line.trim().is_empty() && !line.starts_with('#'))?;
    let count = |separator: &u8| header.bytes().filter(|it| it == separator).count();
    let separator = b";\t,".iter().copied().max_by_key(count)?;
    let mut reader = csv::ReaderBuilder::new();
    reader.delimiter(separator).has_headers(false).flexible(true).comment(Some(b'#'));
    let records = reader.from_reader(text.as_bytes()).into_records().map_while(Result::ok);
    let rows: Vec<csv::StringRecord> = records.take(ROWS_MAX + 2).collect();
    let (titles, rest) = rows.split_first()?;
    let is_named = [".csv", ".tsv"].iter().any(|it| output.name.to_lowercase().ends_with(it));
    let is_regular =
        titles.len() > 1 && !rest.is_empty() && rest.iter().all(|it| it.len() == titles.len());
    let cells = |row: &csv::StringRecord| -> Vec<String> {
        row.iter().take(COLUMNS_MAX).map(|it| truncate(&printable(it), CELL_CHARS_MAX)).collect()
    };
    let body = html! { @for row in rest.iter().take(ROWS_MAX) {
        tr { @for cell in cells(row) { td.brief { (cell) } } }
    } };
    let is_cut = rest.len() > ROWS_MAX
        || titles.len() > COLUMNS_MAX
        || (output.start.len() as u64) < output.size_bytes;
    let titles = cells(titles);
    (is_named || is_regular).then(|| html! {
        (scrolling_table(&output.name, &Vec::from_iter(titles.iter().map(String::as_str)), &body))
        @if is_cut { p.faint { (view.t("The file has more than is shown here.")) } }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::Language;

    fn shown(name: &str, content: &[u8]) -> String {
        let (name, size_bytes, start) = (name.to_owned(), content.len() as u64, content.to_vec());
        let output = ShownOutput { name, size_bytes, start, ..Default::default() };
        large(View::page(&Language::default()), &[output]).into_string()
    }

    #[test]
    fn tables_of_any_usual_form_become_tables() {
        for content in
            ["a,b\n1,\"<x,y>\"\n", "\u{feff}a;b\r\n\r\n1;<x,y>\r\n", "# note\na\tb\n1\t<x,y>"]
        {
            let html = shown("stdout", content.as_bytes());
            assert!(html.contains(">a</th>") && html.contains(">&lt;x,y&gt;</td>"), "{html}");
        }
    }

    #[test]
    fn prose_stays_text_and_binary_data_is_not_shown() {
        assert!(shown("log", b"first, we start\nthen we stop").contains("<samp"));
        assert!(!shown("data.csv", b"\x89PNG\0\x01").contains("PNG"));
    }
}
