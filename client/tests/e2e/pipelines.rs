//! Pipelines with real processes: their shapes, and the loop of editing and resubmitting them.

mod editions;
mod edits;
mod generated;
mod joins;
mod refusals;
mod script;
mod shapes;
