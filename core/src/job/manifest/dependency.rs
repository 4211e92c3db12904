//! Inputs that are outputs of other units. `engine/WORKFLOWS.md` describes the design.

mod check;
mod declared;
mod edges;
mod files;
mod graph;
mod join;
#[cfg(test)]
mod tests;

pub(super) use self::check::against_draft;
pub use self::declared::{AxisMatch, Dependency, IfMissing, Origin, Selection};
pub use self::files::Wanted;
pub use self::graph::{Dependencies, Predecessor};
pub use super::error::DependencyError;
use crate::base::digest::Digest;

/// One digest over the inputs that a unit takes from its predecessors.
#[derive(Clone, Debug)]
pub struct InputsHasher(blake3::Hasher);

impl Default for InputsHasher {
    fn default() -> Self {
        Self(blake3::Hasher::new_derive_key("manyhands 2026 inputs of a dependent unit v1"))
    }
}

impl InputsHasher {
    /// Adds the next input, in the order of [`Dependencies::predecessors`].
    pub fn add(&mut self, content: &Digest, bytes: u64) {
        self.0.update(content.as_bytes()).update(&bytes.to_le_bytes());
    }

    /// The digest of the inputs that were added.
    #[must_use]
    pub fn digest(&self) -> Digest {
        Digest(self.0.finalize().into())
    }
}

/// One digest over the paths of those inputs.
#[derive(Clone, Debug)]
pub struct PathsHasher(blake3::Hasher);

impl Default for PathsHasher {
    fn default() -> Self {
        Self(blake3::Hasher::new_derive_key("manyhands 2027 paths of a dependent unit v1"))
    }
}

impl PathsHasher {
    /// Adds the next input's path; `None` for the standard input.
    pub fn add(&mut self, path: Option<&str>) {
        let path = path.unwrap_or_default();
        self.0.update(&(path.len() as u64).to_le_bytes()).update(path.as_bytes());
    }

    /// The digest of [named](Dependencies::is_named) inputs, given that of their contents.
    #[must_use]
    pub fn digest(&self, contents: &Digest) -> Digest {
        Digest(self.0.clone().update(contents.as_bytes()).finalize().into())
    }
}

/// The digest that, with a unit's index, identifies its computation: the manifest, and the inputs
/// if the unit is dependent. Signed results and checkpoints include this digest, so they become
/// invalid when an input is corrected.
#[must_use]
pub fn question(manifest: Digest, inputs: Option<Digest>) -> Digest {
    let Some(inputs) = inputs else { return manifest };
    let mut hasher =
        blake3::Hasher::new_derive_key("manyhands 2026 question of a dependent unit v1");
    Digest(hasher.update(manifest.as_bytes()).update(inputs.as_bytes()).finalize().into())
}
