//! Reads the number in a sensor file, as people and scripts write it: `0.41`, `0,41 €/kWh`,
//! `EUR 1.234,5` or `4.1e-1`. Units are ignored.

/// The currency codes that may precede a number. Any other word may be an error message.
const CURRENCIES: [&str; 12] =
    ["AUD", "CAD", "CHF", "CZK", "DKK", "EUR", "GBP", "JPY", "NOK", "PLN", "SEK", "USD"];

/// Separators that can only group thousands.
const GROUPING: [char; 6] = [' ', '\u{a0}', '\u{202f}', '\u{2009}', '\'', '’'];

const INTEGER_DIGITS_MAX: i32 = 12;

/// Why a sensor file has no value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SensorTextError {
    /// It has only blank lines and comments.
    #[error("it is empty")]
    Empty,
    /// It has something else than one number with a unit.
    #[error("it must contain one number, such as 0.41 or 0,41 EUR")]
    NotOneNumber,
    /// It has a number such as `1,234`.
    #[error("its comma may separate decimals or thousands; use a decimal point instead")]
    Ambiguous,
    /// The number is too large.
    #[error("its number has more than {INTEGER_DIGITS_MAX} digits")]
    TooLarge,
}

/// Returns the value in thousandths, rounded towards zero.
///
/// # Errors
/// [`SensorTextError`]. A doubtful text is never guessed at.
pub fn parse_sensor_text(text: &str) -> Result<i64, SensorTextError> {
    let mut lines = text.lines().map(|line| line.split('#').next().unwrap_or_default().trim());
    let line = lines.find(|line| !line.is_empty()).ok_or(SensorTextError::Empty)?;
    let start = line.find(|it: char| it.is_ascii_digit()).filter(|_| lines.all(str::is_empty));
    let start = start.ok_or(SensorTextError::NotOneNumber)?;
    let (prefix, rest) = line.split_at(start - usize::from(line[..start].ends_with(['.', ','])));
    let is_numeric = |it: char| it.is_ascii_digit() || ".,".contains(it) || GROUPING.contains(&it);
    let length = rest.find(|it| !is_numeric(it)).unwrap_or(rest.len());
    let number = rest[..length].trim_end_matches(|it: char| !it.is_ascii_digit());
    let (exponent, unit) = split_exponent(&rest[number.len()..]);
    let is_negative =
        sign(prefix).filter(|_| is_unit(unit)).ok_or(SensorTextError::NotOneNumber)?;
    let (integer, fraction) = split_decimals(number)?;
    let magnitude = scale(&integer, fraction, exponent).ok_or(SensorTextError::TooLarge)?;
    Ok(if is_negative { -magnitude } else { magnitude })
}

/// Whether the text before the digits makes them negative; `None` if it does not belong there.
fn sign(prefix: &str) -> Option<bool> {
    let letters: String = prefix.chars().filter(|it| it.is_alphanumeric()).collect();
    let is_plain = (letters.is_empty() || CURRENCIES.contains(&&*letters))
        && !prefix.contains(['<', '>', '(', '.', ',']);
    let minuses = prefix.matches(['-', '−', '–']).count();
    (is_plain && minuses <= 1).then_some(minuses == 1)
}

/// One word, or a rate such as `g CO2/kWh` or `ct per kWh`. Digits are allowed as in `m3`.
fn is_unit(text: &str) -> bool {
    let follows_letter = |(at, _): (usize, &str)| text[..at].ends_with(char::is_alphabetic);
    let parts: Vec<&str> = text.split('/').flat_map(|part| part.split(" per ")).collect();
    parts.iter().all(|part| part.split_whitespace().count() <= parts.len().min(2))
        && text.match_indices(|it: char| it.is_ascii_digit()).all(follows_letter)
        && !text.trim_start().starts_with(['-', 'x'])
}

fn split_exponent(text: &str) -> (i32, &str) {
    let exponent = || {
        let rest = text.strip_prefix(['e', 'E'])?;
        let length = rest.find(|it: char| !"+-0123456789".contains(it)).unwrap_or(rest.len());
        Some((rest[..length].parse::<i16>().ok()?.into(), &rest[length..]))
    };
    exponent().unwrap_or((0, text))
}

