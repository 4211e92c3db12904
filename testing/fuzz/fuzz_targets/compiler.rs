//! Fuzzes the passes that read clang's output.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| manyhands_fuzz::compiler(bytes));
