//! Compresses answers, each shared buffer once for all clients.
//!
//! Each part of an answer becomes deflate blocks that refer to no other part and end at a whole
//! byte, as in pigz. Such blocks can be joined in any order, so a client's own head can precede the
//! frame that all clients share. Several gzip members would be simpler, but browsers read only the
//! first.

use std::collections::VecDeque;

use crc32fast::Hasher;
use hyper::Response;
use hyper::body::Bytes;
use hyper::header::{CONTENT_ENCODING, HeaderValue, VARY};
use miniz_oxide::deflate::core::{
    CompressorOxide, TDEFLFlush, TDEFLStatus, compress_to_output, create_comp_flags_from_zip_params,
};

use super::answer::Content;

/// Smaller answers are sent as they are.
const ANSWER_BYTES: usize = 4 << 10;
/// Smaller parts are not worth the memory of a compressor.
const PART_BYTES: u16 = 1 << 10;
/// The most buffers that are kept between two frames.
const KEPT: usize = 16;
const LEVEL: i32 = 2;
/// Deflate, with no flags, time or operating system.
const HEADER: &[u8] = &[0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];
/// An empty stored block that is marked as the last.
const LAST_BLOCK: &[u8] = &[1, 0, 0, 0xff, 0xff];

/// Returns true if a value of `Accept-Encoding` allows gzip.
pub(super) fn is_accepted(list: &str) -> bool {
    list.split(',').any(|entry| {
        let (name, weight) = entry.split_once(';').unwrap_or((entry, "q=1"));
        let weight = weight.split_once('=');
        let weight = weight.and_then(|(_, number)| number.trim().parse::<f32>().ok());
        name.trim().eq_ignore_ascii_case("gzip") && weight.is_some_and(|weight| weight > 0.0)
    })
}

/// The shared buffers that were compressed since the last frame. Each entry owns its original, so
/// no other buffer can have that address.
#[derive(Default)]
pub(super) struct Gzip(VecDeque<(Bytes, Deflated)>);

#[derive(Clone)]
struct Deflated {
    blocks: Bytes,
    checksum: Hasher,
}

impl Gzip {
    /// Compresses a large answer. A stream must not be delayed, and a save would block the thread
    /// for all its frames, as would the megabytes of a store. They are the answers with a permit.
    pub(super) fn compress(&mut self, response: &mut Response<Content>) {
        let content = response.body_mut();
        let length: usize = content.parts.iter().map(Bytes::len).sum();
        if length < ANSWER_BYTES || content.permit.is_some() {
            return;
        }
        let mut checksum = Hasher::new();
        let mut parts = VecDeque::from([Bytes::from_static(HEADER)]);
        for part in &content.parts {
            let Some(deflated) = self.deflate_once(part) else {
                return;
            };
            checksum.combine(&deflated.checksum);
            parts.push_back(deflated.blocks);
        }
        // The format has the length modulo 2³².
        let [checksum, length] = [checksum.finalize(), length as u32].map(u32::to_le_bytes);
        parts.push_back([LAST_BLOCK, &checksum, &length].concat().into());
        content.parts = parts;
        let headers = response.headers_mut();
        headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        headers.insert(VARY, HeaderValue::from_static("accept-encoding"));
    }

    fn deflate_once(&mut self, part: &Bytes) -> Option<Deflated> {
        if let Ok(length @ ..PART_BYTES) = u16::try_from(part.len()) {
            let stored: [&[u8]; 4] = [&[0], &length.to_le_bytes(), &(!length).to_le_bytes(), part];
            return Some(Deflated::new(stored.concat(), part));
        }
        if part.is_unique() {
            return deflate(part);
        }
        let mut kept = self.0.iter();
        if let Some((_, known)) = kept.find(|(plain, _)| std::ptr::eq(&**plain, &**part)) {
            return Some(known.clone());
        }
        let deflated = deflate(part)?;
        self.0.push_front((part.clone(), deflated.clone()));
        self.0.truncate(KEPT);
        Some(deflated)
    }
}

impl Deflated {
    fn new(blocks: Vec<u8>, plain: &[u8]) -> Deflated {
        let mut checksum = Hasher::new();
        checksum.update(plain);
        Deflated {
            blocks: blocks.into(),
            checksum,
        }
    }
}

fn deflate(plain: &[u8]) -> Option<Deflated> {
    // Negative window bits mean raw blocks, without the header of zlib.
    let flags = create_comp_flags_from_zip_params(LEVEL, -15, 0);
    let mut compressor = Box::new(CompressorOxide::new(flags));
    let mut blocks = Vec::new();
    let result = compress_to_output(&mut compressor, plain, TDEFLFlush::Sync, |output| {
        blocks.extend_from_slice(output);
        true
    });
    (result == (TDEFLStatus::Okay, plain.len())).then(|| Deflated::new(blocks, plain))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::answer::{JSON, respond};

    #[test]
    fn clients_with_different_heads_share_the_compressed_frame() {
        let frame = Bytes::from(r#"{"id":7,"state":"running"},"#.repeat(5000));
        let mut gzip = Gzip::default();
        let [first, second] = ["short".to_owned(), "long".repeat(1000)].map(|head| {
            let mut response = respond(JSON, [head.into(), frame.clone()]);
            gzip.compress(&mut response);
            response.into_body().parts[2].clone()
        });
        assert!(first.len() < frame.len() / 10);
        assert_eq!(first.as_ptr(), second.as_ptr());
        assert_eq!(gzip.0.len(), 1);
    }
}
