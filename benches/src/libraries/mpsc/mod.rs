//! Plain loops over `tokio::sync::mpsc`.

mod programs;

use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

use tokio::runtime::Runtime;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::{mpsc, oneshot};

use super::guards::{self, Timed};
use super::tokio::{run, start};
use crate::work::calls::{self, Callee, Service};
use crate::work::{
    CROWD, Caller, Options, PAIRS, Pings, Trial, Work, figure, from_threads, latency, trickle,
    uncounted,
};

enum Counter {
    Add(u64),
    Total(oneshot::Sender<u64>),
}

impl Counter {
    fn handle(self, total: &mut u64) {
        match self {
            Counter::Add(value) => *total += value,
            Counter::Total(reply) => drop(reply.send(*total)),
        }
    }
}

async fn count(mut inbox: UnboundedReceiver<Counter>) {
    let mut total = 0;
    while let Some(message) = inbox.recv().await {
        message.handle(&mut total);
    }
}

async fn count_narrow(mut inbox: mpsc::Receiver<Counter>) {
    let mut total = 0;
    while let Some(message) = inbox.recv().await {
        message.handle(&mut total);
    }
}

async fn pass(mut inbox: UnboundedReceiver<u64>, next: UnboundedSender<u64>, done: Sender<()>) {
    while let Some(token) = inbox.recv().await {
        let sent = match token.checked_sub(1) {
            Some(left) => next.send(left).is_ok(),
            None => done.send(()).is_ok(),
        };
        assert!(sent);
    }
}

enum Peer {
    Ping { from: usize },
    Pong,
}

struct Member {
    number: usize,
    inbox: UnboundedReceiver<Peer>,
    peers: Arc<Vec<UnboundedSender<Peer>>>,
    pings: Pings,
    done: Sender<()>,
}

impl Member {
    async fn live(mut self) {
        while let Some(message) = self.inbox.recv().await {
            match message {
                Peer::Ping { from } => drop(self.peers[from].send(Peer::Pong)),
                Peer::Pong => match self.pings.next() {
                    Some(peer) => drop(self.peers[peer].send(Peer::Ping { from: self.number })),
                    None => drop(self.done.send(())),
                },
            }
        }
    }
}

async fn total(counter: &UnboundedSender<Counter>) -> u64 {
    let (reply, answer) = oneshot::channel();
    assert!(counter.send(Counter::Total(reply)).is_ok());
    answer.await.expect("it answers")
}

/// Starts `AllToAll`. Each actor reports when its pings are answered.
fn start_crowd(runtime: &Runtime, times: u64) -> Receiver<()> {
    let (done, finished) = channel();
    let (peers, inboxes): (Vec<_>, Vec<_>) = (0..CROWD).map(|_| unbounded_channel()).unzip();
    let peers = Arc::new(peers);
    for (number, inbox) in inboxes.into_iter().enumerate() {
        let pings = Pings::new(number as u64, times);
        let (peers, done) = (Arc::clone(&peers), done.clone());
        runtime.spawn(
            Member {
                number,
                inbox,
                peers,
                pings,
                done,
            }
            .live(),
        );
    }
    for peer in &*peers {
        assert!(peer.send(Peer::Pong).is_ok());
    }
    finished
}

/// Returns the first task of a ring, and the receiver of the end of a token.
fn ring(runtime: &Runtime, actors: u64) -> (UnboundedSender<u64>, Receiver<()>) {
    let (done, finished) = channel();
    let (first, mut inbox) = unbounded_channel();
    for _ in 1..actors {
        let (next, following) = unbounded_channel();
        runtime.spawn(pass(inbox, next, done.clone()));
        inbox = following;
    }
    runtime.spawn(pass(inbox, first.clone(), done));
    (first, finished)
}

type Server = UnboundedSender<oneshot::Sender<u64>>;

impl Callee for Server {
    async fn call(&self) -> u64 {
        let (reply, answer) = oneshot::channel();
        assert!(self.send(reply).is_ok());
        answer.await.expect("it answers")
    }
}

type BoundedServer = mpsc::Sender<oneshot::Sender<u64>>;

impl Callee for BoundedServer {
    async fn call(&self) -> u64 {
        let (reply, answer) = oneshot::channel();
        assert!(self.send(reply).await.is_ok());
        answer.await.expect("it answers")
    }
}

impl Callee for Timed<BoundedServer> {
    async fn call(&self) -> u64 {
        let reply = tokio::time::timeout(calls::TIMEOUT, self.0.call()).await;
        reply.expect("it answers in time")
    }
}

async fn bounded_server(mut service: Service) -> BoundedServer {
    let (server, mut inbox): (BoundedServer, _) = mpsc::channel(calls::CAPACITY);
    tokio::spawn(async move {
        while let Some(reply) = inbox.recv().await {
            assert!(reply.send(service.serve().await).is_ok());
        }
    });
    server
}

