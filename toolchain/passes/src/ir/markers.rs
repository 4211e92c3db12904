//! What the passes on IR leave in the code for the passes on the linked module.

/// A constant in the code of each function that calls `va_start`. LLVM does not inline such a
/// function.
pub(crate) const VARIADIC: i64 = 0x6d68_2d76_6172_6961;

/// The first constant in a [placeholder](super::placeholders). Its own address follows, then the
/// callee's, then that of a symbol that exists if the callee takes or returns a non-scalar. The
/// linker sets the address of an absent symbol to 0.
pub(crate) const PLACEHOLDER: i64 = 0x6d68_2d61_6461_7074;

/// The export of a variable in which each indirect call stores its whole function pointer.
pub const CALLED_POINTER: &str = "manyhands_called_pointer";
