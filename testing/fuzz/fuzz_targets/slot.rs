//! Fuzzes messages from a slot that its guest has compromised.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| manyhands_fuzz::slot(bytes));
