//! The diagnostic build: clang's checks for code that behaves differently here than on x86-64.
//! `toolchain/libc/src/sanitizer.c` decides which findings matter and reports them.

/// Our option for the diagnostic build.
pub const OPTION: &str = "--sanitize";

/// The environment variable that has the same effect as [`OPTION`], for a whole build.
pub const VARIABLE: &str = "MANYHANDS_CC_SANITIZE";

/// The clang options that [`OPTION`] expands to.
pub(super) const CHECKS: [&str; 3] = [
    "-fsanitize=signed-integer-overflow,unsigned-integer-overflow,implicit-integer-truncation",
    "-fsanitize=shift,unsigned-shift-base,float-cast-overflow",
    "-fsanitize=null,pointer-overflow",
];
