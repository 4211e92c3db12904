//! The seeded random choices of a generator of guests.

pub(super) struct Choices(blake3::OutputReader);

impl Choices {
    pub(super) fn new(context: &str, seed: u64) -> Self {
        Self(blake3::Hasher::new_derive_key(context).update(&seed.to_le_bytes()).finalize_xof())
    }

    /// `bound` is at most 256.
    pub(super) fn below(&mut self, bound: usize) -> usize {
        let mut byte = [0];
        self.0.fill(&mut byte);
        usize::from(byte[0]) % bound
    }

    pub(super) fn pick<T: Copy>(&mut self, options: &[T]) -> T {
        options[self.below(options.len())]
    }
}
