//! The sending half of a session: numbers frames, and splits payloads into parts.

use std::collections::VecDeque;

use super::frame::{Frame, Hello, Stamp};
use super::limits::PART;

/// Holds at most one payload, and one control frame of each kind.
pub(super) struct Outgoing {
    /// The encoded frame that the lane has not taken yet, or no bytes.
    frame: Vec<u8>,
    number: u32,
    control: VecDeque<Frame<'static>>,
    /// A payload, and the number of its bytes that are in frames.
    payload: Option<(Vec<u8>, usize)>,
}

impl Outgoing {
    pub(super) fn new(hello: &Hello) -> Self {
        Self {
            frame: hello.encode(),
            number: 0,
            control: VecDeque::new(),
            payload: None,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.frame.is_empty() && self.control.is_empty() && self.payload.is_none()
    }

    /// Queues a control frame ahead of the payload. It replaces an older one of its kind, so a
    /// peer that sends pings and reads nothing costs no memory.
    pub(super) fn push_control(&mut self, frame: Frame<'static>) {
        self.control.retain(|queued| queued.kind() != frame.kind());
        self.control.push_back(frame);
    }

    pub(super) fn set_payload(&mut self, payload: Vec<u8>) {
        debug_assert!(self.payload.is_none());
        self.payload = Some((payload, 0));
    }

    pub(super) fn drop_payload(&mut self) {
        self.payload = None;
    }

    /// Returns the next frame, and the same one until [`advance`](Self::advance) is called.
    pub(super) fn peek(&mut self, silence: u8) -> Option<&[u8]> {
        if self.frame.is_empty() {
            let number = self.number.wrapping_add(1);
            let stamp = Stamp { number, silence };
            match self.control.pop_front() {
                Some(control) => control.encode(stamp, &mut self.frame),
                None => self.encode_part(stamp)?,
            }
            self.number = number;
        }
        Some(&self.frame)
    }

    pub(super) fn advance(&mut self) {
        self.frame.clear();
    }

    fn encode_part(&mut self, stamp: Stamp) -> Option<()> {
        let (payload, done) = self.payload.take()?;
        if payload.len() <= PART {
            // The payload's own buffer becomes the frame, and gets only the trailer.
            self.frame = payload;
            Frame::Payload(&[]).encode(stamp, &mut self.frame);
        } else if payload.len() - done <= PART {
            Frame::Payload(&payload[done..]).encode(stamp, &mut self.frame);
        } else {
            Frame::Part(&payload[done..done + PART]).encode(stamp, &mut self.frame);
            self.payload = Some((payload, done + PART));
        }
        Some(())
    }
}
