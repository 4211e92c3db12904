//! Fuzzes the messages between worker and coordinator.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| manyhands_fuzz::work(bytes));
