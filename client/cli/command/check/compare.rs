//! Compares two outputs: exactly, then line by line with a numeric tolerance. It does no I/O and
//! takes linear time.

mod align;
mod floats;
mod noise;
#[cfg(test)]
mod tests;
mod tokens;

use std::collections::{BTreeSet, VecDeque};
use std::hash::{BuildHasher as _, RandomState};

use memchr::memmem::Finder;
use serde::Serialize;

use self::floats::FloatDifference;
pub(super) use self::noise::Noise;
pub(super) use self::tokens::VERSION_WORDS;
use self::tokens::{Number, common_prefix};

/// An excerpt shows this many bytes before a difference, and this many in total.
const EXCERPT_BEFORE_BYTES: usize = 36;
const EXCERPT_BYTES: usize = 72;

/// In text, at most one in this many bytes is such a control character as NUL.
const CONTROL_RATIO: usize = 16;

/// Which differences are acceptable.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct Rules {
    /// Largest relative difference between two numbers. With 0, no number may differ.
    pub(super) tolerance: f64,
    /// Floats that are at most this far apart agree too.
    pub(super) absolute_tolerance: f64,
    /// Lines that contain one of these texts are skipped.
    pub(super) ignore: Vec<String>,
    /// A line is compared only up to the first of these texts.
    pub(super) mask: Vec<String>,
    /// Outputs that are not compared, named as in the job file.
    pub(super) skip: Vec<String>,
}

impl Rules {
    /// The relative difference of two numbers, if they agree.
    fn accepted_difference(&self, p: &Number, q: &Number) -> Option<f64> {
        let is_near = self.absolute_tolerance > 0.0 && p.distance(q) <= self.absolute_tolerance;
        p.difference_within(q, if is_near { f64::INFINITY } else { self.tolerance })
    }
}

/// How well two outputs agree, from best to worst.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Agreement {
    #[default]
    Identical,
    /// Identical apart from ignored or masked lines.
    IgnoredLines,
    /// The same, once a format such as HDF5 is decoded.
    SameContent,
    WithinTolerance,
    Different,
}

/// The result of comparing two outputs.
#[derive(Debug, Default, PartialEq, Serialize)]
pub(super) struct Comparison {
    pub(super) agreement: Agreement,
    pub(super) first_difference: Option<Difference>,
    /// The next difference, if the first one includes lines that only one side has.
    pub(super) next_difference: Option<Difference>,
    /// Lines that differ beyond the tolerance, or that only one side has.
    pub(super) lines_different: u64,
    pub(super) lines_within_tolerance: u64,
    /// The largest difference among the lines that are within the tolerance.
    pub(super) relative_difference_max: f64,
    /// The two floats that differ most, if they are beyond the tolerance.
    pub(super) largest_difference: Option<LargestDifference>,
    /// The largest absolute difference of the floats that are beyond the tolerance.
    #[serde(skip)]
    pub(super) distance_max: f64,
    /// The [`Self::size`] of the first line that differs.
    #[serde(skip)]
    pub(super) first_size: Option<f64>,
    /// The first difference that no tolerance covers: in words, integers, NaNs or whole lines.
    pub(super) other_difference: Option<Difference>,
    /// How binary outputs differ, if they appear to hold floats. No tolerance applies to them.
    pub(super) floats: Option<FloatDifference>,
    /// Whether the outputs differ only in the order of their lines.
    pub(super) is_reordered: bool,
    /// Lines that differ at most where they vary between native runs.
    pub(super) lines_varying: u64,
    /// The numbers of the native output's lines that differ.
    #[serde(skip)]
    pub(super) native_lines: BTreeSet<u64>,
}

/// Where two floats differ most.
#[derive(Debug, PartialEq, Serialize)]
pub(super) struct LargestDifference {
    pub(super) relative: f64,
    #[serde(flatten)]
    pub(super) place: Difference,
}

