//! Pipelines with real processes: their shapes, and the loop of editing and resubmitting them.

mod edits;
mod joins;
mod refusals;
mod script;
mod shapes;
