//! Normalises numbers with decimal commas or thousands separators, so that programs can parse them.
//!
//! `1.200` and `1,200` are ambiguous. They are read like the rest of their column, or else like the
//! other columns. The user gets a warning unless fractions in the same column confirm the guess.

use std::net::Ipv4Addr;

use super::warning::{Kind, Warning, is_missing};

const THOUSANDS: [char; 8] = ['.', ',', ' ', '\u{a0}', '\u{2009}', '\u{202f}', '\'', '’'];

/// Whether `cell` is a number with this decimal sign, with or without thousands separators.
pub(super) fn is_number(cell: &str, decimal: char) -> bool {
    let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let cell = cell.strip_prefix(['-', '+']).unwrap_or(cell);
    let (mantissa, exponent) = cell.split_once(['e', 'E']).unwrap_or((cell, "0"));
    let (integer, fraction) = mantissa.split_once(decimal).unwrap_or((mantissa, ""));
    if exponent.parse::<i32>().is_err() || !is_digits(fraction) {
        return false;
    }
    let Some(separator) = integer.chars().find(|it| !it.is_ascii_digit()) else {
        return !integer.is_empty() || !fraction.is_empty();
    };
    let mut groups = integer.split(separator);
    THOUSANDS.contains(&separator)
        && mantissa == cell
        && groups.next().is_some_and(|it| matches!(it.len(), 1..=3) && !it.starts_with('0'))
        && groups.all(|it| it.len() == 3 && is_digits(it))
}

/// Converts a number to use a decimal point and no thousands separators.
fn to_plain_number(number: &str, decimal: char) -> impl Iterator<Item = char> {
    let characters = number.chars().filter(move |it| *it == decimal || !THOUSANDS.contains(it));
    characters.map(move |it| if it == decimal { '.' } else { it })
}

/// Normalises zero-terminated `cells`. `lines` has each row's line number.
pub(super) fn normalise(
    cells: &str,
    names: &[String],
    lines: &[u64],
    separator: Option<u8>,
) -> (String, Vec<Warning>) {
    let mut columns = vec![Column::default(); names.len()];
    for (index, cell) in cells.split_terminator('\0').enumerate() {
        columns[index % names.len()].add(lines[index / names.len()], cell);
    }
    let mut table = Signs::default();
    for column in columns.iter().filter(|column| column.is_numeric()) {
        table.comma |= column.fractions.comma;
        table.point |= column.fractions.point;
    }
    let decimals: Vec<_> = columns.iter().map(|column| column.decimal(table, separator)).collect();
    let mut rewritten = String::with_capacity(cells.len());
    for (decimal, cell) in decimals.iter().cycle().zip(cells.split_terminator('\0')) {
        match decimal.filter(|decimal| is_number(cell, *decimal)) {
            Some(decimal) => rewritten.extend(to_plain_number(cell, decimal)),
            None => rewritten.push_str(cell),
        }
        rewritten.push('\0');
    }
    let named = columns.iter().zip(names);
    (rewritten, named.filter_map(|(column, name)| column.warning(name, table, separator)).collect())
}

/// The decimal signs for which there is evidence.
#[derive(Clone, Copy, Default)]
struct Signs {
    comma: bool,
    point: bool,
}

impl Signs {
    /// The only sign, or `default` if there is no evidence. `None` if the evidence conflicts.
    fn only_or(self, default: Option<char>) -> Option<char> {
        match (self.comma, self.point) {
            (true, false) => Some(','),
            (false, true) => Some('.'),
            (false, false) => default,
            (true, true) => None,
        }
    }
}

