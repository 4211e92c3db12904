//! A binary hash tree over the statements of a batch, and paths from a leaf to its root.
//!
//! Statements and inner nodes are hashed with different prefixes, so neither can pass for the
//! other. Levels of odd length are padded with a zero hash, so bit `n` of a leaf's index gives its
//! side at level `n`.

use crate::base::digest::Digest;
use crate::base::limits::BATCH_MAX;

/// The maximum number of hashes in a path.
const LEVELS_MAX: usize = BATCH_MAX.next_power_of_two().trailing_zeros() as usize;

/// Pads a level of odd length. No preimage of this hash is known.
const PADDING: Digest = Digest([0; 32]);

/// The Merkle path from one leaf to the root.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Path {
    index: u16,
    siblings: Vec<Digest>,
}

impl Path {
    /// Rebuilds a received or stored path. Returns `None` if it is too long, or if the leaf index
    /// does not fit a tree of that depth.
    #[must_use]
    pub fn from_parts(index: u16, siblings: Vec<Digest>) -> Option<Self> {
        let fits = siblings.len() <= LEVELS_MAX && usize::from(index) >> siblings.len() == 0;
        fits.then_some(Self { index, siblings })
    }

    /// The position of the leaf.
    #[must_use]
    pub fn index(&self) -> u16 {
        self.index
    }

    /// The sibling hashes, from the leaf up.
    #[must_use]
    pub fn siblings(&self) -> &[Digest] {
        &self.siblings
    }

    /// The root hash that this path yields for `leaf`.
    #[must_use]
    pub fn root(&self, leaf: Digest) -> Digest {
        let step = |(level, hash): (usize, Digest), siblings: &Digest| {
            let is_right = usize::from(self.index) >> level & 1 == 1;
            let hash = if is_right { node(siblings, &hash) } else { node(&hash, siblings) };
            (level + 1, hash)
        };
        self.siblings.iter().fold((0, leaf), step).1
    }
}

/// The root hash over `leaves`. A single leaf is its own root.
#[must_use]
pub fn root(leaves: &[Digest]) -> Digest {
    let levels = levels(leaves);
    levels.last().and_then(|top| top.first()).copied().unwrap_or(PADDING)
}

/// The path of each of at most [`BATCH_MAX`] leaves, in their order.
#[must_use]
pub fn paths(leaves: &[Digest]) -> Vec<Path> {
    let levels = levels(leaves);
    let below_top = levels.split_last().map_or(&[][..], |(_, below)| below);
    let path = |index: u16| {
        let siblings = below_top.iter().enumerate().map(|(level, hashes)| {
            hashes.get(usize::from(index) >> level ^ 1).copied().unwrap_or(PADDING)
        });
        Path { index, siblings: siblings.collect() }
    };
    (0_u16..).take(leaves.len()).map(path).collect()
}

/// All levels, from the leaves to the root.
fn levels(leaves: &[Digest]) -> Vec<Vec<Digest>> {
    let mut levels = vec![leaves.to_vec()];
    while let Some(last) = levels.last().filter(|last| last.len() > 1) {
        let pairs = last.chunks(2);
        let above = pairs.map(|pair| node(&pair[0], pair.get(1).unwrap_or(&PADDING))).collect();
        levels.push(above);
    }
    levels
}

fn node(left: &Digest, right: &Digest) -> Digest {
    let mut hasher = blake3::Hasher::new();
    hasher.update(b"manyhands statements v1\0");
    hasher.update(left.as_bytes());
    hasher.update(right.as_bytes());
    Digest(hasher.finalize().into())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn leaves(count: usize) -> Vec<Digest> {
        (0..count).map(|n| Digest::of(&n.to_le_bytes())).collect()
    }

    #[test]
    fn every_path_yields_the_root() {
        for count in (1..70).chain([BATCH_MAX - 1, BATCH_MAX]) {
            let leaves = leaves(count);
            let root = root(&leaves);
            for (leaf, path) in leaves.iter().zip(paths(&leaves)) {
                assert_eq!(path.root(*leaf), root, "{count} leaves, {path:?}");
                let rebuilt = Path::from_parts(path.index(), path.siblings().to_vec());
                assert_eq!(rebuilt, Some(path));
            }
        }
        assert_eq!(paths(&[]), []);
    }

    proptest! {
        #[test]
        fn forged_path_fails(count in 1_usize..40, index: usize, other: usize, level: usize) {
            let leaves = leaves(count);
            let (root, index) = (root(&leaves), index % count);
            let path = paths(&leaves).swap_remove(index);
            let foreign = Digest::of(&[other.to_le_bytes(), level.to_le_bytes()].concat());
            prop_assert_ne!(path.root(foreign), root);
            if other % count != index {
                prop_assert_ne!(path.root(leaves[other % count]), root);
            }
            if !path.siblings.is_empty() {
                let mut wrong_hash = path.clone();
                let level = level % path.siblings.len();
                wrong_hash.siblings[level] = foreign;
                prop_assert_ne!(wrong_hash.root(leaves[index]), root);
                let mut wrong_side = path;
                wrong_side.index ^= 1 << level;
                prop_assert_ne!(wrong_side.root(leaves[index]), root);
            }
        }
    }

    #[test]
    fn impossible_paths_are_refused() {
        assert_eq!(Path::from_parts(1, vec![]), None);
        assert_eq!(Path::from_parts(4, leaves(2)), None);
        assert_eq!(Path::from_parts(0, leaves(LEVELS_MAX + 1)), None);
        assert!(Path::from_parts(1_000, leaves(LEVELS_MAX)).is_some());
    }
}
