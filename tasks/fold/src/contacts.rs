//! The native contact map of a protein, and its file format.

use std::collections::BTreeMap;
use std::fmt;

use thiserror::Error;

/// The most residues: a conformation is the bits of a `u128`.
pub const RESIDUES_MAX: u32 = 128;

/// The most atom pairs in a map. Proteins have about eight per residue.
pub const ATOM_PAIRS_MAX: u32 = 20_000;

/// How many atom pairs touch in the native structure, for each pair of residues.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ContactMap {
    residues: u32,
    /// Residues count from 0, and the first of a pair is the lower one.
    pairs: BTreeMap<(u32, u32), u32>,
}

/// An unusable contact map.
#[derive(Debug, Error, PartialEq, Eq)]
pub enum ContactError {
    /// The file does not start with the chain's length.
    #[error("the first line must be `residues N`; `fold contacts` writes such a file")]
    Header,
    /// A malformed line.
    #[error("line {0} must have three whole numbers: two residues and their atom pairs")]
    Line(usize),
    /// The chain is too long.
    #[error("the chain has {0} residues; the limit is {RESIDUES_MAX}")]
    Length(u32),
    /// A contact outside the chain, or of a residue with itself.
    #[error("the contact between {0} and {1} does not join two residues of the chain")]
    Pair(u32, u32),
    /// No contacts, or too many.
    #[error("the map has {0} atom pairs; it needs 1 to {ATOM_PAIRS_MAX}")]
    Total(u64),
}

impl ContactMap {
    /// Builds a map from `[residue, residue, atom pairs]`, with residues counted from 1.
    ///
    /// # Errors
    /// If a contact is outside the chain, or a limit is exceeded.
    pub fn new(residues: u32, contacts: &[[u32; 3]]) -> Result<Self, ContactError> {
        if residues > RESIDUES_MAX {
            return Err(ContactError::Length(residues));
        }
        let total: u64 = contacts.iter().map(|[_, _, atoms]| u64::from(*atoms)).sum();
        if total == 0 || total > ATOM_PAIRS_MAX.into() {
            return Err(ContactError::Total(total));
        }
        let mut pairs = BTreeMap::new();
        for &[a, b, atoms] in contacts {
            let (low, high) = (a.min(b), a.max(b));
            if low == 0 || low == high || high > residues {
                return Err(ContactError::Pair(a, b));
            }
            *pairs.entry((low - 1, high - 1)).or_default() += atoms;
        }
        Ok(Self { residues, pairs })
    }

    /// Reads what [`Display`](fmt::Display) writes. Skips empty lines and `#` comments.
    ///
    /// # Errors
    /// Names the first malformed line, or fails as [`new`](Self::new) does.
    pub fn parse(text: &str) -> Result<Self, ContactError> {
        let lines = (1..).zip(text.trim_start_matches('\u{feff}').lines().map(str::trim));
        let mut lines = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
        let header = lines.next().and_then(|(_, line)| line.strip_prefix("residues"));
        let residues = header.and_then(|it| it.trim().parse().ok()).ok_or(ContactError::Header)?;
        let contact = |line: &str| {
            let numbers = line.split_whitespace().map(|word| word.parse().ok());
            numbers.collect::<Option<Vec<u32>>>()?.try_into().ok()
        };
        let contacts = lines.map(|(number, line)| contact(line).ok_or(ContactError::Line(number)));
        Self::new(residues, &contacts.collect::<Result<Vec<_>, _>>()?)
    }

    /// The length of the chain.
    #[must_use]
    pub fn residues(&self) -> u32 {
        self.residues
    }

    /// The residues that are in contact, counted from 0, with the lower one first.
    pub fn pairs(&self) -> impl Iterator<Item = (u32, u32)> {
        self.pairs.keys().copied()
    }

    /// The atom pairs among residues `start..end`, counted from 0.
    #[must_use]
    pub fn within(&self, start: u32, end: u32) -> u32 {
        let inside = self.pairs.range((start, 0)..).filter(|((_, high), _)| *high < end);
        inside.map(|(_, atoms)| atoms).sum()
    }
}

impl fmt::Display for ContactMap {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "residues {}", self.residues)?;
        let mut pairs = self.pairs.iter();
        pairs.try_for_each(|((low, high), atoms)| writeln!(out, "{} {} {atoms}", low + 1, high + 1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn map_round_trips_and_ignores_layout() {
        let map =
            ContactMap::parse("\u{feff}# a\r\nresidues 6\r\n\r\n5\t1  2\r\n2 6 3\r\n").unwrap();
        assert_eq!(map.to_string(), "residues 6\n1 5 2\n2 6 3\n");
        assert_eq!(ContactMap::parse(&map.to_string()).as_ref(), Ok(&map));
        let within = [(0, 6), (0, 5), (1, 6), (1, 5)].map(|(start, end)| map.within(start, end));
        assert_eq!(within, [5, 2, 3, 0]);
    }

    #[test]
    fn bad_maps_are_refused() {
        for (text, error) in [
            ("1 5 2", ContactError::Header),
            ("residues 6\n\n1 5", ContactError::Line(3)),
            ("residues 129\n1 5 2", ContactError::Length(129)),
            ("residues 6\n1 7 2", ContactError::Pair(1, 7)),
            ("residues 6\n0 5 2", ContactError::Pair(0, 5)),
            ("residues 6\n3 3 2", ContactError::Pair(3, 3)),
            ("residues 6", ContactError::Total(0)),
            ("residues 6\n1 5 20001", ContactError::Total(20_001)),
        ] {
            assert_eq!(ContactMap::parse(text), Err(error), "{text}");
        }
    }
}
