//! The record of an ask that has no reply.
//!
//! A node ends the session at a variant of [`Unanswered`] that it does not know, but ignores the
//! body of this record. So details are sent in the body, beside the general variant. The body is
//! empty, or a byte that names the detail and then its data.

use zctor::extend::guard::plain;
use zctor::extend::{RouteError, Unanswered};

use crate::actors::outbox::Outbox;
use crate::actors::record::Record;

/// With `Encoding`: it is about the message, so no handler ran.
const MESSAGE_ENCODING: u8 = 1;
/// With `NoReply`: the ask was forwarded. The error of that ask follows, in UTF-8.
const FORWARD_FAILED: u8 = 2;
/// With `NoReply`: the handler has failed, and the actor continues. The error follows, in UTF-8.
const RESUMED: u8 = 3;

/// Queues the answer that `request` has no reply.
pub(super) fn push(outbox: &mut Outbox, request: u64, why: Unanswered) {
    let (why, body) = split(why);
    outbox.push(&Record::NoReply { request, why }, &body);
}

/// Returns the general variant, and the body with the detail.
fn split(why: Unanswered) -> (Unanswered, Vec<u8>) {
    if let Some(cause) = why.resumed_cause() {
        return (Unanswered::NoReply, [&[RESUMED], cause.as_bytes()].concat());
    }
    match why {
        Unanswered::Route(RouteError::MessageEncoding(text)) => (
            Unanswered::Route(RouteError::Encoding(text)),
            vec![MESSAGE_ENCODING],
        ),
        Unanswered::ForwardFailed(error) => (
            Unanswered::NoReply,
            [&[FORWARD_FAILED], error.as_bytes()].concat(),
        ),
        other => (other, Vec::new()),
    }
}

/// Adds the detail in `body` to the reason of a record. An unknown detail is ignored.
pub(super) fn with_detail(why: Unanswered, body: &[u8]) -> Unanswered {
    match (why, body) {
        (Unanswered::Route(RouteError::Encoding(text)), [MESSAGE_ENCODING]) => {
            Unanswered::Route(RouteError::MessageEncoding(text))
        }
        (Unanswered::NoReply, [FORWARD_FAILED, error @ ..]) => match str::from_utf8(error) {
            Ok(error) => Unanswered::ForwardFailed(plain(error)),
            Err(_) => Unanswered::NoReply,
        },
        (Unanswered::NoReply, [RESUMED, cause @ ..]) => {
            Unanswered::resumed(plain(&String::from_utf8_lossy(cause)))
        }
        (why, _) => why,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(why: Unanswered) -> Vec<u8> {
        let ((why, body), mut bytes) = (split(why), Vec::new());
        Record::NoReply { request: 7, why }.write(&body, &mut bytes);
        bytes
    }

    fn read(mut bytes: &[u8]) -> String {
        match Record::read(&mut bytes).unwrap() {
            (Record::NoReply { why, .. }, body) => format!("{:?}", with_detail(why, body)),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn details_change_only_the_body() {
        let problem = |make: fn(String) -> RouteError| Unanswered::Route(make("x".to_owned()));
        assert_eq!(bytes(Unanswered::NoReply), [3, 7, 3, 0]);
        let forwarded = bytes(Unanswered::ForwardFailed("x".to_owned()));
        assert_eq!(forwarded, [3, 7, 3, 2, 2, b'x']);
        assert_eq!(read(&forwarded), "ForwardFailed(\"x\")");
        let resumed = Unanswered::resumed("x".to_owned());
        assert_eq!(bytes(resumed.clone()), [3, 7, 3, 2, 3, b'x']);
        assert_eq!(read(&[3, 7, 3, 2, 3, b'x']), format!("{resumed:?}"));

        assert_eq!(
            bytes(problem(RouteError::Encoding)),
            [3, 7, 4, 2, 1, b'x', 0]
        );
        let unread = bytes(problem(RouteError::MessageEncoding));
        assert_eq!(unread, [3, 7, 4, 2, 1, b'x', 1, 1]);
        assert_eq!(read(&unread), "Route(MessageEncoding(\"x\"))");
    }

    #[test]
    fn missing_unknown_or_damaged_detail_leaves_the_general_reason() {
        assert_eq!(read(&[3, 7, 4, 2, 1, b'x', 0]), "Route(Encoding(\"x\"))");
        assert_eq!(read(&[3, 7, 4, 2, 1, b'x', 1, 9]), "Route(Encoding(\"x\"))");
        assert_eq!(read(&[3, 7, 3, 0]), "NoReply");
        assert_eq!(read(&[3, 7, 3, 2, 2, 0xff]), "NoReply");
    }
}
