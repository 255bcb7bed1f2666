//! Feeds arbitrary bytes to the decoders of messages and schemas.

#![no_main]

#[path = "../../tests/cluster/codec/fuzz.rs"]
mod fuzz;
#[allow(dead_code)]
#[path = "../../tests/cluster/codec/support.rs"]
mod support;

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    fuzz::fuzz_messages(input);
});
