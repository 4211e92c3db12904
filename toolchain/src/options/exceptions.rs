//! Chooses how C++ exceptions and `longjmp` are compiled.

/// The behaviour of `throw` and `longjmp`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exceptions {
    /// They abort the program with a message. Needs no WebAssembly extension.
    Fatal,
    /// They work normally, using WebAssembly exception handling.
    Caught,
}

/// The first clang that emits the standardised exception instructions.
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
    /// The best mode for this clang version. `is_supported` checks a module against the sandbox.
    pub fn best(clang: u32, is_supported: impl FnOnce(&[u8]) -> bool) -> Self {
        if clang >= CLANG_MIN && is_supported(THROWS) { Self::Caught } else { Self::Fatal }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exceptions_need_support_from_clang_and_sandbox() {
        assert_eq!(Exceptions::best(22, |_| true), Exceptions::Caught);
        assert_eq!(Exceptions::best(22, |_| false), Exceptions::Fatal);
        assert_eq!(Exceptions::best(19, |_| true), Exceptions::Fatal);
    }
}
