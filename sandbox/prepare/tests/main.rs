//! Integration tests of module preparation and its errors.
#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod locations;
mod prepare;
