//! The records that nodes exchange about actors.
//!
//! A payload is the sender's clock (8 bytes, little endian, microseconds), then records. A record
//! is a [`Record`] and the length of its body in postcard, then the body. Variants are sent by
//! position, so new ones go to the end.

use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize};
use zctor::extend::guard::plain;
use zctor::extend::remote::{ExitOrigin, ExitReport};
use zctor::extend::remote::{Intake, Progress};
use zctor::extend::{RouteError, Unanswered};

/// The most bytes of the name of an actor, a group or a kind.
pub(crate) const MAX_NAME: usize = 255;
/// The most handles in one message, and so the most members of a group on one node.
pub(crate) const MAX_HANDLES: usize = 1 << 16;
/// The most names, remote handles, links or open asks that one node has with another, of each.
pub(crate) const MAX_ENTRIES: usize = 1 << 20;

/// `actor` is the number of an actor on its own node. The sender of a `request` numbers it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Record<'a> {
    Tell {
        actor: u64,
    },
    /// `deadline` is by the sender's clock.
    Ask {
        actor: u64,
        request: u64,
        deadline: Option<u64>,
    },
    Reply {
        request: u64,
    },
    /// Written by `no_reply::push`.
    NoReply {
        request: u64,
        #[serde(with = "UnansweredForm")]
        why: Unanswered,
    },
    Cancel {
        request: u64,
    },
    /// The first `tells` of the session have reached their mailboxes, or were reported as lost. A session begins
    /// with this record, whose body is then the sender's level: see `session/release.rs`.
    Taken {
        tells: u64,
    },
    /// Like `Taken`, but the last `count` of the tells were refused.
    Lost {
        tells: u64,
        count: u64,
        reason: &'a str,
    },
    /// The body describes a protocol. Schemas are numbered in their order, from 0.
    Schema,
    /// Lends a handle, for the body of the next tell, ask, reply or spawn. If the actor's mailbox makes senders wait,
    /// the body is its capacity, as a `u32` in little-endian order.
    Handle {
        key: Key,
        schema: usize,
        name: &'a str,
        origin: Option<Origin>,
    },
    /// Borrows a handle that a third node has passed on.
    Claim {
        request: u64,
        key: Key,
    },
    /// Gives back a handle that was lent `count` times.
    Release {
        actor: u64,
        count: u64,
    },
    Exited {
        actor: u64,
        exit: Exited,
        for_good: bool,
    },
    Order {
        actor: u64,
        order: Order<'a>,
    },
    Named {
        name: &'a str,
        present: bool,
    },
    /// Requests the handles under a name, or those in a group.
    Find {
        request: u64,
        is_group: bool,
        name: &'a str,
    },
    /// The body is the argument. An actor that `is_child` stops when its handle is given back. If it is hosted,
    /// the reply has its handle and, as the body, its first [`Record::Progress`].
    Spawn {
        request: u64,
        kind: &'a str,
        is_child: bool,
    },
    /// The body of the reply is one byte: 1 for yes.
    HasKind {
        request: u64,
        kind: &'a str,
    },
    /// The sender has no proxy of the actor any more, and needs no report of its end.
    Forget {
        actor: u64,
    },
    /// Answered when the mailbox has room. The body of the reply is the number of free places.
    Credit {
        request: u64,
        actor: u64,
    },
    /// Tells that the proxy `actor` had taken were lost on their further way.
    LostBeyond {
        actor: u64,
        label: &'a str,
        tag: &'a str,
        count: u64,
        reason: &'a str,
    },
    /// Answered at once. The body of the reply is the status of the mailbox.
    Status {
        request: u64,
        actor: u64,
    },
    /// A tell or an ask that has a trace, or is from a relay.
    Message {
        actor: u64,
        /// The request and the deadline.
        ask: Option<(u64, Option<u64>)>,
        /// It is from the relay of a hosted actor.
        is_relayed: bool,
        /// The context of the sender's span, and the number of handlers above it.
        #[serde(borrow)]
        trace: Option<(&'a str, u8)>,
    },
    /// The body has the marks: see `hosting.rs`.
    Progress {
        actor: u64,
        report: Box<Report>,
    },
    /// Short for a `Message` that is a tell from a relay, without a trace.
    Relayed {
        actor: u64,
    },
}

/// A call on a remote handle that is no message. `with` is an actor of the sender.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Order<'a> {
    Stop,
    Kill,
    Link {
        with: u64,
        label: &'a str,
    },
    /// Removes one link, or all.
    Unlink {
        with: Option<u64>,
    },
    LinkEnded {
        with: u64,
        exit: Exited,
    },
    Batch {
        tag: &'a str,
        plan: Option<(usize, Duration)>,
    },
    /// The next `Stop` is from a supervisor, which kills the actor after this time.
    ShutDown(Option<Duration>),
    /// The actor is to begin no further message of its relay, or none with this tag that has arrived. Like the next
    /// order, it is only for an actor that reports marks.
    Recall(#[serde(borrow)] Option<&'a str>),
    /// Like `Recall(None)`, once the actor's node leaves.
    RecallAtLeave,
    /// Like `Recall(None)`, in the last third of the shutdown of the actor's node. False withdraws that.
    RecallWhenLate(bool),
}

/// The number of an actor, and the proof that its node has lent a handle of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Key {
    pub(crate) actor: u64,
    pub(crate) proof: [u8; 8],
}

/// The place of an actor whose handle is passed on.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Origin {
    #[serde(deserialize_with = "text")]
    pub(crate) node: String,
    pub(crate) instance: u64,
    pub(crate) key: Key,
}

