//! Analyses that explain a program to its scientist. None changes what it computes.

pub mod argument_order;
pub mod hot_spots;
pub mod long_double;
pub mod unsupported;
