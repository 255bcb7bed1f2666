//! Feeds arbitrary frames to the decoder, a session and its membership.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    zctor_cluster::fuzz_frames(input);
});
