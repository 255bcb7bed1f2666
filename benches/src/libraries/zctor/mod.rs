//! zctor.

mod neighbour;
mod programs;

use std::mem::ManuallyDrop;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use zctor::Metrics;
use zctor::prelude::*;

use crate::work::{CROWD, Caller, Pings, Trial, Work, figure, from_threads, latency, uncounted};

#[actor]
enum Counter {
    Add(u64),
    #[reply(u64)]
    Total,
}

struct Tally(u64);

#[handlers]
impl CounterActor for Tally {
    fn add(&mut self, value: u64) {
        self.0 += value;
    }
    fn total(&self) -> u64 {
        self.0
    }
}

#[actor]
enum Bomb {
    Crash,
    #[reply(u64)]
    Total,
}

#[handlers]
impl BombActor for Tally {
    fn crash(&mut self) {
        panic!("on purpose");
    }
    fn total(&self) -> u64 {
        self.0
    }
}

/// Unlimited restarts.
const MOST: u32 = u32::MAX;

#[supervisor(max_restarts = MOST, within = "1s")]
enum Family {
    #[child]
    Child(Bomb),
}

struct Home;

impl FamilyChildren for Home {
    fn child(&mut self, _: &FamilyHandle) -> Child<Bomb> {
        Bomb::child(Tally(0))
    }
}

#[actor(mailbox = 64)]
enum Narrow {
    Add(u64),
    #[reply(u64)]
    Total,
}

#[handlers]
impl NarrowActor for Tally {
    fn add(&mut self, value: u64) {
        self.0 += value;
    }
    fn total(&self) -> u64 {
        self.0
    }
}

#[actor]
enum Node {
    Join(NodeHandle),
    Token(u64),
}

struct Link {
    next: Option<NodeHandle>,
    done: Sender<()>,
}

#[handlers]
impl NodeActor for Link {
    fn join(&mut self, value: NodeHandle) {
        self.next = Some(value);
    }
    fn token(&mut self, value: u64) -> Result<(), Failure> {
        match (&self.next, value.checked_sub(1)) {
            (Some(next), Some(left)) => next.token(left)?,
            _ => self.done.send(())?,
        }
        Ok(())
    }
}

#[actor]
enum Peer {
    Meet(Arc<Vec<PeerHandle>>),
    Ping { from: usize },
    Pong,
}

struct Member {
    number: usize,
    peers: Arc<Vec<PeerHandle>>,
    pings: Pings,
    done: Sender<()>,
}

#[handlers]
impl PeerActor for Member {
    fn meet(&mut self, value: Arc<Vec<PeerHandle>>) {
        self.peers = value;
    }
    fn ping(&mut self, from: usize) -> Result<(), Failure> {
        Ok(self.peers[from].pong()?)
    }
    fn pong(&mut self) -> Result<(), Failure> {
        match self.pings.next() {
            Some(peer) => self.peers[peer].ping(self.number)?,
            None => self.done.send(())?,
        }
        Ok(())
    }
}

/// Runs the measurements that are made from inside an actor.
#[actor]
enum Driver {
    #[reply(u64)]
    Ask(CounterHandle, u64),
    #[reply(())]
    Spawn(u64),
    #[reply(u64)]
    Fill(NarrowHandle, u64),
    #[reply(())]
    Crash(BombHandle, u64),
    #[reply(Vec<Duration>)]
    Time(CounterHandle, u64),
}

struct Wheel;

#[handlers]
impl DriverActor for Wheel {
    async fn ask(&mut self, counter: CounterHandle, times: u64) -> Result<u64, Failure> {
        let mut sum = 0;
        for _ in 0..times {
            sum += counter.total().await?;
        }
        Ok(sum)
    }
    async fn spawn(&mut self, times: u64, ctx: &mut Context<Driver>) -> Result<(), Failure> {
        let system = ctx.system();
        for _ in 0..times {
            let counter = Counter::spawn(&system, Tally(0));
            counter.add(1)?;
            counter.stop();
            counter.stopped().await;
        }
        Ok(())
    }
    async fn crash(&mut self, child: BombHandle, times: u64) -> Result<(), Failure> {
        for _ in 0..times {
            child.crash()?;
            child.total().await?;
        }
        Ok(())
    }
    async fn time(&mut self, counter: CounterHandle, times: u64) -> Vec<Duration> {
        latency::of_futures(times, || async {
            counter.total().await.expect("it answers")
        })
        .await
    }
    async fn fill(&mut self, narrow: NarrowHandle, times: u64) -> Result<u64, Failure> {
        for _ in 0..times {
            narrow.add(1).await?;
        }
        Ok(narrow.total().await?)
    }
}

