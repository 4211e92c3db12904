//! The compiler's passes, in the order in which they run. `toolchain/README.md` has the map.
//!
//! 1. `ir` edits each file's LLVM IR, which `llvm` reads.
//! 2. `link` rewrites the linked module, with the help of `wasm`.
//! 3. `analysis` reads a finished module, for `manyhands check`.
//!
//! These passes run on the scientist's machine, and change the module that a job submits. They are
//! not part of preparation, which every worker repeats.

mod analysis;
pub mod internal;
mod ir;
mod link;
mod llvm;
mod wasm;

pub use self::analysis::{argument_order, hot_spots, long_double, unsupported};
pub use self::ir::{allocations, casts, common_blocks, embedded_files, fortran, int128, varargs};
pub use self::link::{
    adapters, clock, interpreter, lines, memory32, optimise, resumable, serial, stack,
};