impl Comparison {
    /// The largest relative difference of outputs that differ. It is 2, which no two floats exceed,
    /// if more than floats differs.
    pub(super) fn size(&self) -> f64 {
        let largest = self.largest_difference.as_ref().filter(|_| self.other_difference.is_none());
        largest.map_or(2.0, |it| it.relative)
    }

    /// Like [`Self::size`], for the absolute difference.
    pub(super) fn distance(&self) -> f64 {
        let is_in_floats = self.largest_difference.is_some() && self.other_difference.is_none();
        if is_in_floats { self.distance_max } else { f64::INFINITY }
    }

    /// How many of the lines or bytes that differ here may also differ in `other`, and how many
    /// differ here. Both compare with the same native output.
    pub(super) fn overlap(&self, other: &Self) -> (usize, usize) {
        use Difference::Binary;
        match (&self.first_difference, &other.first_difference) {
            (Some(Binary { bytes_different: a, .. }), Some(Binary { bytes_different: b, .. })) => {
                (*a.min(b), *a)
            }
            _ => {
                let common = self.native_lines.intersection(&other.native_lines).count();
                (common, self.native_lines.len())
            }
        }
    }

    /// Records lines that differ. The two sides correspond line by line if they are equally long.
    fn add_changed(&mut self, [a, b]: &[Vec<Line<'_>>; 2], rules: &Rules, noise: &Noise) {
        if a.len() != b.len() {
            self.native_lines
                .extend(b.iter().map(|it| it.number).filter(|it| !noise.contains(*it)));
            self.lines_different += a.len().max(b.len()) as u64;
            let [sandbox, native] = [a, b].map(|lines| lines.first().map(|it| it.excerpt(0)));
            self.other_difference.get_or_insert(Difference::Text { sandbox, native });
            self.first_size = self.first_size.or_else(|| Some(self.size()));
            return;
        }
        for (a, b) in a.iter().zip(b) {
            if noise.contains(b.number) && compare_line([a, b], rules, noise).is_ok() {
                self.lines_varying += 1;
                continue;
            }
            self.native_lines.insert(b.number);
            self.lines_different += 1;
            let measure = |p: &Number, q: &Number, offsets: [usize; 2]| {
                if rules.accepted_difference(p, q).is_none() {
                    self.distance_max = self.distance_max.max(p.distance(q));
                    let relative = p.difference_within(q, f64::INFINITY);
                    let is_version = tokens::is_version(b.bytes, offsets[1]);
                    self.add_tokens(relative.filter(|_| !is_version), [*a, *b], offsets);
                }
                true
            };
            if let Err(offsets) = noise.match_lines(b.number, [a.bytes, b.bytes], measure) {
                self.add_tokens(None, [*a, *b], offsets);
            }
            self.first_size = self.first_size.or_else(|| Some(self.size()));
        }
    }

    /// Records two tokens that differ, with their `relative` difference if they are floats.
    fn add_tokens(&mut self, relative: Option<f64>, [a, b]: [Line<'_>; 2], at: [usize; 2]) {
        let place =
            || Difference::Text { sandbox: Some(a.excerpt(at[0])), native: Some(b.excerpt(at[1])) };
        let Some(relative) = relative else {
            self.other_difference.get_or_insert_with(place);
            return;
        };
        if self.largest_difference.as_ref().is_none_or(|it| relative > it.relative) {
            self.largest_difference = Some(LargestDifference { relative, place: place() });
        }
    }
}

/// Where two outputs differ.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub(super) enum Difference {
    /// Bytes beyond the end of the shorter output count as different.
    Binary {
        byte_offset: usize,
        bytes_different: usize,
    },
    Text {
        sandbox: Option<Excerpt>,
        native: Option<Excerpt>,
    },
}

/// The part of a line around a difference. There is none past the end of an output.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(super) struct Excerpt {
    /// Line and column count from 1.
    pub(super) line: u64,
    pub(super) column: usize,
    /// Safe to print: control characters are escaped.
    pub(super) text: String,
    /// Characters of `text` before the difference.
    #[serde(skip)]
    pub(super) indent: usize,
}