/// The digits before and after the decimal separator, which is the last point or comma if that
/// character occurs only once.
fn split_decimals(number: &str) -> Result<(String, &str), SensorTextError> {
    let last = number.rfind(['.', ',']);
    let decimal = last.filter(|at| number.matches(&number[*at..=*at]).count() == 1);
    let (integer, fraction) = decimal.map_or((number, ""), |at| (&number[..at], &number[at + 1..]));
    let groups: Vec<&str> = integer.split(|it: char| !it.is_ascii_digit()).collect();
    let could_lead = (1..=3).contains(&groups[0].len()) && !groups[0].starts_with('0');
    let is_grouped = could_lead && groups[1..].iter().all(|group| group.len() == 3);
    if (groups.len() > 1 && !is_grouped) || !fraction.bytes().all(|it| it.is_ascii_digit()) {
        return Err(SensorTextError::NotOneNumber);
    }
    if groups.len() == 1 && could_lead && fraction.len() == 3 && number.contains(',') {
        return Err(SensorTextError::Ambiguous);
    }
    Ok((groups.concat(), fraction))
}

fn scale(integer: &str, fraction: &str, exponent: i32) -> Option<i64> {
    let digits = format!("{integer}{fraction}");
    let significant = digits.trim_start_matches('0');
    let length = |text: &str| i32::try_from(text.len()).ok();
    let integer_digits = length(significant)? - length(fraction)? + exponent;
    if significant.is_empty() || integer_digits <= -3 {
        return Some(0);
    }
    let width = usize::try_from(integer_digits + 3)
        .ok()
        .filter(|_| integer_digits <= INTEGER_DIGITS_MAX)?;
    format!("{significant:0<width$.width$}").parse().ok()
}

#[cfg(test)]
mod tests {
    use super::SensorTextError::{Ambiguous, Empty, NotOneNumber, TooLarge};
    use super::*;

    #[test]
    fn numbers_are_read_as_people_and_scripts_write_them() {
        let price = [
            "0.41",
            "0,41",
            " 0.41 \r\n",
            ".41",
            "+0,410",
            "0.42e0 # tariff",
            "4.1E-1",
            "0.41 EUR",
            "0,41€",
            "€0.41",
            "EUR 0,41",
            "\"0.41\"",
            "0,41 € / kWh",
            "# now\n\n0.4109\n",
            "0.41 $/m3",
            "0.41 g CO2/kWh",
            "0.41 euros per kWh",
        ];
        for text in price {
            let expected = if text.contains("42") { 420 } else { 410 };
            assert_eq!(parse_sensor_text(text), Ok(expected), "{text}");
        }
        for text in ["1234.5", "1,234.5", "1.234,5", "1 234,5 W", "1'234.5", "1\u{202f}234,5"] {
            assert_eq!(parse_sensor_text(text), Ok(1_234_500), "{text}");
        }
        for (text, expected) in [
            ("−3 °C", -3_000),
            ("-€0.05", -50),
            ("1.234", 1_234),
            ("1,234,567", 1_234_567_000),
            ("85%", 85_000),
            ("0", 0),
            ("1e-9", 0),
            ("0.001", 1),
            ("999999999999", 999_999_999_999_000),
        ] {
            assert_eq!(parse_sensor_text(text), Ok(expected), "{text}");
        }
    }

    #[test]
    fn doubtful_text_is_refused() {
        let others = [
            "high",
            "NaN",
            "error 404",
            "404 Not Found",
            "0.1\n0.2",
            "0.1 0.2",
            "0.1;0.2",
            "12:30",
            "2027-01-09",
            "1.2.3",
            "<5",
            "--1",
            "0x1f",
            "{\"price\": 0.4}",
            "1,2,3",
            "5-",
        ];
        for text in others {
            assert_eq!(parse_sensor_text(text), Err(NotOneNumber), "{text}");
        }
        for (text, error) in
            [("", Empty), ("# 1\n", Empty), ("1,234", Ambiguous), ("1e12", TooLarge)]
        {
            assert_eq!(parse_sensor_text(text), Err(error), "{text}");
        }
    }
}
