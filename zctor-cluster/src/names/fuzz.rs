//! The fuzz target for records: a node reads arbitrary payloads from a mock node.

use std::task::{Context, Poll, Waker};
use std::time::Duration;

use zctor::protocols::Protocol;
use zctor::sim::Sim;
use zctor::{Spawn, actor, handlers};
use zctor_codec::Remote;

use crate::Node;
use crate::actors::handles::encode;
use crate::actors::record::{Key, Record};
use crate::actors::tables::Limits;
use crate::driver::{Conversation, Upper};
use crate::names::directory::{Directory, Title};
use crate::names::kinds::factory;
use crate::names::sessions::Sessions;

#[actor(remote)]
pub(super) enum Counter {
    #[reply(u32)]
    Add(u32),
    /// Tells and asks the other counter, and waits for its reply.
    Call(CounterHandle),
}

struct Tally(u32);

#[handlers]
impl CounterActor for Tally {
    fn add(&mut self, by: u32) -> u32 {
        self.0 = self.0.wrapping_add(by);
        self.0
    }

    async fn call(&mut self, other: CounterHandle) {
        let _ = other.tell(Counter::Add(1));
        let _ = other.add(1).await;
    }
}

pub(super) const FIND: Record<'_> = Record::Find {
    request: 1,
    is_group: false,
    name: "main",
};
pub(super) const HANDLE: Record<'_> = Record::Handle {
    key: Key {
        actor: 1,
        proof: [0; 8],
    },
    schema: 0,
    name: "",
    origin: None,
};

/// Returns a node with a counter under the name "main", and the kind "counter".
pub(super) fn node(sim: &Sim) -> (Sessions, CounterHandle) {
    let limits = Limits {
        message: 1_000,
        queue: 1_000,
    };
    let directory = Directory::new(sim.system(), "here", limits);
    let counter = Counter::spawn(sim.system(), Tally(0));
    let lent = directory
        .host
        .export(&counter, Some(&"x".repeat(255)))
        .expect("it is of this system");
    directory
        .add(&Title::name("main"), &lent)
        .expect("the name is free");
    let kind = factory::<Counter, ()>(|system, ()| Ok(Counter::spawn(system, Tally(0))));
    directory
        .add_kind("counter", &kind)
        .expect("the kind is free");
    (Sessions(directory), counter)
}

/// Takes all that the node has to send, which must be valid records. Returns the number of asks.
pub(super) fn drain(session: &mut dyn Conversation) -> usize {
    let (cx, mut asks) = (&mut Context::from_waker(Waker::noop()), 0);
    while let Poll::Ready(payload) = session.poll_payload(cx) {
        let mut rest = &payload[8..];
        while !rest.is_empty() {
            let (record, _) = Record::read(&mut rest).expect("a node writes valid records");
            asks += usize::from(matches!(record, Record::Ask { .. }));
        }
    }
    asks
}

/// Returns a payload after which each node has a handle of the other, and ours has an open ask.
fn opening(sessions: &Sessions, counter: &CounterHandle) -> Vec<u8> {
    let call = Counter::Call(counter.clone()).seal();
    let call = encode(&sessions.0.host, 1_000, |out| Counter::encode(&call, out));
    let (mut payload, actor) = (vec![0; 8], counter.id().get());
    FIND.write(&[], &mut payload);
    Record::Schema.write(&Counter::schema().to_bytes(), &mut payload);
    HANDLE.write(&[], &mut payload);
    Record::Tell { actor }.write(&call.expect("it is small").bytes, &mut payload);
    payload
}

/// Gives `input` to a session twice as a payload. Returns false if that ends the session.
///
/// # Panics
/// If the node panics, writes an invalid record, or keeps an ask or an actor beyond the session.
#[must_use]
pub fn fuzz_records(input: &[u8]) -> bool {
    let sim = Sim::builder(0).quiet().build();
    let (sessions, counter) = node(&sim);
    let holders = counter.holders();
    let mut session = sessions.joined(Node::new("other", 1), 1_000);
    let mut feed = |payload: &[u8]| {
        let read = session.received(payload);
        sim.advance(Duration::from_millis(1));
        let asks = drain(&mut *session);
        read.map(|()| asks)
    };
    assert_eq!(feed(&opening(&sessions, &counter)), Ok(1));
    let goes_on = feed(input).and_then(|_| feed(input)).is_ok();
    drop(session);
    sim.advance(Duration::from_millis(1));
    // The other node had the right to stop the counter.
    let is_alive = counter.add(0).wait().is_ok();
    assert_eq!(sim.system().actor_count(), usize::from(is_alive));
    assert!(counter.holders() <= holders);
    goes_on
}
