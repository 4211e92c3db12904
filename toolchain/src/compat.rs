//! Only maps the public names of earlier releases to the current ones. New code does not use it.

/// The passes on LLVM IR, without their checks.
pub mod ir {
    use manyhands_passes::{fortran, internal};

    /// Applies all passes to flang's IR.
    #[must_use]
    pub fn edit_fortran(ir: &str, options: &fortran::Options) -> String {
        internal::edit_fortran(ir, options).ir
    }

    /// Applies all passes to clang's IR.
    #[must_use]
    pub fn edit(ir: &[u8], is_analysed: bool) -> String {
        internal::edit_c(ir, is_analysed).ir
    }
}
