//! [`TraceContext`]: the context of a trace in an encoded message. This is a stored format.
//!
//! The context is in the *names* of further fields, whose values are `None`. A decoder skips such fields, and
//! leaves them out of the digest of a receipt. Each name begins with the byte 255, which no other name has, and
//! the number of stored messages in the trace so far. Then follows one of these:
//!
//! - the byte 254, and a part of the `tracestate`;
//! - the whole context, if it fits;
//! - the byte 255, and a part of a longer context.

const MARK: u8 = 0xff;
const STATE_PART: u8 = 0xfe;
const CONTEXT_PART: u8 = 0xff;

/// The length and the value of a field that is `None`.
const NONE: [u8; 5] = [1, 0, 0, 0, 0xc0];

/// The bytes of a name after its first two.
const CAPACITY: usize = 253;

const MAX_CONTEXT: usize = 1_024;

/// W3C Trace Context asks for this much.
const MAX_STATE: usize = 512;

pub(crate) struct TraceContext {
    pub(crate) hops: u8,
    pub(crate) context: String,
    /// The W3C `tracestate`, which may be empty.
    pub(crate) state: String,
}

impl TraceContext {
    pub(crate) fn read(message: &[u8]) -> Option<TraceContext> {
        let (mut hops, mut context, mut state) = (None, Vec::new(), Vec::new());
        for (name, _) in zctor_codec::fields_of(message)? {
            match name {
                [MARK, _, STATE_PART, part @ ..] => state.extend_from_slice(part),
                [MARK, count, CONTEXT_PART, part @ ..] | [MARK, count, part @ ..] => {
                    hops = Some(*count);
                    context.extend_from_slice(part);
                }
                _ => {}
            }
        }
        Some(TraceContext {
            hops: hops?,
            context: String::from_utf8(context).ok()?,
            state: String::from_utf8(state).unwrap_or_default(),
        })
    }

    /// Appends the fields to a message that has no stamp yet.
    pub(crate) fn write(&self, message: &mut Vec<u8>) {
        let context = self.context.as_bytes();
        if context.len() > MAX_CONTEXT {
            return;
        }
        let mut field = |kind: &[u8], part: &[u8]| {
            message.extend([(2 + kind.len() + part.len()) as u8, MARK, self.hops]);
            message.extend(kind.iter().chain(part).chain(&NONE));
        };
        for part in zctor_codec::shorten_tracestate(&self.state, MAX_STATE)
            .as_bytes()
            .chunks(CAPACITY - 1)
        {
            field(&[STATE_PART], part);
        }
        if context.len() <= CAPACITY {
            field(&[], context);
        } else {
            for part in context.chunks(CAPACITY - 1) {
                field(&[CONTEXT_PART], part);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::TraceContext;

    const MESSAGE: &[u8] = b"\x01V\x01a\x01\0\0\0\x07";

    fn stamped(context: &str, state: &str) -> Vec<u8> {
        let mut message = MESSAGE.to_vec();
        let stamp = TraceContext {
            hops: 3,
            context: context.to_owned(),
            state: state.to_owned(),
        };
        stamp.write(&mut message);
        assert_eq!(zctor_codec::digest(&message), zctor_codec::digest(MESSAGE));
        message
    }

    #[test]
    fn known_stamps_keep_their_bytes() {
        let context = b"\x04\xff\x03id\x01\0\0\0\xc0";
        let state = b"\x06\xff\x03\xfea=b\x01\0\0\0\xc0";
        assert_eq!(stamped("id", ""), [MESSAGE, context].concat());
        assert_eq!(stamped("id", "a=b"), [MESSAGE, state, context].concat());

        let long = "x".repeat(254);
        let parts = [
            MESSAGE,
            b"\xff\xff\x03\xff",
            &long.as_bytes()[..252],
            b"\x01\0\0\0\xc0",
            b"\x05\xff\x03\xffxx\x01\0\0\0\xc0",
        ];
        assert_eq!(stamped(&long, ""), parts.concat());
    }

    #[test]
    fn context_of_each_length_is_read_back() {
        let text = |length: usize| "x".repeat(length % 2) + &"é".repeat(length / 2);
        for length in 0..=1_024 {
            let (context, state) = (text(length), text(512 - length / 2));
            let message = stamped(&context, &state);
            let read = TraceContext::read(&message).unwrap();
            assert_eq!((read.hops, read.context, read.state), (3, context, state));
        }
        assert_eq!(stamped(&text(1_025), "a=b"), MESSAGE);
        assert!(TraceContext::read(MESSAGE).is_none());
    }

    #[test]
    fn oversized_state_loses_long_entries_and_then_the_last() {
        let state = |lengths: &[usize]| {
            Vec::from_iter(lengths.iter().map(|it| format!("k={}", "v".repeat(it - 2)))).join(",")
        };
        let cases: [(&[usize], &[usize]); 5] = [
            (&[255, 256], &[255, 256]),
            (&[256, 256], &[256]),
            (&[200, 201, 202, 9], &[200, 201, 9]),
            (&[129, 128, 128, 128, 125, 3], &[128, 128, 128, 125]),
            (&[9_000], &[]),
        ];
        for (sent, kept) in cases {
            let read = TraceContext::read(&stamped("id", &state(sent))).unwrap();
            assert_eq!((&*read.context, read.state), ("id", state(kept)));
        }
    }
}
