//! zctor.

mod mailboxes;
mod neighbour;
mod options;
mod programs;

use std::mem::ManuallyDrop;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use zctor::prelude::*;
use zctor::{Metrics, SystemBuilder};

use self::mailboxes::default::{Counter, CounterHandle, Tally, ring};
use self::options::plain::Server;
use crate::work::calls;
use crate::work::{CROWD, Caller, PAIRS, Pings, Trial, Work, figure, latency, trickle};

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
    #[reply(())]
    Crash(BombHandle, u64),
    #[reply(Vec<Duration>)]
    Time(CounterHandle, u64),
    Run(calls::Job),
}

struct Wheel;

#[handlers]
impl DriverActor for Wheel {
    async fn crash(&mut self, child: BombHandle, times: u64) -> Result<(), Failure> {
        for _ in 0..times {
            child.crash()?;
            child.total().await?;
        }
        Ok(())
    }
    async fn run(&mut self, job: calls::Job) {
        job.await;
    }
    async fn time(&mut self, counter: CounterHandle, times: u64) -> Vec<Duration> {
        latency::of_futures(times, || async {
            counter.total().await.expect("it answers")
        })
        .await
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

/// Starts a system that ends with the process, so that no run waits for the end of its actors.
fn start(metrics: Metrics, trial: &Trial) -> ManuallyDrop<System> {
    build(System::builder().workers(trial.workers).metrics(metrics))
}

fn build(builder: SystemBuilder) -> ManuallyDrop<System> {
    // The other libraries print no line for a crash either.
    ManuallyDrop::new(builder.quiet().build().expect("the system starts"))
}

pub fn measure_lock_free(trial: &Trial) -> Option<f64> {
    mailboxes::lock_free::measure(&start(Metrics::Off, trial), trial)
}

pub fn measure(trial: &Trial) -> Option<f64> {
    measure_with(Metrics::Off, trial)
}

pub fn measure_with(metrics: Metrics, trial: &Trial) -> Option<f64> {
    let Work::FromTokio(call, tasks) = trial.work else {
        return measure_in(&start(metrics, trial), trial);
    };
    // The sockets belong to the program's runtime, so the handlers share it.
    let runtime = super::tokio::start(trial);
    let builder = System::builder().workers(trial.workers).metrics(metrics);
    let system = build(builder.tokio_handle(runtime.handle().clone()));
    let spawn = async |service| Server::spawn(&system, service);
    Some(calls::measure(&runtime, trial, (call, tasks), spawn))
}

pub fn measure_on_tokio(trial: &Trial) -> Option<f64> {
    let runtime = super::tokio::start(trial);
    if let Work::Shared(options, tasks) = trial.work {
        return Some(options::measure(&runtime, trial, options, tasks));
    }
    let system = runtime.block_on(async { build(System::builder().on_tokio()) });
    let Work::FromTokio(call, tasks) = trial.work else {
        return measure_in(&system, trial);
    };
    let spawn = async |service| Server::spawn(&system, service);
    Some(calls::measure(&runtime, trial, (call, tasks), spawn))
}

fn measure_in(system: &System, trial: &Trial) -> Option<f64> {
    let counter = || Counter::spawn(system, Tally(0));
    let driver = Driver::spawn(system, Wheel);
    Some(match trial.work {
        Work::Trickle => {
            let counter = counter();
            trickle(trial, || counter.add(1).expect("the counter lives"))
        }
        Work::FromActors(actors) => {
            let server = Server::spawn(system, calls::Service::default());
            calls::measure_from_actors(trial, actors, server, |job| {
                let driver = Driver::spawn(system, Wheel);
                driver.run(job).expect("the driver lives");
                driver
            })
        }
        Work::AllToAll => figure(trial, |times| {
            let (peers, finished) = start_crowd(system, times);
            (0..CROWD).for_each(|_| finished.recv().expect("all pings are answered"));
            peers.iter().for_each(|peer| peer.stop());
        }),
        Work::Program(program) => programs::measure(system, program, trial),
        Work::LoadedAsk(caller) => {
            let (peers, _) = start_crowd(system, u64::MAX);
            for _ in 0..PAIRS * trial.workers {
                ring(system, 2).0[0]
                    .token(u64::MAX)
                    .expect("the node lives");
            }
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
            latency::quantile(trial, neighbour::times(system, phase, ask))
        }
        Work::Panic => {
            std::panic::set_hook(Box::new(|_| {}));
            let family = Family::start(system, Home).wait().expect("it starts");
            let child = family.child();
            figure(trial, |times| {
                let crashed = driver.crash(BombHandle::clone(&child), times).wait();
                crashed.expect("it is there again each time");
            })
        }
        _ => return mailboxes::default::measure(system, trial),
    })
}
