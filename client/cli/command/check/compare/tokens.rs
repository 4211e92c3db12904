//! Splits a line into numbers, words and punctuation, and compares printed numbers.

/// A longer number is not a rounded float, and must match exactly.
const NUMBER_BYTES_MAX: usize = 64;
/// With fewer significant digits, a different last digit does not count as a rounding error.
const SIGNIFICANT_DIGITS_MIN: usize = 4;

const EXPONENT_LETTERS: [char; 4] = ['e', 'E', 'd', 'D'];
const NON_FINITE: [&[u8]; 3] = [b"nan", b"inf", b"infinity"];

/// The words that precede a version, such as the libraries that `cc --install` builds.
pub(crate) const VERSION_WORDS: &str = "boost fftw gsl hdf5 htslib netcdf version zlib";

/// A number, a word or one other byte. It is empty at the end of the line.
pub(super) struct Token<'a> {
    /// The blanks before it.
    pub(super) padding: &'a [u8],
    /// Its offset in the line.
    pub(super) start: usize,
    pub(super) text: &'a [u8],
    pub(super) is_number: bool,
}

impl<'a> Token<'a> {
    /// The first token at or after `offset`.
    pub(super) fn at(line: &'a [u8], offset: usize) -> Self {
        let start = offset + span_len(&line[offset..], |byte| matches!(byte, b' ' | b'\t'));
        let rest = &line[start..];
        let number = number_length(rest);
        let length = number.unwrap_or_else(|| match rest.first() {
            Some(&first) if is_word(first) => span_len(rest, |byte| is_word(byte) || byte == b'.'),
            Some(_) => 1,
            None => 0,
        });
        let (padding, text) = (&line[offset..start], &rest[..length]);
        Self { padding, start, text, is_number: number.is_some() }
    }

    pub(super) fn number(&self) -> Option<Number> {
        if !self.is_number || self.text.len() > NUMBER_BYTES_MAX {
            return None;
        }
        let text = str::from_utf8(self.text).ok()?;
        let split_at_sign =
            || text.rfind(['+', '-']).filter(|&at| at > 0).map(|at| text.split_at(at));
        let (mantissa, exponent) =
            text.split_once(EXPONENT_LETTERS).or_else(split_at_sign).unwrap_or((text, "0"));
        let digits = mantissa.bytes().filter(u8::is_ascii_digit);
        let decimals = mantissa.split_once('.').map_or(0, |(_, decimals)| decimals.len());
        Some(Number {
            mantissa: mantissa.parse().ok()?,
            exponent: exponent.parse::<i16>().ok()?.into(),
            decimals: i32::try_from(decimals).ok()?,
            significant_digits: digits.skip_while(|&digit| digit == b'0').collect(),
            is_integer: text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'+' | b'-')),
        })
    }
}

/// Fails with the offsets of the first difference that is not in two numbers which `accepts`.
pub(super) fn match_tokens(
    a: &[u8],
    b: &[u8],
    mut accepts: impl FnMut(&Number, &Number, [usize; 2]) -> bool,
) -> Result<(), [usize; 2]> {
    let (mut end_a, mut end_b) = (0, 0);
    let mut follows_number = false;
    while end_a < a.len() || end_b < b.len() {
        let (x, y) = (Token::at(a, end_a), Token::at(b, end_b));
        if x.text != y.text {
            let (Some(p), Some(q)) = (x.number(), y.number()) else {
                let same = common_prefix(x.text, y.text);
                return Err([x.start + same, y.start + same]);
            };
            if !accepts(&p, &q, [x.start, y.start]) {
                return Err([x.start, y.start]);
            }
        }
        // Compilers pad numbers differently. A tab may separate an empty column, so it counts.
        let tabs = |token: &Token<'_>| memchr::memchr_iter(b'\t', token.padding).count();
        let is_beside_number = x.is_number || follows_number;
        if x.padding != y.padding && !(is_beside_number && tabs(&x) == tabs(&y)) {
            let same = common_prefix(x.padding, y.padding);
            return Err([end_a + same, end_b + same]);
        }
        follows_number = x.is_number;
        (end_a, end_b) = (x.start + x.text.len(), y.start + y.text.len());
    }
    Ok(())
}

pub(super) fn common_prefix(a: &[u8], b: &[u8]) -> usize {
    a.iter().zip(b).take_while(|(a, b)| a == b).count()
}

/// Whether the number at `offset` is a version, as in `htslib-1.21`.
pub(super) fn is_version(line: &[u8], offset: usize) -> bool {
    let mut words = line[..offset].rsplit(|it| !it.is_ascii_alphanumeric());
    let word = words.find(|it| !it.is_empty()).unwrap_or_default();
    VERSION_WORDS.split(' ').any(|it| word.eq_ignore_ascii_case(it.as_bytes()))
}

