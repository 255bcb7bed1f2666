//! Actors that monitor and link one another, and have background work, leave no memory when they
//! end.

use std::pin::Pin;
use std::task::{Context as TaskContext, Poll};
use std::time::Duration;

use crate::heap::bytes_in_use;
use crate::support::{alone, eventually};
use zctor::prelude::*;
use zctor::{Exit, Recipient, Subscription, Topic};

/// A stream that never ends. It has no item, or repeats one forever.
struct Endless {
    silent: bool,
    with: NodeHandle,
}

impl zctor::Stream for Endless {
    type Item = NodeHandle;

    fn poll_next(self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<Option<NodeHandle>> {
        if self.silent {
            return Poll::Pending;
        }
        Poll::Ready(Some(self.with.clone()))
    }
}

#[actor]
enum Node {
    /// Monitors, links and holds the other actor, and attaches streams.
    Tie(NodeHandle),
    #[internal]
    Met(NodeHandle),
    #[internal]
    Gone(Exit),
    #[internal]
    Piped(Recipient<NodeHandle>),
    #[internal]
    Quiet,
    Fail,
    #[reply(())]
    Ping,
}

struct Knot {
    known: Vec<NodeHandle>,
    heard: Vec<Recipient<NodeHandle>>,
    subscribed: Vec<Subscription>,
}

fn knot() -> Knot {
    Knot {
        known: Vec::new(),
        heard: Vec::new(),
        subscribed: Vec::new(),
    }
}

#[handlers]
impl NodeActor for Knot {
    fn tie(&mut self, value: NodeHandle, ctx: &mut Context<Node>) -> Result<(), Failure> {
        ctx.monitor(&value, Node::Gone);
        ctx.monitor_incarnation(&value, Node::Gone);
        ctx.link(&value);
        let own = ctx.handle();
        let recipient = value.recipient(Node::Met);
        ctx.pipe(async { recipient }, Node::Piped);
        let endless = ctx.pipe(std::future::pending(), |never: NodeHandle| Node::Met(never));
        ctx.abort_at_stop(endless);
        for silent in [true, false] {
            let with = own.clone();
            ctx.attach(Endless { silent, with }, Node::Met);
        }
        let named = ctx.system().topic("met")?;
        let other = named.subscribe(value.recipient(Node::Met));
        named.subscribe(own.recipient(Node::Met)).detach();
        named.publish(own.clone());
        let unnamed = Topic::new();
        unnamed.subscribe(value.recipient(Node::Met)).detach();
        unnamed.publish(own.clone());
        self.subscribed.push(other);
        let child = ctx.spawn_child(Node::child(knot()))?;
        ctx.monitor(&child, Node::Gone);
        ctx.timer("met")
            .after(Duration::from_secs(3600), Node::Met(own));
        ctx.set_receive_timeout(Duration::from_secs(3600), || Node::Quiet);
        self.known.push(value);
        Ok(())
    }
    fn met(&mut self, _value: NodeHandle) {}
    fn gone(&mut self, _value: Exit) {}
    fn piped(&mut self, value: Recipient<NodeHandle>) {
        self.heard.push(value);
    }
    fn quiet(&mut self) {}
    fn fail(&mut self, ctx: &mut Context<Node>) {
        ctx.fail(Failure::msg("on purpose"));
    }
    fn ping(&self) {}
}

fn round(system: &System, number: u32) {
    let (one, other) = (Node::spawn(system, knot()), Node::spawn(system, knot()));
    one.tie(other.clone()).unwrap();
    if number.is_multiple_of(2) {
        other.tie(one.clone()).unwrap();
    }
    if number.is_multiple_of(3) {
        let _ = one.ping().wait();
    }
    let seat = Node::reserve(system);
    seat.handle().tie(one.clone()).unwrap();
    match number % 4 {
        0 => one.kill(),
        1 if number < 40 => one.fail().unwrap(),
        2 => other.kill(),
        _ => {
            one.stop();
            other.stop();
        }
    }
    // Each actor holds a handle to itself, and perhaps to the other one.
    one.stop();
    other.stop();
    one.stopped().wait().unwrap();
    other.stopped().wait().unwrap();
}

#[test]
fn links_monitors_and_pipes_leave_no_memory() {
    alone(120, || {
        let system = System::builder().workers(2).build().unwrap();
        (0..200).for_each(|number| round(&system, number));
        eventually("all have ended", || system.actor_count() == 0);
        std::thread::sleep(Duration::from_millis(50));
        let before = bytes_in_use();
        (200..1_200).for_each(|number| round(&system, number));
        eventually("all have ended", || system.actor_count() == 0);
        // A round uses some ten thousand bytes. Queues may have grown.
        eventually("the memory is free", || bytes_in_use() - before < 100_000);
        system.shutdown().wait().unwrap();
    });
}
