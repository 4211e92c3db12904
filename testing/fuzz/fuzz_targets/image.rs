//! Fuzzes the unpacking of a native job's image.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| manyhands_fuzz::image(bytes));
