//! `manyhands cc` and `c++`: one call of clang, repeated with corrections if it needs them.

mod blas;
pub(crate) mod clang;
mod corrections;
pub(crate) mod invocation;
mod kernel_headers;
mod overrides;
mod queries;
