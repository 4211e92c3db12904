//! What becomes of a C++ exception and of `longjmp`: the one place that decides it.

/// What a `throw` and a `longjmp` do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exceptions {
    /// They end the program, which says what was thrown. Needs nothing of the machine.
    Fatal,
    /// They arrive where they are caught, by WebAssembly's own exceptions.
    Caught,
}

/// The first clang that writes exceptions in their final form.
const CLANG_MIN: u32 = 20;

/// The smallest program that throws.
#[rustfmt::skip]
const THROWS: &[u8] = &[
    0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00,
    // Types, the function, its memory, the tag.
    0x01, 0x08, 0x02, 0x60, 0x00, 0x00, 0x60, 0x01, 0x7f, 0x00,
    0x03, 0x02, 0x01, 0x00,
    0x05, 0x03, 0x01, 0x00, 0x01,
    0x0d, 0x03, 0x01, 0x00, 0x01,
    // Exports `memory` and `_start`.
    0x07, 0x13, 0x02,
    0x06, 0x6d, 0x65, 0x6d, 0x6f, 0x72, 0x79, 0x02, 0x00,
    0x06, 0x5f, 0x73, 0x74, 0x61, 0x72, 0x74, 0x00, 0x00,
    // Throws 0.
    0x0a, 0x08, 0x01, 0x06, 0x00, 0x41, 0x00, 0x08, 0x00, 0x0b,
];

impl Exceptions {
    /// The best that a clang of this version and the grid can do together.
    pub fn best(clang: u32, does_grid_take: impl FnOnce(&[u8]) -> bool) -> Self {
        if clang >= CLANG_MIN && does_grid_take(THROWS) { Self::Caught } else { Self::Fatal }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clang_and_the_grid_must_both_know_exceptions() {
        assert_eq!(Exceptions::best(22, |_| true), Exceptions::Caught);
        assert_eq!(Exceptions::best(22, |_| false), Exceptions::Fatal);
        assert_eq!(Exceptions::best(19, |_| true), Exceptions::Fatal);
    }
}
