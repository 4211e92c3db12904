//! The compiler's passes, on LLVM IR and on linked modules, and analyses of linked programs.
//!
//! These passes run on the scientist's machine, and change the module that a job submits. They are
//! not part of preparation, which every worker repeats.

pub mod adapters;
pub mod allocations;
pub mod argument_order;
mod call_graph;
pub mod casts;
pub mod clock;
pub mod common_blocks;
pub mod embedded_files;
pub mod fortran;
pub mod hot_spots;
pub mod int128;
pub mod interpreter;
pub mod lines;
mod llvm;
pub mod long_double;
pub mod memory32;
pub mod optimise;
mod reencode;
pub mod resumable;
pub mod serial;
pub mod stack;
mod suspend;
pub mod unsupported;
pub mod varargs;
