//! Finds the numbers in a short text result, so that they can be plotted.

use super::parameter::number;
use crate::base::text::sanitise;

/// The most numbers that are taken from one output.
const NUMBERS_MAX: usize = 12;

const NAME_CHARS_MAX: usize = 60;

/// The named numbers in the output `name`. These forms are understood, in this order:
///
/// - a table with a header, of which the last row counts;
/// - pairs such as `energy = -1.5`, `n: 7` or `"x": 2`, of which the last of each name counts;
/// - the numbers in the last line that has any, which are named after the output.
#[must_use]
pub fn numbers(name: &str, text: &str) -> Vec<(String, f64)> {
    let text = text.trim_start_matches('\u{feff}');
    let lines: Vec<&str> = text.lines().map(str::trim).filter(|it| !it.is_empty()).collect();
    let found = last_row(&lines).or_else(|| pairs(&lines)).or_else(|| unnamed(name, &lines));
    let found = found.into_iter().flatten().take(NUMBERS_MAX);
    found.map(|(name, value)| (sanitise(&name, NAME_CHARS_MAX), value)).collect()
}

type Found = Option<Vec<(String, f64)>>;

/// Also reads Fortran's exponent, as in `1.5D-3`.
fn value(word: &str) -> Option<f64> {
    let word = word.trim().trim_matches('"');
    number(word).or_else(|| number(&word.replace(['D', 'd'], "e")))
}

fn last_row(lines: &[&str]) -> Found {
    let [header, .., last] = lines else { return None };
    let header = header.trim_start_matches('#');
    let separator = ['\t', ';', ','].into_iter().find(|it| header.contains(*it));
    let cells = |line: &str| -> Vec<String> {
        let cell = |it: &str| it.trim().trim_matches('"').to_owned();
        match separator {
            Some(separator) => line.split(separator).map(cell).collect(),
            None => line.split_whitespace().map(cell).collect(),
        }
    };
    let (titles, row) = (cells(header), cells(last));
    let is_title = |it: &String| value(it).is_none() && !it.contains(['=', ':', '{']);
    // Between semicolons or tabs, a comma is a decimal mark.
    let read = |cell: &String| value(&cell.replace(',', "."));
    let is_row = separator.is_some() || row.iter().all(|cell| value(cell).is_some());
    if titles.len() != row.len() || !titles.iter().all(is_title) || !is_row {
        return None;
    }
    let found: Vec<_> =
        titles.into_iter().zip(&row).filter_map(|(it, cell)| Some((it, read(cell)?))).collect();
    (!found.is_empty()).then_some(found)
}

fn pairs(lines: &[&str]) -> Found {
    let mut found: Vec<(String, f64)> = Vec::new();
    for field in lines.iter().flat_map(|line| line.split([',', ';', '{', '}'])) {
        let mut parts = field.split(['=', ':']);
        let mut label = parts.next().unwrap_or_default();
        for part in parts {
            let part = part.trim_start();
            let (word, next) = part.split_once(char::is_whitespace).unwrap_or((part, ""));
            let (name, read) = (label.trim().trim_matches(['"', '\'']), value(word));
            label = if read.is_some() { next } else { part };
            let Some(read) = read.filter(|_| name.starts_with(char::is_alphabetic)) else {
                continue;
            };
            found.retain(|(other, _)| other != name);
            found.push((name.to_owned(), read));
            // The results are at the end of a long log.
            found.drain(..found.len().saturating_sub(NUMBERS_MAX));
        }
    }
    (!found.is_empty()).then_some(found)
}

fn unnamed(name: &str, lines: &[&str]) -> Found {
    let read = |line: &&str| -> Vec<f64> {
        line.split([' ', '\t', ',', ';', '[', ']', '(', ')']).filter_map(value).collect()
    };
    let values = lines.iter().rev().map(read).find(|values| !values.is_empty())?;
    let label = |nth| if values.len() == 1 { name.to_owned() } else { format!("{name} #{nth}") };
    Some((1..).zip(&values).map(|(nth, value): (usize, _)| (label(nth), *value)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> String {
        let found = numbers("out", text).into_iter().map(|(name, it)| format!("{name}={it}"));
        found.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn usual_forms_of_results_are_read() {
        for (text, expected) in [
            ("42\n", "out=42"),
            ("1.5 2e3\n", "out #1=1.5 out #2=2000"),
            ("the area is 3.25 square metres\ndone", "out=3.25"),
            ("\u{feff}name,mean\r\na,1\r\n\r\nb,2.5\r\n", "mean=2.5"),
            ("t;x\n1;0,5\n", "t=1 x=0.5"),
            ("# t  E\n0 1\n9 -3D-1\n", "t=9 E=-0.3"),
            ("step=1 e=5\nstep=2 e=4\n", "step=2 e=4"),
            ("mode: fast\ntotal energy = -1.5 eV\n", "total energy=-1.5"),
            ("{\"pi\": 3.14, \"ok\": true,\n \"n\": 7}", "pi=3.14 n=7"),
            ("x = nan\ninf", ""),
            ("", ""),
        ] {
            assert_eq!(read(text), expected, "{text}");
        }
    }
}
