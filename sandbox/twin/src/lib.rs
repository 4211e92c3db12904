//! Differential testing of the sandbox: runs the same guests in several ways, and compares results.
//!
//! The sandbox promises equal bytes on every machine, which relies on its compiler implementing
//! WebAssembly correctly everywhere. This crate tests that by comparing four *machines*:
//!
//! - Cranelift's native code, which workers use;
//! - Pulley, wasmtime's interpreter, which implements every instruction independently;
//! - the optimising tier, whose code comes from LLVM (`internal::tier`);
//! - this program built for aarch64 and run in an emulator (`second-isa.sh`).
//!
//! [`corpus`] provides the [`Case`]s, [`run_cases`] produces their [`CaseResult`]s, and [`Table`]
//! compares lists of results. [`unprepared`] shows what would differ without preparation.

mod case;
pub mod corpus;
pub mod internal;
mod machine;
mod result;
mod table;
pub mod unprepared;

pub use self::case::Case;
#[doc(hidden)]
pub use self::machine::run_cases as answers;
pub use self::machine::{Machine, run_cases};
#[doc(hidden)]
pub use self::result::{CaseResult as Answer, ParseResultError as UnreadableAnswer, Status as How};
pub use self::result::{CaseResult, ParseResultError, Status};
pub use self::table::{Difference, Table};
