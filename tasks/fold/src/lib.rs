//! Folding trajectories of the Wako–Saitô–Muñoz–Eaton model of a protein. See `README.md`.
//!
//! [`structure`] turns a PDB file into a [`contacts`] map, which defines the [`model`]. A
//! [`trajectory`] advances one generation at a time, and each generation ends in a [`state`].
//! [`analysis`] compares many states with the [`exact`] solution, and [`plot`] draws both.
//! [`chain`] draws the protein for the volunteer.

pub mod analysis;
pub mod chain;
pub mod contacts;
pub mod exact;
pub mod model;
pub mod plot;
pub mod state;
pub mod structure;
pub mod trajectory;
