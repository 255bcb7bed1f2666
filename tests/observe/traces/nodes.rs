//! Actors that do what their messages say.

use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use zctor::prelude::*;

pub(super) const SECOND: Duration = Duration::from_secs(1);

type Job = Box<dyn FnOnce(&mut Context<Node>) + Send>;

#[actor]
pub(super) enum Node {
    Run(Job),
    Note,
    /// Asks the first of the nodes, which asks the others.
    #[reply(())]
    Chain(Vec<NodeHandle>),
    #[reply((), deferred)]
    Forward(NarrowHandle),
    /// Sends this number of messages to itself, one after another.
    Countdown(u32),
    /// Sends this number of messages between itself and the other node.
    Bounce(NodeHandle, u32),
    Sleep(Duration),
    #[reply((), error = String)]
    #[idempotent]
    Refuse,
    #[batch(max = 200, within = "1s")]
    Item(u32),
    #[latest]
    Cursor(u32),
}

pub(super) struct Worker;

#[handlers]
impl NodeActor for Worker {
    fn run(&mut self, job: Job, ctx: &mut Context<Node>) {
        job(ctx);
    }
    fn note(&mut self) {}
    async fn chain(&mut self, mut rest: Vec<NodeHandle>) {
        if !rest.is_empty() {
            rest.remove(0).chain(rest).await.unwrap();
        }
        tracing::info!("answered");
    }
    fn forward(&mut self, to: NarrowHandle, reply: Reply<()>) {
        to.slow().forward(reply);
    }
    fn countdown(&mut self, left: u32, ctx: &mut Context<Node>) {
        match left {
            0 => {}
            _ if left.is_multiple_of(2) => ctx.send(Node::Countdown(left - 1)).unwrap(),
            _ => ctx.handle().countdown(left - 1).unwrap(),
        }
    }
    fn bounce(&mut self, other: NodeHandle, left: u32, ctx: &mut Context<Node>) {
        if left > 0 {
            other.bounce(ctx.handle(), left - 1).unwrap();
        }
    }
    async fn sleep(&mut self, time: Duration, ctx: &mut Context<Node>) {
        ctx.system().sleep(time).await;
    }
    fn refuse(&mut self) -> Result<(), String> {
        Err("no".to_owned())
    }
    fn item(&mut self, _items: Batch<u32>) {}
    fn cursor(&mut self, _at: u32) {}
}

#[actor(mailbox = 1)]
pub(super) enum Narrow {
    Put,
    #[reply(())]
    Slow,
}

/// A state that sends a note from its hook `on_start`, if it has a receiver.
pub(super) struct Greeter(pub(super) Option<NodeHandle>);

#[handlers]
impl NarrowActor for Greeter {
    fn on_start(&mut self) {
        self.0.iter().for_each(|node| node.note().unwrap());
    }
    fn put(&mut self) {}
    async fn slow(&mut self, ctx: &mut Context<Narrow>) {
        ctx.system().sleep(SECOND).await;
    }
}

pub(super) fn nodes<const N: usize>(system: &System) -> [NodeHandle; N] {
    std::array::from_fn(|_| Node::spawn(system, Worker))
}

/// Runs `job` in a handler of the node.
pub(super) fn run<T>(
    node: &NodeHandle,
    job: impl FnOnce(&mut Context<Node>) -> T + Send + 'static,
) {
    node.run(Box::new(|ctx| drop(job(ctx)))).unwrap();
}

pub(super) fn threads() -> System {
    System::builder().workers(2).quiet().build().unwrap()
}

/// A stream that has this number of items, and never ends.
pub(super) struct Items(pub(super) u32);

impl zctor::Stream for Items {
    type Item = ();

    fn poll_next(mut self: Pin<&mut Self>, _: &mut std::task::Context<'_>) -> Poll<Option<()>> {
        if self.0 == 0 {
            return Poll::Pending;
        }
        self.0 -= 1;
        Poll::Ready(Some(()))
    }
}
