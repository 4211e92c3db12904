//! Fuzzes the messages between coordinators.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| manyhands_fuzz::cluster(bytes));
