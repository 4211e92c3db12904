//! Tests of this crate's features and released paths.

mod released_paths;
mod tidy;
