//! Rewrites the source lines that flang and gfortran read differently.

use super::statements::code;

pub(super) const BYTE_ORDER_MARK: &str = "\u{ef}\u{bb}\u{bf}";
/// The columns before a fixed-form statement.
const MARGIN: usize = 6;

/// The form of a source file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Layout {
    /// Free form.
    Free,
    /// Fixed form, with this line length if there is a limit.
    Fixed(Option<usize>),
}

/// The file that a line marker of the C preprocessor names.
pub(super) fn marked_file(line: &str) -> Option<&str> {
    let place = line.strip_prefix('#')?.trim_start_matches("line").trim_start();
    let file = place.split('"').nth(1).filter(|it| !it.starts_with('<'));
    file.filter(|_| place.starts_with(|it| matches!(it, '1'..='9')))
}

/// Returns text with the same line numbers. `source` is decoded as Latin-1.
#[must_use]
pub fn normalise(source: &str, layout: Layout) -> String {
    let (mut lines, mut open_string) = (Vec::<String>::new(), None::<usize>);
    for line in source.trim_start_matches(BYTE_ORDER_MARK).lines() {
        let line = if line.trim().is_empty() { "" } else { line.trim_start_matches('\x0c') };
        let comment = match layout {
            Layout::Fixed(_) if line.starts_with(['c', 'C', '*']) => Some(&line[1..]),
            Layout::Fixed(_) if line.starts_with("     !") => None,
            _ => line.trim_start().strip_prefix('!'),
        };
        let line = match (comment, layout) {
            (Some(text), _) => directive(text).unwrap_or_else(|| line.to_owned()),
            // Flang would obey a directive even without `-cpp`.
            _ if line.starts_with('#') => marked_file(line).map_or("", |_| line).to_owned(),
            (None, Layout::Fixed(Some(length))) if line.contains('\t') => {
                with_margin(line).chars().take(length).collect()
            }
            // Flang would pad a continued string to a million columns.
            (None, Layout::Fixed(None)) if !line.is_empty() => {
                let (mut line, mut at) = (with_margin(line), lines.len());
                let continued = line.strip_prefix("     ").filter(|it| !it.starts_with([' ', '0']));
                if let Some((start, text)) = open_string.zip(continued) {
                    lines[start].extend(text.chars().skip(1));
                    (line, at) = (String::new(), start);
                }
                open_string = ends_in_string(lines.get(at).unwrap_or(&line)).then_some(at);
                line
            }
            _ => line.to_owned(),
        };
        lines.push(line);
    }
    lines.join("\n") + "\n"
}

/// Replaces a directive that flang would read differently.
fn directive(comment: &str) -> Option<String> {
    let text = comment.to_ascii_lowercase();
    // Flang would confuse the critical section `solve_` with the symbol of the procedure `solve`.
    if text.starts_with("$omp") && text.contains("critical") && text.contains("_)") {
        return Some(format!("!{}", text.replace("_)", "_0)")));
    }
    let unchecked = text.strip_prefix("gcc$").filter(|it| it.contains("no_arg_check"));
    let names = unchecked.and_then(|it| it.split_once("::")).map(|it| it.1);
    names
        .map(|it| format!("!dir$ ignore_tkr {it}"))
        .or_else(|| text.starts_with("dir$").then(String::new))
}

/// Expands a tab in the margin. A digit after it marks a continuation line.
fn with_margin(line: &str) -> String {
    let Some((label, rest)) = line.split_once('\t').filter(|it| it.0.len() < MARGIN) else {
        return line.to_owned();
    };
    let width = MARGIN - usize::from(rest.starts_with(|it| matches!(it, '1'..='9')));
    format!("{label:width$}{rest}")
}

fn ends_in_string(line: &str) -> bool {
    let code = code(line.get(MARGIN..).unwrap_or_default());
    !code.contains('!') && code.matches(['"', '\'']).count() % 2 == 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directives_are_those_that_gfortran_obeys() {
        let source =
            "#if 0\n# 7 \"a.F\"\n!DIR$ IVDEP\n !GCC$ ATTRIBUTES NO_ARG_CHECK ::x\n!$omp do";
        let expected = "\n# 7 \"a.F\"\n\n!dir$ ignore_tkr x\n!$omp do\n";
        assert_eq!(normalise(source, Layout::Free), expected);
    }

    #[test]
    fn line_with_tabs_ends_at_the_limit() {
        let normalised = normalise("1\tx=\t123\r\n\t2+45678\n\x0c", Layout::Fixed(Some(10)));
        assert_eq!(normalised, "1     x=\t1\n     2+456\n\n");
    }

    #[test]
    fn continued_string_is_not_padded_without_a_limit() {
        let source = "      s='a\nC it's\n     &b\n     &c' ! it's\n     &//t";
        let expected = "      s='abc' ! it's\nC it's\n\n\n     &//t\n";
        assert_eq!(normalise(source, Layout::Fixed(None)), expected);
    }
}
