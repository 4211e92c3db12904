//! The demo: a complete grid on one machine, with one cheating worker.
//!
//! The processes, connections, database and job are real. Only the volunteers are fictional: ada
//! and grace are honest, and mallory's worker falsifies its results.

mod child;
mod display;
mod grid;
pub(crate) mod site;
mod summary;
mod workspace;

pub(crate) use self::display::DemoDisplay;
pub(crate) use self::grid::Grid;
pub(crate) use self::summary::Summary;
pub(crate) use self::workspace::Workspace;
