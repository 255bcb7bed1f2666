//! Answers in gzip.

use std::io::Read;
use std::time::Duration;

use crate::clerks::clerk;
use crate::client::{Client, quick, system};
use crate::proxied::send;

/// Returns the body as it was sent, and whether its header says gzip.
fn get(client: &Client, path: &str, encodings: &str) -> (Vec<u8>, bool) {
    let headers = format!("Host: localhost\r\nAccept-Encoding: {encodings}");
    let mut bytes = Vec::new();
    let mut stream = send(client.inspector.address(), &format!("GET {path}"), &headers);
    stream.read_to_end(&mut bytes).unwrap();
    let end = bytes.windows(4).position(|window| window == b"\r\n\r\n");
    let body = bytes.split_off(end.unwrap() + 4);
    let head = String::from_utf8(bytes).unwrap();
    (body, head.contains("content-encoding: gzip"))
}

#[test]
fn large_answer_is_compressed_only_if_accepted_and_stays_the_same() {
    let system = system();
    let _clerks: Vec<_> = (0..200).map(|n| clerk(&system, &n.to_string())).collect();
    let client = Client::of(system, quick().interval(Duration::from_secs(3600)));
    for path in ["/", "/api/live", "/api/live", "/api/frames/1", "/metrics"] {
        let (plain, is_gzip) = get(&client, path, "br, gzip;q=0");
        assert!(!is_gzip, "{path}");
        let (packed, is_gzip) = get(&client, path, "br, GZIP ;q=0.5");
        assert!(is_gzip && packed.len() < plain.len() / 2, "{path}");

        let (blocks, trailer) = packed[10..].split_at(packed.len() - 18);
        let unpacked = miniz_oxide::inflate::decompress_to_vec(blocks).unwrap();
        assert!(unpacked == plain, "{path}");
        let expected = [crc32fast::hash(&plain), plain.len() as u32];
        assert_eq!(trailer, expected.map(u32::to_le_bytes).concat(), "{path}");
    }
    for path in ["/api/summary", "/api/events?limit=0"] {
        assert!(!get(&client, path, "gzip").1, "{path}");
    }
}