#[derive(Clone, Default)]
struct Column<'a> {
    /// Cells that consist of digits only.
    integers: usize,
    texts: usize,
    /// Cells such as `N/A` or `none`, which a column of lists may have too.
    markers: usize,
    /// Evidence from unambiguous cells, such as `1,5` and `1.200.000`.
    signs: Signs,
    /// Evidence from the unambiguous cells that have a fraction.
    fractions: Signs,
    /// The first number that programs cannot parse as written, with its line.
    formatted: Option<(u64, &'a str)>,
    /// The first number like `1.200`.
    ambiguous_point: Option<(u64, &'a str)>,
    /// The first number like `1,200`.
    ambiguous_comma: Option<(u64, &'a str)>,
    /// A cell such as `25,000` or `1,200.5` shows that `128,256` is not a list.
    has_thousands: bool,
}

impl<'a> Column<'a> {
    fn add(&mut self, line: u64, cell: &'a str) {
        let (comma, point) = (is_number(cell, ','), is_number(cell, '.'));
        let is_plain = cell.parse::<f64>().is_ok();
        if !point && (!comma || cell.parse::<Ipv4Addr>().is_ok()) {
            self.texts += usize::from(!is_plain && !is_missing(cell));
            self.markers += usize::from(!cell.is_empty() && is_missing(cell));
            return;
        }
        let (has_comma, has_point) = (cell.contains(','), cell.contains('.'));
        if !is_plain {
            self.formatted.get_or_insert((line, cell));
            self.has_thousands |= has_point
                || !cell.contains([',', ' '])
                || cell.contains(",0")
                || cell.contains(" 0");
        }
        if !point {
            self.signs.comma = true;
            self.fractions.comma |= has_comma;
        } else if !comma {
            self.signs.point = true;
            self.fractions.point |= has_point;
        } else if has_comma {
            self.ambiguous_comma.get_or_insert((line, cell));
        } else if has_point {
            self.ambiguous_point.get_or_insert((line, cell));
        } else {
            self.integers += usize::from(is_plain);
        }
    }

    fn is_numeric(&self) -> bool {
        self.texts == 0
    }

    /// The decimal sign with which the column is rewritten; `None` leaves it as written.
    fn decimal(&self, table: Signs, separator: Option<u8>) -> Option<char> {
        self.formatted.or(self.ambiguous_point).filter(|_| self.is_numeric())?;
        // In a table separated by commas or whitespace, `1,5` may be a list.
        let allows_comma = separator.is_some_and(|separator| separator != b',');
        let guess = (allows_comma && self.ambiguous_comma.is_some()).then_some(',');
        let is_not_a_list = self.has_thousands || (guess.is_some() && !self.signs.point);
        let decimal = self.signs.only_or(table.only_or(None).or(guess));
        decimal.filter(|decimal| if *decimal == ',' { allows_comma } else { is_not_a_list })
    }

    fn warning(&self, name: &str, table: Signs, separator: Option<u8>) -> Option<Warning> {
        let guess_warning = |(line, cell): (u64, &str), decimal| {
            let value = to_plain_number(cell, decimal).collect();
            Warning { line, kind: Kind::Guessed { cell: cell.into(), column: name.into(), value } }
        };
        if let Some(decimal) = self.decimal(table, separator) {
            if self.fractions.comma || self.fractions.point {
                let uncertain = self.formatted.filter(|_| self.markers > 0);
                return uncertain.map(|cell| guess_warning(cell, decimal));
            }
            let is_confirmed = decimal == ',' && table.only_or(None) == Some(',');
            let formatted =
                self.formatted.filter(|_| !is_confirmed || self.ambiguous_comma.is_none());
            let changed = self.ambiguous_point.filter(|_| decimal == ',').or(formatted);
            return changed.map(|cell| guess_warning(cell, decimal));
        }
        if let Some((line, cell)) = self.formatted {
            let kind = Kind::Unconverted { cell: cell.into(), column: name.into() };
            return Some(Warning { line, kind });
        }
        let (line, cell) = self.ambiguous_point.filter(|_| !self.signs.point)?;
        // No number format prints both `800` and the fraction `1.200`.
        let looks_grouped = separator == Some(b';') || (self.integers > 0 && cell.ends_with('0'));
        (table.comma || (!table.point && looks_grouped)).then(|| guess_warning((line, cell), '.'))
    }
}