/// Starts `AllToAll`. Each actor reports when its pings are answered.
fn start_crowd(system: &System, times: u64) -> (Arc<Vec<PeerHandle>>, Receiver<()>) {
    let (done, finished) = channel();
    let spawn = |number| {
        let pings = Pings::new(number, times);
        let (number, done) = (number as usize, done.clone());
        Peer::spawn(
            system,
            Member {
                number,
                peers: Arc::default(),
                pings,
                done,
            },
        )
    };
    let peers = Arc::new((0..CROWD).map(spawn).collect::<Vec<_>>());
    for peer in &*peers {
        peer.meet(Arc::clone(&peers)).expect("the peer lives");
    }
    for peer in &*peers {
        peer.pong().expect("the peer lives");
    }
    (peers, finished)
}

pub fn measure(trial: &Trial) -> Option<f64> {
    measure_with(Metrics::Off, trial)
}

pub fn measure_with(metrics: Metrics, trial: &Trial) -> Option<f64> {
    let system = System::builder()
        .workers(trial.workers)
        .metrics(metrics)
        // The other libraries print no line for a crash either.
        .quiet()
        .build()
        .expect("the system starts");
    // It ends with the process, so that no run waits for the end of its actors.
    let system = ManuallyDrop::new(system);
    let counter = || Counter::spawn(&system, Tally(0));
    let driver = Driver::spawn(&system, Wheel);
    Some(match trial.work {
        Work::Tell { senders } => figure(trial, |times| {
            let counter = counter();
            from_threads(senders, times, || {
                let counter = counter.clone();
                move || counter.add(1).expect("the counter lives")
            });
            assert_eq!(counter.total().wait().expect("it answers"), times);
        }),
        Work::Ask => {
            let counter = counter();
            figure(trial, |times| {
                let sum = driver.ask(counter.clone(), times).wait();
                assert_eq!(sum.expect("it answers"), 0);
            })
        }
        Work::Ring { actors } => {
            let (done, finished) = channel();
            let spawn = |_| {
                Node::spawn(
                    &system,
                    Link {
                        next: None,
                        done: done.clone(),
                    },
                )
            };
            let nodes: Vec<_> = (0..actors).map(spawn).collect();
            for (place, node) in nodes.iter().enumerate() {
                let next = nodes[(place + 1) % nodes.len()].clone();
                node.join(next).expect("the node lives");
            }
            let figure = figure(trial, |times| {
                nodes[0].token(times).expect("the node lives");
                finished.recv().expect("the token arrives");
            });
            // The nodes keep each other alive.
            nodes.iter().for_each(|node| node.stop());
            figure
        }
        Work::AllToAll => figure(trial, |times| {
            let (peers, finished) = start_crowd(&system, times);
            (0..CROWD).for_each(|_| finished.recv().expect("all pings are answered"));
            peers.iter().for_each(|peer| peer.stop());
        }),
        Work::Spawn => figure(trial, |times| {
            driver.spawn(times).wait().expect("they are spawned");
        }),
        Work::Bounded => figure(trial, |times| {
            let narrow = Narrow::spawn(&system, Tally(0));
            let total = driver.fill(narrow, times).wait();
            assert_eq!(total.expect("it answers"), times);
        }),
        Work::Idle => figure(trial, |times| {
            let mut idle = uncounted(times);
            idle.extend((0..times).map(|_| counter()));
            for counter in &idle {
                counter.add(1).expect("the counter lives");
                // The ask is sent by another actor: from a plain thread, it would also monitor the
                // actor's end, and allocate memory for this.
                let total = driver.ask(CounterHandle::clone(counter), 1).wait();
                assert_eq!(total.expect("it answers"), 1);
            }
            idle
        }),
        Work::Program(program) => programs::measure(&system, program, trial),
        Work::LoadedAsk(caller) => {
            let (peers, _) = start_crowd(&system, u64::MAX);
            let counter = counter();
            let figure = latency::figure(trial, |times| match caller {
                Caller::Actor => driver
                    .time(counter.clone(), times)
                    .wait()
                    .expect("it answers"),
                Caller::Thread => {
                    latency::of_calls(times, || counter.total().wait().expect("it answers"))
                }
            });
            peers
                .iter()
                .for_each(|peer| peer.pong().expect("the load still runs"));
            figure
        }
        Work::Neighbour(phase) => {
            let counter = counter();
            let ask = || counter.total().wait().expect("it answers");
            latency::quantile(trial, neighbour::times(&system, phase, ask))
        }
        Work::Panic => {
            std::panic::set_hook(Box::new(|_| {}));
            let family = Family::start(&system, Home).wait().expect("it starts");
            let child = family.child();
            figure(trial, |times| {
                let crashed = driver.crash(BombHandle::clone(&child), times).wait();
                crashed.expect("it is there again each time");
            })
        }
    })
}
