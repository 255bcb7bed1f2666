//! Actors and tokio's own tasks share the workers, and neither side starves the other.

use std::time::Duration;

use futures_util::FutureExt;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use zctor::prelude::*;

use super::{clerk, on_each_runtime};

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

#[actor(mailbox = 1)]
enum Ballot {
    Vote,
}

#[handlers]
impl BallotActor for HogState {
    fn vote(&mut self) {}
}

#[tokio::test]
async fn woken_tell_that_is_not_polled_delays_no_new_one() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let ballot = Ballot::spawn(&system, HogState);
    ballot.vote().await?;
    let mut parked = [ballot.vote(), ballot.vote()];
    assert!(parked.iter_mut().all(|it| it.now_or_never().is_none()));
    for _ in 0..10 {
        system.idle().await?;
        ballot.vote().await?;
    }
    system.idle().await?;
    assert_eq!(ballot.stats().handled(), 11);
    drop(parked);
    system.shutdown().await
}