/// Compares an output of the sandbox run with the same output of the native run.
pub(super) fn compare(sandbox: &[u8], native: &[u8], rules: &Rules) -> Comparison {
    compare_except(sandbox, native, rules, &Noise::default())
}

/// Like [`compare`], without the `noise` of `native`, and its counterparts.
pub(super) fn compare_except(
    sandbox: &[u8],
    native: &[u8],
    rules: &Rules,
    noise: &Noise,
) -> Comparison {
    let mut result = Comparison::default();
    if sandbox == native {
        return result;
    }
    if is_binary(sandbox) || is_binary(native) {
        let byte_offset = common_prefix(sandbox, native);
        let equal = sandbox.iter().zip(native).filter(|(a, b)| a == b).count();
        let bytes_different = sandbox.len().max(native.len()) - equal;
        result.agreement = Agreement::Different;
        result.first_difference = Some(Difference::Binary { byte_offset, bytes_different });
        result.floats = floats::difference(sandbox, native, byte_offset);
        return result;
    }
    result = compare_text([sandbox, native], rules, noise, true);
    if result.other_difference.is_some() {
        // Repeated lines may pass for shifted ones.
        let paired = compare_text([sandbox, native], rules, noise, false);
        if paired.other_difference.is_none() {
            result = paired;
        }
    }
    result.is_reordered =
        result.agreement == Agreement::Different && has_same_lines([sandbox, native], rules);
    result
}

/// Compares the sums of the lines' hashes, which do not depend on the order.
fn has_same_lines(texts: [&[u8]; 2], rules: &Rules) -> bool {
    let hasher = RandomState::new();
    let hashes = |text| lines(text, rules).map(|line| hasher.hash_one(line.bytes));
    let [a, b] = texts.map(|text| hashes(text).fold(0, u64::wrapping_add));
    a == b
}

/// Compares line by line. With `may_shift`, it looks past lines that only one side has.
fn compare_text(
    [sandbox, native]: [&[u8]; 2],
    rules: &Rules,
    noise: &Noise,
    may_shift: bool,
) -> Comparison {
    let mut result = Comparison::default();
    let (mut sandbox, mut native) = (lines(sandbox, rules), lines(native, rules));
    let (mut left, mut right) = (VecDeque::new(), VecDeque::new());
    let mut first_has_extra_lines = false;
    loop {
        align::fill(&mut left, &mut sandbox);
        align::fill(&mut right, &mut native);
        let (a, b) = (left.front(), right.front());
        let outcome = match (a, b) {
            (None, None) => break,
            (Some(a), Some(b)) if noise.contains(b.number) => {
                let outcome = compare_line([a, b], rules, noise);
                result.lines_varying += u64::from(outcome.is_ok());
                outcome.map(|_| None)
            }
            (Some(a), Some(b)) if a.bytes == b.bytes => Ok(None),
            (Some(a), Some(b)) => compare_line([a, b], rules, noise).map(Some),
            _ => Err([0, 0]),
        };
        let [consumed_left, consumed_right] = match outcome {
            Ok(None) => [1, 1],
            Ok(Some(relative)) => {
                result.lines_within_tolerance += 1;
                result.relative_difference_max = result.relative_difference_max.max(relative);
                [1, 1]
            }
            Err([at_a, at_b]) => {
                let agree = |a: &Line<'_>, b: &Line<'_>| {
                    a.bytes == b.bytes || compare_line([a, b], rules, &Noise::default()).is_ok()
                };
                let gap = match may_shift {
                    true => align::gap(&left, &right, agree),
                    false => [a, b].map(|line| usize::from(line.is_some())),
                };
                let changed = [(&left, gap[0]), (&right, gap[1])]
                    .map(|(window, count)| Vec::from_iter(window.range(..count).copied()));
                result.add_changed(&changed, rules, noise);
                let difference = || Difference::Text {
                    sandbox: a.map(|line| line.excerpt(at_a)),
                    native: b.map(|line| line.excerpt(at_b)),
                };
                if result.first_difference.is_none() {
                    result.first_difference = Some(difference());
                    first_has_extra_lines = gap[0] != gap[1] && a.is_some() && b.is_some();
                } else if first_has_extra_lines {
                    result.next_difference.get_or_insert_with(difference);
                }
                gap
            }
        };
        left.drain(..consumed_left);
        right.drain(..consumed_right);
    }
    result.agreement = match (result.lines_different, result.lines_within_tolerance) {
        (0, 0) => Agreement::IgnoredLines,
        (0, _) => Agreement::WithinTolerance,
        _ => Agreement::Different,
    };
    result
}

