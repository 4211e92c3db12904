//! Fuzzes the requests and replies for scientists and operators.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| manyhands_fuzz::jobs(bytes));
