//! Integration tests with real slot processes.

mod compiling;
mod fixture;
mod running;
mod termination;