fn span_len(bytes: &[u8], accepts: impl Fn(u8) -> bool) -> usize {
    bytes.iter().take_while(|&&byte| accepts(byte)).count()
}

fn is_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

/// The length of the number that `text` starts with, in the notation of C or Fortran.
fn number_length(text: &[u8]) -> Option<usize> {
    let sign = |at: usize| usize::from(matches!(text.get(at), Some(b'+' | b'-')));
    let digits = |at: usize| span_len(&text[at..], |byte| byte.is_ascii_digit());
    let start = sign(0);
    let word = &text[start..start + span_len(&text[start..], is_word)];
    if NON_FINITE.iter().any(|name| word.eq_ignore_ascii_case(name)) {
        return Some(start + word.len());
    }
    let mut end = start + digits(start);
    let has_point = text.get(end) == Some(&b'.');
    if has_point {
        end += 1 + digits(end + 1);
    }
    if end == start + usize::from(has_point) {
        return None;
    }
    if text.get(end).is_some_and(|&next| EXPONENT_LETTERS.contains(&next.into())) {
        let exponent = end + 1 + sign(end + 1);
        if digits(exponent) > 0 {
            end = exponent + digits(exponent);
        }
    } else if has_point && text[..end].iter().any(|digit| matches!(digit, b'1'..=b'9')) {
        end += bare_exponent_length(&text[end..]);
    }
    // A unit may follow, as in `1.5ms`. More digits make it a hash, a version or a name.
    let after = &text[end + span_len(&text[end..], |byte| byte.is_ascii_alphabetic())..];
    (!matches!(after, [b'0'..=b'9' | b'_', ..] | [b'.', b'0'..=b'9', ..])).then_some(end)
}

/// Fortran omits the letter before an exponent of three digits, as in `0.25-100`.
fn bare_exponent_length(text: &[u8]) -> usize {
    let [b'+' | b'-', b'1'..=b'9', b'0'..=b'9', b'0'..=b'9', rest @ ..] = text else { return 0 };
    let continues = rest.first().is_some_and(|&next| is_word(next) || next == b'.');
    if continues { 0 } else { text.len() - rest.len() }
}

/// A printed number. The exponent is separate, as a `long double` can exceed the range of `f64`.
pub(super) struct Number {
    mantissa: f64,
    exponent: i32,
    /// Digits after the point.
    decimals: i32,
    significant_digits: Vec<u8>,
    is_integer: bool,
}

impl Number {
    /// The sign, digits and power of ten, which are the same for all spellings of a non-zero value.
    fn normalised(&self) -> (bool, &[u8], i32) {
        let (mut digits, mut power) = (&self.significant_digits[..], self.exponent - self.decimals);
        while let [rest @ .., b'0'] = digits {
            (digits, power) = (rest, power + 1);
        }
        (self.mantissa.is_sign_negative(), digits, power)
    }

    /// Whether it is a float with too many digits for two measured times to agree by chance.
    pub(super) fn is_precise(&self) -> bool {
        !self.is_integer && self.normalised().1.len() >= SIGNIFICANT_DIGITS_MIN
    }

    /// The absolute difference.
    pub(super) fn distance(&self, other: &Self) -> f64 {
        let value = |it: &Self| it.mantissa * 10_f64.powi(it.exponent);
        (value(self) - value(other)).abs()
    }

    /// The relative difference of two differently printed numbers, if rounding explains it.
    pub(super) fn difference_within(&self, other: &Self, tolerance: f64) -> Option<f64> {
        if self.mantissa.is_nan() || other.mantissa.is_nan() {
            return (self.mantissa.is_nan() && other.mantissa.is_nan()).then_some(0.0);
        }
        if self.mantissa == 0.0 && other.mantissa == 0.0 {
            return Some(0.0);
        }
        if self.is_integer && other.is_integer {
            return None;
        }
        if self.mantissa != 0.0 && other.mantissa != 0.0 && self.normalised() == other.normalised()
        {
            return Some(0.0);
        }
        if tolerance == 0.0 {
            return None;
        }
        // `%g` drops trailing zeros, so the number with more decimals shows the precision.
        let precision =
            |it: &Self| (it.decimals - it.exponent, it.decimals, it.significant_digits.len());
        let (fine, coarse) =
            if precision(self) >= precision(other) { (self, other) } else { (other, self) };
        let scaled = coarse.mantissa * 10_f64.powi(coarse.exponent - fine.exponent);
        let distance = (fine.mantissa - scaled).abs();
        let relative = distance / fine.mantissa.abs().max(scaled.abs());
        // The distance is a multiple of the last digit's value; 1.5 allows for float error.
        let is_last_digit = fine.decimals > 0
            && fine.significant_digits.len() >= SIGNIFICANT_DIGITS_MIN
            && distance < 1.5 * 10_f64.powi(-fine.decimals);
        (relative <= tolerance || is_last_digit).then_some(relative)
    }
}
