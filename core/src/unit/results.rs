//! One digest over all outputs of a job, to verify fetched files.

use crate::base::digest::Digest;
pub use crate::job::manifest::output_pattern::STDOUT;
use crate::unit::replica::Output;

/// The hash domain. Change it if the hashed layout changes.
const CONTEXT: &str = "manyhands 2026 outputs of a job v1";

/// Whether an output is saved as a file. Only an empty standard output is omitted.
#[must_use]
pub fn is_kept(output: &Output) -> bool {
    output.name != STDOUT || output.bytes > 0
}

/// Incrementally hashes a job's output files, ordered by unit and then by name.
#[derive(Clone, Debug)]
pub struct Results {
    hasher: blake3::Hasher,
    files: u64,
    bytes: u64,
}

/// A summary of all outputs of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResultsDigest {
    /// The digest over all files.
    pub digest: Digest,
    /// The number of files.
    pub files: u64,
    /// Their total size.
    pub bytes: u64,
}

impl Default for Results {
    fn default() -> Self {
        Self { hasher: blake3::Hasher::new_derive_key(CONTEXT), files: 0, bytes: 0 }
    }
}

impl Results {
    /// Hashes the next file: unit index, name length, name, content digest and size. Numbers are
    /// little-endian.
    pub fn add(&mut self, unit: u32, name: &str, content: &Digest, bytes: u64) {
        self.hasher.update(&unit.to_le_bytes());
        self.hasher.update(&(name.len() as u64).to_le_bytes());
        self.hasher.update(name.as_bytes());
        self.hasher.update(content.as_bytes());
        self.hasher.update(&bytes.to_le_bytes());
        self.files = self.files.saturating_add(1);
        self.bytes = self.bytes.saturating_add(bytes);
    }

    /// The summary of the files added so far.
    #[must_use]
    pub fn digest(&self) -> ResultsDigest {
        let digest = Digest(self.hasher.finalize().into());
        ResultsDigest { digest, files: self.files, bytes: self.bytes }
    }
}

/// A digest over the inputs from which a job's dependent units computed their results.
#[derive(Clone, Debug, Default)]
pub struct UnitInputs(Option<Box<blake3::Hasher>>);

impl UnitInputs {
    /// Adds the next unit that has a result, with the digest of its inputs.
    pub fn add(&mut self, unit: u32, inputs: &Digest) {
        let new = || {
            Box::new(blake3::Hasher::new_derive_key("manyhands 2026 inputs of a job's units v1"))
        };
        self.0.get_or_insert_with(new).update(&unit.to_le_bytes()).update(inputs.as_bytes());
    }

    /// The digest; `None` if no unit was added.
    #[must_use]
    pub fn digest(&self) -> Option<Digest> {
        self.0.as_ref().map(|hasher| Digest(hasher.finalize().into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digest_covers_every_field_and_file_order() {
        let (x, y) = (Digest::of(b"x"), Digest::of(b"y"));
        let digest = |files: &[(u32, &str, Digest, u64)]| {
            let mut results = Results::default();
            files.iter().for_each(|(unit, name, content, bytes)| {
                results.add(*unit, name, content, *bytes);
            });
            results.digest().digest
        };
        let all = [
            digest(&[]),
            digest(&[(0, "a", x, 1)]),
            digest(&[(1, "a", x, 1)]),
            digest(&[(0, "b", x, 1)]),
            digest(&[(0, "a", y, 1)]),
            digest(&[(0, "a", x, 2)]),
            digest(&[(0, "a", x, 1), (1, "a", y, 1)]),
            digest(&[(1, "a", y, 1), (0, "a", x, 1)]),
        ];
        let different: std::collections::BTreeSet<_> = all.into_iter().collect();
        assert_eq!(different.len(), all.len());
    }

    #[test]
    fn only_empty_stdout_is_omitted() {
        let is_saved = |name, content: &[u8]| is_kept(&Output::inline(name, content.to_vec()));
        assert_eq!(
            [is_saved("stdout", b""), is_saved("stdout", b"x"), is_saved("a", b"")],
            [false, true, true]
        );
    }
}
