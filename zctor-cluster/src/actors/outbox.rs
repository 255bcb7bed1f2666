//! The records that wait for a link, packed into payloads.
//!
//! Nothing waits for a payload to fill: records gather only while the driver is busy.

use std::collections::VecDeque;

use crate::actors::record::Record;

/// The size at which a payload takes no further record.
const PAYLOAD: usize = 60_000;
const STAMP: usize = size_of::<u64>();

#[derive(Default)]
pub(crate) struct Outbox {
    payloads: VecDeque<Payload>,
    bytes: usize,
    requests: u64,
    sent_requests: u64,
}

struct Payload {
    bytes: Vec<u8>,
    /// The number of the last request in this payload or before it.
    requests: u64,
}

impl Outbox {
    pub(crate) fn push(&mut self, record: &Record<'_>, body: &[u8]) {
        let fits = |last: &Payload| last.bytes.len() + body.len() < PAYLOAD;
        if !self.payloads.back().is_some_and(fits) {
            let mut bytes = Vec::with_capacity(body.len() + 256);
            bytes.resize(STAMP, 0);
            self.bytes += STAMP;
            self.payloads.push_back(Payload { bytes, requests: 0 });
        }
        if let Some(last) = self.payloads.back_mut() {
            let before = last.bytes.len();
            record.write(body, &mut last.bytes);
            last.requests = self.requests;
            self.bytes += last.bytes.len() - before;
        }
    }

    /// Numbers a request, and pushes its record.
    pub(crate) fn request<'a>(&mut self, make: impl FnOnce(u64) -> Record<'a>, body: &[u8]) -> u64 {
        self.requests += 1;
        self.push(&make(self.requests), body);
        self.requests
    }

    /// Takes the next payload, and writes the time into it.
    pub(crate) fn pop(&mut self, now: impl FnOnce() -> u64) -> Option<Vec<u8>> {
        let mut payload = self.payloads.pop_front()?;
        payload.bytes[..STAMP].copy_from_slice(&now().to_le_bytes());
        self.bytes -= payload.bytes.len();
        self.sent_requests = payload.requests;
        Some(payload.bytes)
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns false if the request is still here, so that the other node cannot have seen it.
    pub(crate) fn was_sent(&self, request: u64) -> bool {
        request <= self.sent_requests
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_records_share_a_payload_and_count_as_sent_with_it() {
        let mut outbox = Outbox::default();
        let mut ask = |size| outbox.request(|request| Record::Reply { request }, &vec![0; size]);
        let requests = [ask(10), ask(10), ask(PAYLOAD), ask(10)];
        for sent in [2, 3, 4] {
            assert!(outbox.pop(|| 0).is_some());
            assert_eq!(
                requests.iter().filter(|it| outbox.was_sent(**it)).count(),
                sent
            );
        }
        assert_eq!(outbox.bytes(), 0);
    }
}
