//! Passes on a linked module.

pub mod adapters;
pub mod clock;
pub mod interpreter;
pub mod lines;
pub mod memory32;
pub mod optimise;
pub mod resumable;
pub mod serial;
pub mod stack;
mod suspend;
