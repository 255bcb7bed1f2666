//! The driver on loopback sockets, below a layer that only sends and records payloads.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::task::{Context, Poll};
use std::time::Duration;

use futures_executor::block_on;
use zctor::System;

use super::{Conversation, Driver, Upper};
use crate::link::Direct;
use crate::{Config, Node};

const PATIENCE: Duration = Duration::from_secs(120);

/// Sends the same payloads in each session, and records payloads and the reason of the end.
#[derive(Clone)]
struct Recorder {
    payloads: std::vec::IntoIter<Vec<u8>>,
    record: Sender<Result<Vec<u8>, String>>,
}

impl Upper for Recorder {
    fn joined(&self, _: Node, _: usize) -> Box<dyn Conversation> {
        Box::new(self.clone())
    }

    fn problem(&self, _: String) {}
}

impl Conversation for Recorder {
    fn received(&mut self, payload: &[u8]) -> Result<(), String> {
        match payload {
            b"reject" => Err("nonsense".to_owned()),
            b"panic" => std::panic::resume_unwind(Box::new(())),
            _ => self.record.send(Ok(payload.to_vec())).or(Ok(())),
        }
    }

    fn poll_payload(&mut self, _: &mut Context<'_>) -> Poll<Vec<u8>> {
        self.payloads.next().map_or(Poll::Pending, Poll::Ready)
    }

    fn left(self: Box<Self>, why: String) {
        let _ = self.record.send(Err(why));
    }
}

struct Running {
    system: System,
    driver: Driver,
    record: Receiver<Result<Vec<u8>, String>>,
}

impl Running {
    fn start(name: &str, seed: Option<&Running>, payloads: Vec<Vec<u8>>) -> Self {
        let system = System::builder().workers(1).build().unwrap();
        let config = Config::new(name, Direct::new("127.0.0.1:0"))
            .seeds(seed.map(|seed| seed.driver.address()))
            .failure_timeout(PATIENCE);
        let (sender, record) = channel();
        let upper = Arc::new(Recorder {
            payloads: payloads.into_iter(),
            record: sender,
        });
        let driver = block_on(Driver::start(&system, config, upper)).unwrap();
        Self {
            system,
            driver,
            record,
        }
    }

    fn next(&self) -> Result<Vec<u8>, String> {
        self.record.recv_timeout(PATIENCE).unwrap()
    }
}

#[test]
fn join_returns_after_the_first_payload_of_the_seed() {
    let seed = Running::start("b", None, vec![b"names".into()]);
    for name in ["a", "c"] {
        let node = Running::start(name, Some(&seed), vec![]);
        assert_eq!(node.record.try_recv(), Ok(Ok(b"names".into())));
    }
}

#[test]
fn leave_with_both_directions_full_delivers_everything() {
    let payloads: Vec<_> = (0..24).map(|power| vec![power; 1 << power]).collect();
    let a = Running::start("a", None, payloads.clone());
    let b = Running::start("b", Some(&a), payloads.clone());
    block_on(b.driver.leave());
    for (node, reason) in [
        (a, "it has left the cluster"),
        (b, "this node has left the cluster"),
    ] {
        assert!(
            payloads
                .iter()
                .all(|payload| node.next().unwrap() == *payload)
        );
        assert_eq!(node.next(), Err(reason.to_owned()));
    }
}

#[test]
fn rejected_payload_ends_the_session_on_both_nodes_with_its_reason() {
    let a = Running::start(
        "a",
        None,
        vec![vec![0; 1 << 20], b"reject".into(), b"late".into()],
    );
    let b = Running::start("b", Some(&a), vec![]);
    assert!(b.next().is_ok());
    assert!(b.next().unwrap_err().ends_with("cannot be read: nonsense"));
    assert!(a.next().unwrap_err().ends_with("cannot be read: nonsense"));
}

#[test]
fn panic_above_the_driver_ends_only_that_session() {
    let a = Running::start("a", None, vec![vec![0; 1 << 20], b"panic".into()]);
    let b = Running::start("b", Some(&a), vec![]);
    assert!(b.next().is_ok());
    assert!(a.next().is_err());
    assert!(b.next().is_ok(), "the nodes have a new session");
}

#[test]
fn end_of_the_system_drops_the_tasks_and_the_peer_notices() {
    let a = Running::start("a", None, vec![]);
    let b = Running::start("b", Some(&a), vec![]);
    drop(b.system);
    assert!(a.next().is_err());
    assert_eq!(
        b.record.recv_timeout(PATIENCE),
        Err(RecvTimeoutError::Disconnected)
    );
    block_on(b.driver.leave());
}
