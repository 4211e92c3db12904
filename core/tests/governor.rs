//! Black-box tests of the governor: scenarios, property tests and a simulated month.

mod fixture;
mod month;
mod properties;
mod scenarios;
