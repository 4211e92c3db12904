//! Integration tests of module preparation.

mod exceptions;
mod generated;
mod nan;
mod profiles;
mod refusals;
mod sections;
