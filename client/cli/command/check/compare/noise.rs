//! What varies between two native runs in a text, such as times.

use std::collections::{BTreeMap, BTreeSet};
use std::iter;

use super::tokens::{Number, Token, match_tokens};

/// The lines of the first native run that vary. Each has the positions, among its numbers, of the
/// results that do not: a log's line may have an energy beside a time.
#[derive(Debug, Default)]
pub(crate) struct Noise(BTreeMap<u64, Vec<usize>>);

impl Noise {
    /// `changed` has the numbers of the lines of `first` that differ in `second`.
    pub(crate) fn new(first: &[u8], second: &[u8], changed: &BTreeSet<u64>) -> Self {
        let lines = || {
            let partners = second.split(|byte| *byte == b'\n').chain(iter::repeat(&[][..]));
            first.split(|byte| *byte == b'\n').zip(partners).zip(1..)
        };
        // A time is sometimes equal in two runs, so lines with the same words vary together.
        let mut columns: BTreeMap<_, BTreeSet<usize>> = BTreeMap::new();
        for ((line, partner), _) in lines().filter(|(_, number)| changed.contains(number)) {
            let mut others = numbers(partner);
            let tokens = numbers(line).enumerate();
            let varying =
                tokens.filter(|(_, it)| others.next().is_none_or(|to| to.text != it.text));
            columns.entry(words(line)).or_default().extend(varying.map(|(position, _)| position));
        }
        let varying = lines().filter_map(|((line, _), number)| {
            let words = words(line);
            let varying = columns.get(&words)?;
            let results = numbers(line).enumerate().filter(|(position, token)| {
                !varying.contains(position) && token.number().is_some_and(|it| it.is_precise())
            });
            (changed.contains(&number) || !words.is_empty())
                .then(|| (number, results.map(|(position, _)| position).collect()))
        });
        Self(varying.collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn contains(&self, line: u64) -> bool {
        self.0.contains_key(&line)
    }

    /// Like [`match_tokens`], but compares only the results of a native `line` that varies.
    pub(super) fn match_lines(
        &self,
        line: u64,
        [sandbox, native]: [&[u8]; 2],
        mut accepts: impl FnMut(&Number, &Number, [usize; 2]) -> bool,
    ) -> Result<(), [usize; 2]> {
        let Some(results) = self.0.get(&line) else {
            return match_tokens(sandbox, native, accepts);
        };
        let [ours, theirs] = [sandbox, native].map(|it| Vec::from_iter(numbers(it)));
        if ours.len() != theirs.len() {
            return Ok(());
        }
        for (x, y) in results.iter().filter_map(|it| ours.get(*it).zip(theirs.get(*it))) {
            if x.text != y.text
                && let Some((p, q)) = x.number().zip(y.number())
                && !accepts(&p, &q, [x.start, y.start])
            {
                return Err([x.start, y.start]);
            }
        }
        Ok(())
    }
}

fn numbers(line: &[u8]) -> impl Iterator<Item = Token<'_>> {
    let next = |token: &Token<'_>| Some(Token::at(line, token.start + token.text.len()));
    let tokens = iter::successors(Some(Token::at(line, 0)), next);
    tokens.take_while(|token| !token.text.is_empty()).filter(|token| token.is_number)
}

/// A single letter is no word, because it may be an exponent.
fn words(line: &[u8]) -> Vec<&[u8]> {
    line.split(|it| !it.is_ascii_alphabetic()).filter(|it| it.len() > 1).collect()
}
