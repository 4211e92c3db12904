//! The compiler's post-link passes, and analyses of linked programs.
//!
//! These passes run on the scientist's machine, and change the module that a job submits. They are
//! not part of preparation, which every worker repeats.

mod call_graph;
pub mod clock;
pub mod interpreter;
pub mod long_double;
mod reencode;
pub mod resumable;
pub mod serial;
pub mod stack;
mod suspend;
pub mod unsupported;
