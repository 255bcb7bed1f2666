//! An actor that counts messages, in each library. No mailbox has a bound.

use std::convert::Infallible;

use kameo::actor::{ActorRef, Spawn as _};
use kameo::message::{self, Message};
use tokio::sync::{mpsc, oneshot};
use zctor::prelude::*;

use crate::work::{Load, ON_PURPOSE, Tally};

#[actor]
pub enum Counter<const N: usize> {
    Add(Load<N>),
    #[reply(usize)]
    Count(Load<N>),
    Crash,
}

#[handlers]
impl<const N: usize> CounterActor<N> for Tally {
    fn add(&mut self, load: Load<N>) {
        Tally::add(self, &load);
    }
    fn count(&mut self, load: Load<N>) -> usize {
        Tally::add(self, &load)
    }
    fn crash(&mut self) {
        std::panic::panic_any(ON_PURPOSE);
    }
}

pub enum Command<const N: usize> {
    Add(Load<N>),
    Count(Load<N>, oneshot::Sender<usize>),
    Crash,
}

/// The handle of a hand-written task.
#[derive(Clone)]
pub struct Task<const N: usize>(pub mpsc::UnboundedSender<Command<N>>);

impl<const N: usize> Task<N> {
    pub fn new(tally: Tally) -> (Self, impl Future<Output = ()> + use<N>) {
        let (sender, mut inbox) = mpsc::unbounded_channel();
        (Task(sender), async move { serve(tally, &mut inbox).await })
    }

    pub fn spawn(tally: Tally) -> Self {
        let (task, run) = Task::new(tally);
        tokio::spawn(run);
        task
    }

    pub fn add(&self, load: Load<N>) {
        assert!(self.0.send(Command::Add(load)).is_ok());
    }

    pub fn count(&self, load: Load<N>) -> impl Future<Output = usize> + use<N> {
        let (reply, answer) = oneshot::channel();
        assert!(self.0.send(Command::Count(load, reply)).is_ok());
        async { answer.await.expect("it answers") }
    }
}

pub async fn serve<const N: usize>(
    mut tally: Tally,
    inbox: &mut mpsc::UnboundedReceiver<Command<N>>,
) {
    while let Some(command) = inbox.recv().await {
        match command {
            Command::Add(load) => _ = tally.add(&load),
            Command::Count(load, reply) => _ = reply.send(tally.add(&load)),
            Command::Crash => std::panic::panic_any(ON_PURPOSE),
        }
    }
}

pub struct Kameo(pub Tally);

pub struct Crash;

impl Kameo {
    pub fn unbounded(tally: Tally) -> ActorRef<Kameo> {
        Kameo::spawn_with_mailbox(tally, kameo::mailbox::unbounded())
    }
}

impl kameo::Actor for Kameo {
    type Args = Tally;
    type Error = Infallible;

    async fn on_start(tally: Tally, _: ActorRef<Self>) -> Result<Self, Infallible> {
        Ok(Kameo(tally))
    }
}

impl<const N: usize> Message<Load<N>> for Kameo {
    type Reply = usize;

    async fn handle(&mut self, load: Load<N>, _: &mut message::Context<Self, usize>) -> usize {
        self.0.add(&load)
    }
}

impl Message<Crash> for Kameo {
    type Reply = ();

    async fn handle(&mut self, _: Crash, _: &mut message::Context<Self, ()>) {
        std::panic::panic_any(ON_PURPOSE);
    }
}
