//! Actors and tokio's own tasks share the workers, and neither side starves the other.

use std::time::Duration;

use futures_util::FutureExt;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;
use zctor::prelude::*;

use super::{clerk, current_thread, multi_thread, on_each_runtime};
use crate::support::within;

#[actor]
enum Hog {
    /// Sends this to itself, without end.
    Spin,
    /// Sends this back and forth between two actors, without end.
    Serve(HogHandle),
    /// Receives from a channel that is never empty.
    Drain(UnboundedSender<()>, UnboundedReceiver<()>),
}

struct HogState;

#[handlers]
impl HogActor for HogState {
    fn spin(&mut self, ctx: &mut Context<Hog>) -> Result<(), Failure> {
        Ok(ctx.send(Hog::Spin)?)
    }
    fn serve(&mut self, value: HogHandle, ctx: &mut Context<Hog>) {
        value.serve(ctx.handle()).or_drop();
    }
    async fn drain(&mut self, refill: UnboundedSender<()>, mut items: UnboundedReceiver<()>) {
        while refill.send(()).is_ok() {
            items.recv().await;
        }
    }
}

/// Needs a task, a timer and a socket of tokio to make progress.
async fn use_the_runtime() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        tokio::time::sleep(Duration::from_millis(1)).await;
        listener.accept().await.unwrap().0.write_u8(7).await
    });
    let mut stream = TcpStream::connect(address).await.unwrap();
    assert_eq!(stream.read_u8().await.unwrap(), 7);
}

#[test]
fn endless_actors_do_not_starve_tasks_timers_or_sockets() {
    on_each_runtime(|runtime| {
        runtime.block_on(async {
            let system = System::on_tokio().unwrap();
            let hogs = [(); 8].map(|()| Hog::spawn(&system, HogState));
            for [spinner, server, peer, drainer] in hogs.as_chunks().0 {
                spinner.spin().unwrap();
                server.serve(peer.clone()).unwrap();
                let (refill, items) = unbounded_channel();
                drainer.drain(refill, items).unwrap();
            }
            for _ in 0..10 {
                use_the_runtime().await;
                assert_eq!(clerk(&system).total().await.unwrap(), 0);
            }
            hogs.iter().for_each(|hog| hog.kill());
            system.shutdown().await.unwrap();
        });
    });
}

#[test]
fn endless_tasks_do_not_starve_actors_or_their_timers() {
    on_each_runtime(|runtime| {
        runtime.block_on(async {
            let system = System::on_tokio().unwrap();
            let (asked, reminded) = (clerk(&system), clerk(&system));
            let mut hogs = tokio::task::JoinSet::new();
            for _ in 0..4 {
                let asked = asked.clone();
                hogs.spawn(async move { while asked.total().await.is_ok() {} });
                hogs.spawn(async {
                    loop {
                        tokio::task::coop::consume_budget().await;
                    }
                });
            }
            reminded.remind(Duration::from_millis(5)).unwrap();
            while reminded.total().await.unwrap() == 0 {}
            system.shutdown().await.unwrap();
        });
    });
}

#[actor(mailbox = 64)]
enum Ballot {
    Vote(usize),
}

const VOTES: usize = 10_000;

/// Lists the senders of the first [`VOTES`] votes.
struct BallotState(Vec<usize>, Option<oneshot::Sender<Vec<usize>>>);

#[handlers]
impl BallotActor for BallotState {
    fn vote(&mut self, sender: usize) {
        self.0.push(sender);
        if let Some(done) = self.1.take_if(|_| self.0.len() == VOTES) {
            done.send(self.0.clone()).unwrap();
        }
    }
}

#[tokio::test]
async fn woken_tell_that_is_not_polled_delays_no_new_one() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let ballot = Ballot::builder(BallotState(Vec::new(), None))
        .mailbox(1)
        .spawn(&system)?;
    ballot.vote(0).await?;
    let mut parked = [ballot.vote(1), ballot.vote(2)];
    assert!(parked.iter_mut().all(|it| it.now_or_never().is_none()));
    for sender in 3..100 {
        system.idle().await?;
        ballot.vote(sender).await?;
    }
    drop(parked);
    system.shutdown().await
}

#[test]
fn sender_waits_for_only_a_few_rounds_of_a_full_mailbox() {
    async fn votes_of(senders: usize) -> Vec<usize> {
        let system = System::on_tokio().unwrap();
        let (done, is_done) = oneshot::channel();
        let ballot = Ballot::spawn(&system, BallotState(Vec::new(), Some(done)));
        let mut tasks = tokio::task::JoinSet::new();
        for (sender, ballot) in vec![ballot; senders].into_iter().enumerate() {
            tasks.spawn(async move { while ballot.vote(sender).await.is_ok() {} });
        }
        let votes = is_done.await.unwrap();
        tasks.shutdown().await;
        system.shutdown().await.unwrap();
        votes
    }

    within(60, || {
        for (runtime, senders) in [
            (current_thread(), 20),
            (current_thread(), 100),
            (multi_thread(1), 100),
        ] {
            let votes = runtime.block_on(runtime.spawn(votes_of(senders))).unwrap();
            let mut gaps = (0..senders).flat_map(|it| votes.split(move |vote| *vote == it));
            let long = gaps.find(|gap| gap.len() > 5 * (64 + senders));
            assert_eq!(long.map(<[_]>::len), None, "with {senders} senders");
        }
    });
}
