//! Fuzzes the preparation of programs.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| manyhands_fuzz::module(bytes));