/// Whether `bytes` has control characters that text, even text for a terminal, does not have. A few
/// in valid UTF-8 do not count, such as the ends of C strings that Fortran prints.
pub(super) fn is_binary(bytes: &[u8]) -> bool {
    let count = bytes.iter().filter(|byte| matches!(byte, 0..=6)).count();
    count * CONTROL_RATIO > bytes.len() || count > 0 && str::from_utf8(bytes).is_err()
}

/// A line with its terminator, or its part before a mask.
#[derive(Clone, Copy)]
struct Line<'a> {
    number: u64,
    bytes: &'a [u8],
}

fn lines<'a>(text: &'a [u8], rules: &'a Rules) -> impl Iterator<Item = Line<'a>> {
    let [ignore, mask] =
        [&rules.ignore, &rules.mask].map(|texts| texts.iter().map(Finder::new).collect::<Vec<_>>());
    let lines = text.split_inclusive(|&byte| byte == b'\n').zip(1..);
    let lines =
        lines.filter(move |(bytes, _)| ignore.iter().all(|text| text.find(bytes).is_none()));
    lines.map(move |(bytes, number)| {
        let end = mask.iter().filter_map(|text| text.find(bytes)).min();
        Line { number, bytes: &bytes[..end.unwrap_or(bytes.len())] }
    })
}

impl Line<'_> {
    fn excerpt(self, at: usize) -> Excerpt {
        let is_start = |byte: &u8| byte & 0xc0 != 0x80;
        // Moves back to the start of a UTF-8 character.
        let floor = |at: usize| {
            let mut near = (at.saturating_sub(3)..=at).rev();
            near.find(|&at| self.bytes.get(at).is_none_or(is_start)).unwrap_or(at)
        };
        let at = floor(at);
        // The newline is shown only where it is the difference.
        let length = self.bytes.strip_suffix(b"\n").unwrap_or(self.bytes).len();
        let length = length.max(at + 1).min(self.bytes.len());
        let start = floor(at.saturating_sub(EXCERPT_BEFORE_BYTES));
        let end = floor(length.min(start + EXCERPT_BYTES)).max(at);
        let ellipsis = |is_cut| if is_cut { "…" } else { "" };
        let before = format!("{}{}", ellipsis(start > 0), escaped(&self.bytes[start..at]));
        Excerpt {
            line: self.number,
            column: self.bytes[..at].iter().filter(|byte| is_start(byte)).count() + 1,
            indent: before.chars().count(),
            text: format!("{before}{}{}", escaped(&self.bytes[at..end]), ellipsis(end < length)),
        }
    }
}

fn escaped(bytes: &[u8]) -> String {
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            match character {
                '"' | '\'' | '\\' => text.push(character),
                _ => text.extend(character.escape_debug()),
            }
        }
        text.extend(chunk.invalid().escape_ascii().map(char::from));
    }
    text
}

/// Returns the largest relative difference of two lines that agree within the tolerance, or else
/// the offset of the first difference in each.
fn compare_line([a, b]: [&Line<'_>; 2], rules: &Rules, noise: &Noise) -> Result<f64, [usize; 2]> {
    let mut largest = 0.0_f64;
    let is_within = |p: &Number, q: &Number, _| {
        rules.accepted_difference(p, q).inspect(|it| largest = largest.max(*it)).is_some()
    };
    noise.match_lines(b.number, [a.bytes, b.bytes], is_within).map(|()| largest)
}
