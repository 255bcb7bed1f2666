//! The actors that the tests of the server look at.

use std::sync::mpsc;

use serde::Serialize;
use zctor::prelude::*;

#[actor]
pub enum Clerk {
    #[reply(u64)]
    Count,
    Note(String),
    /// Blocks until the sender is dropped.
    Block(mpsc::Receiver<()>),
    /// Asks the first clerk to ask the others.
    #[reply(())]
    Relay(Vec<ClerkHandle>),
    Start(Vec<ClerkHandle>),
    Panic(&'static str),
    #[reply((), error = std::fmt::Error)]
    #[breaker(failures = 1, recovery = "1h")]
    Fail,
}

#[derive(Default, Serialize)]
pub struct Desk {
    count: u64,
    note: String,
}

#[handlers(inspect = zctor_inspector::json)]
impl ClerkActor for Desk {
    fn count(&mut self) -> u64 {
        self.count += 1;
        self.count
    }

    fn note(&mut self, value: String) {
        self.note = value;
    }

    fn block(&mut self, value: mpsc::Receiver<()>) {
        let _ = value.recv();
    }

    async fn relay(&mut self, value: Vec<ClerkHandle>) {
        pass_on(&value).await;
    }

    async fn start(&mut self, value: Vec<ClerkHandle>) {
        pass_on(&value).await;
    }

    fn panic(&mut self, value: &'static str) {
        panic!("{value}");
    }

    fn fail(&mut self) -> Result<(), std::fmt::Error> {
        Err(std::fmt::Error)
    }
}

async fn pass_on(clerks: &[ClerkHandle]) {
    if let [next, others @ ..] = clerks {
        let _ = next.relay(others.to_vec()).await;
    }
}

#[supervisor(strategy = one_for_one, max_restarts = 3, within = "1h")]
pub enum Office {
    #[child]
    Porter(Clerk),
}

pub struct Rooms;

impl OfficeChildren for Rooms {
    fn porter(&mut self, _: &OfficeHandle) -> Child<Clerk> {
        Clerk::child(Desk::default())
    }
}

pub fn clerk(system: &System, name: &str) -> ClerkHandle {
    Clerk::builder(Desk::default())
        .name(name)
        .spawn(system)
        .unwrap()
}

/// Blocks a clerk until the result is dropped.
pub fn block(clerk: &ClerkHandle) -> mpsc::Sender<()> {
    let (sender, receiver) = mpsc::channel();
    clerk.block(receiver).unwrap();
    sender
}