impl Callee for Timed<Server> {
    async fn call(&self) -> u64 {
        tokio::time::timeout(calls::TIMEOUT, self.0.call())
            .await
            .expect("it answers in time")
    }
}

async fn server(mut service: Service) -> Server {
    let (server, mut inbox): (Server, _) = unbounded_channel();
    tokio::spawn(async move {
        while let Some(reply) = inbox.recv().await {
            assert!(reply.send(service.serve().await).is_ok());
        }
    });
    server
}

pub fn measure(trial: &Trial) -> Option<f64> {
    let runtime = start(trial);
    let counter = || {
        let (counter, inbox) = unbounded_channel();
        drop(runtime.spawn(count(inbox)));
        counter
    };
    Some(match trial.work {
        Work::FromTokio(call, tasks) => calls::measure(&runtime, trial, (call, tasks), server),
        Work::FromActors(actors) => {
            let server = runtime.block_on(server(Service::default()));
            calls::measure_from_actors(trial, actors, server, |job| runtime.spawn(job))
        }
        Work::Shared(options @ (Options::All | Options::Measured), tasks) => {
            let server = runtime.block_on(bounded_server(Service::default()));
            guards::measure(&runtime, trial, (options, tasks), server)
        }
        Work::Shared(options, tasks) => {
            let server = runtime.block_on(server(Service::default()));
            guards::measure(&runtime, trial, (options, tasks), server)
        }
        Work::Trickle => {
            let counter = counter();
            trickle(trial, || assert!(counter.send(Counter::Add(1)).is_ok()))
        }
        Work::Tell { senders } => figure(trial, |times| {
            let counter = counter();
            from_threads(senders, times, || {
                let counter = counter.clone();
                move || assert!(counter.send(Counter::Add(1)).is_ok())
            });
            assert_eq!(runtime.block_on(total(&counter)), times);
        }),
        Work::Ask => {
            let counter = counter();
            figure(trial, |times| {
                let counter = counter.clone();
                run(&runtime, async move {
                    for _ in 0..times {
                        assert_eq!(total(&counter).await, 0);
                    }
                });
            })
        }
        Work::Ring { actors } => {
            let (first, finished) = ring(&runtime, actors);
            figure(trial, |times| {
                first.send(times).expect("the loop runs");
                finished.recv().expect("the token arrives");
            })
        }
        Work::AllToAll => figure(trial, |times| {
            let finished = start_crowd(&runtime, times);
            (0..CROWD).for_each(|_| finished.recv().expect("all pings are answered"));
        }),
        Work::Spawn => figure(trial, |times| {
            run(&runtime, async move {
                for _ in 0..times {
                    let (counter, inbox) = unbounded_channel();
                    let task = tokio::spawn(count(inbox));
                    assert!(counter.send(Counter::Add(1)).is_ok());
                    drop(counter);
                    task.await.expect("the loop ends");
                }
            });
        }),
        Work::Bounded => figure(trial, |times| {
            run(&runtime, async move {
                let (narrow, inbox) = mpsc::channel(64);
                drop(tokio::spawn(count_narrow(inbox)));
                for _ in 0..times {
                    assert!(narrow.send(Counter::Add(1)).await.is_ok());
                }
                let (reply, answer) = oneshot::channel();
                assert!(narrow.send(Counter::Total(reply)).await.is_ok());
                assert_eq!(answer.await, Ok(times));
            });
        }),
        Work::Idle { .. } => figure(trial, |times| {
            let mut idle = uncounted(times);
            idle.extend((0..times).map(|_| counter()));
            for counter in &idle {
                assert!(counter.send(Counter::Add(1)).is_ok());
                assert_eq!(runtime.block_on(total(counter)), 1);
            }
            idle
        }),
        Work::LoadedAsk(caller) => {
            start_crowd(&runtime, u64::MAX);
            for _ in 0..PAIRS * trial.workers {
                ring(&runtime, 2).0.send(u64::MAX).expect("the loop runs");
            }
            let counter = counter();
            latency::figure(trial, |times| match caller {
                Caller::Actor => {
                    let counter = counter.clone();
                    run(&runtime, async move {
                        latency::of_futures(times, || total(&counter)).await
                    })
                }
                Caller::Thread => latency::of_calls(times, || {
                    let (reply, answer) = oneshot::channel();
                    assert!(counter.send(Counter::Total(reply)).is_ok());
                    answer.blocking_recv().expect("it answers")
                }),
            })
        }
        Work::Program(program) => return programs::measure(&runtime, program, trial),
        _ => return None,
    })
}
