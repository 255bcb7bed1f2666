//! Feeds arbitrary payloads to the decoder and the reader of records.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    let _ = zctor_cluster::fuzz_records(input);
});
