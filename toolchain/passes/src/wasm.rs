//! Reads and rewrites WebAssembly modules, for the passes and the analyses.

pub(crate) mod call_graph;
pub(crate) mod reencode;