/// The end of an incarnation of an actor.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Exited {
    pub(crate) incarnation: u64,
    #[serde(with = "ExitReportForm")]
    pub(crate) report: ExitReport,
}

impl From<&zctor::Exit> for Exited {
    fn from(exit: &zctor::Exit) -> Exited {
        Exited {
            incarnation: exit.incarnation(),
            report: ExitReport::of(exit.reason()),
        }
    }
}

impl<'a> Record<'a> {
    pub(crate) fn write(&self, body: &[u8], out: &mut Vec<u8>) {
        postcard::to_extend(&(self, body.len()), out)
            .expect("postcard can write each type in a record");
        out.extend_from_slice(body);
    }

    /// Takes a record and its body from the front of `bytes`.
    pub(crate) fn read(bytes: &mut &'a [u8]) -> Result<(Record<'a>, &'a [u8]), String> {
        let ((record, length), rest) = postcard::take_from_bytes::<(Record<'a>, usize)>(bytes)
            .map_err(|_| "a record is malformed or cut short")?;
        let (body, rest) = rest
            .split_at_checked(length)
            .ok_or("a record is cut short")?;
        *bytes = rest;
        Ok((record, body))
    }
}

/// Reads a text that ends up in errors and logs.
fn text<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    <&str>::deserialize(from).map(plain)
}

fn optional_text<'de, D: Deserializer<'de>>(from: D) -> Result<Option<String>, D::Error> {
    Ok(Option::<&str>::deserialize(from)?.map(plain))
}

// The runtime has no serde, so the forms of its types are here.

#[derive(Serialize, Deserialize)]
#[serde(remote = "ExitReport")]
struct ExitReportForm {
    #[serde(deserialize_with = "optional_text")]
    linked: Option<String>,
    #[serde(with = "ExitOriginForm")]
    origin: ExitOrigin,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "ExitOrigin")]
enum ExitOriginForm {
    Normal,
    Shutdown,
    ShutdownFor(#[serde(deserialize_with = "text")] String),
    Killed,
    Crashed {
        place: u8,
        #[serde(deserialize_with = "text")]
        message: String,
        is_panic: bool,
        #[serde(deserialize_with = "text")]
        cause: String,
    },
    NodeLeft {
        #[serde(deserialize_with = "text")]
        node: String,
        #[serde(deserialize_with = "text")]
        reason: String,
    },
}

/// The form of a [`Progress`]. The reserved numbers keep the positions that the last release reads. They are sent as 0,
/// and ignored.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Report {
    #[serde(with = "IntakeForm")]
    intake: Intake,
    is_leaving: bool,
    reserved_1: [u64; 4],
    room: u64,
    reserved_2: u64,
    failed: u64,
    skipped: u64,
    reserved_3: u64,
}

impl Report {
    pub(crate) fn of(progress: Progress) -> Report {
        Report {
            intake: progress.intake,
            is_leaving: progress.is_leaving,
            room: progress.room,
            failed: progress.failed,
            skipped: progress.skipped,
            ..Report::default()
        }
    }

    pub(crate) fn progress(&self) -> Progress {
        Progress {
            intake: self.intake,
            is_leaving: self.is_leaving,
            room: self.room,
            failed: self.failed,
            skipped: self.skipped,
        }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Intake")]
enum IntakeForm {
    Open,
    Stalled,
    Closed,
    Ending,
    Ended,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Unanswered")]
enum UnansweredForm {
    Full,
    Stopped(#[serde(with = "optional_report")] Option<ExitReport>),
    Crashed(#[serde(with = "optional_report")] Option<ExitReport>),
    NoReply,
    Route(#[serde(with = "RouteErrorForm")] RouteError),
    /// Sent as a detail in the body: see `no_reply.rs`.
    #[serde(skip)]
    ForwardFailed(String),
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "RouteError")]
enum RouteErrorForm {
    Unreachable(#[serde(deserialize_with = "text")] String),
    NodeLeft(#[serde(deserialize_with = "text")] String),
    Encoding(#[serde(deserialize_with = "text")] String),
    Lost {
        count: u64,
        #[serde(deserialize_with = "text")]
        reason: String,
    },
    Unavailable(#[serde(deserialize_with = "text")] String),
    OutcomeUnknown(#[serde(deserialize_with = "text")] String),
    Rejected(#[serde(deserialize_with = "text")] String),
    /// Sent as a detail in the body: see `no_reply.rs`.
    #[serde(skip)]
    MessageEncoding(String),
}

mod optional_report {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{ExitReport, ExitReportForm};

    #[derive(Serialize, Deserialize)]
    struct Form(#[serde(with = "ExitReportForm")] ExitReport);

    pub(super) fn serialize<S: Serializer>(
        it: &Option<ExitReport>,
        to: S,
    ) -> Result<S::Ok, S::Error> {
        it.clone().map(Form).serialize(to)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Option<ExitReport>, D::Error> {
        Ok(Option::<Form>::deserialize(from)?.map(|form| form.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_texts_of_a_crash_are_cut_when_they_are_read() {
        let long = "x".repeat(100_000);
        let crash = ExitOrigin::Crashed {
            place: 0,
            message: long.clone(),
            is_panic: true,
            cause: long,
        };
        let why = Unanswered::Crashed(Some(crash.into()));
        let (mut sent, mut passed_on) = (Vec::new(), Vec::new());
        Record::NoReply { request: 1, why }.write(&[], &mut sent);
        let (record, _) = Record::read(&mut &sent[..]).unwrap();
        record.write(&[], &mut passed_on);
        assert!(passed_on.len() < 3_000);
    }
}
