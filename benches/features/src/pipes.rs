//! An actor keeps `size` futures running, and starts the next one when it gets a result.

use std::time::Duration;

use kameo::actor::Spawn as _;
use kameo::message::{self, Message};
use tokio::sync::mpsc;
use zctor::prelude::*;

use crate::work::{Case, Load, Tally, in_system, timed};

async fn fetch<const N: usize>() -> Load<N> {
    Load::new()
}

#[derive(kameo::Actor)]
struct Fetches {
    tally: Tally,
    case: Case,
}

impl Fetches {
    /// Counts a result. Returns true if another future has to start.
    fn add<const N: usize>(&mut self, load: &Load<N>) -> bool {
        self.tally.add(load) + self.case.size <= self.case.times
    }
}

#[actor]
enum Fetcher<const N: usize> {
    Start,
    Fetched(Load<N>),
}

#[handlers]
impl<const N: usize> FetcherActor<N> for Fetches {
    fn start(&mut self, ctx: &mut Context<Fetcher<N>>) {
        for _ in 0..self.case.size {
            ctx.pipe(fetch(), Fetcher::Fetched);
        }
    }
    fn fetched(&mut self, load: Load<N>, ctx: &mut Context<Fetcher<N>>) {
        if self.add(&load) {
            ctx.pipe(fetch(), Fetcher::Fetched);
        }
    }
}

pub async fn on_zctor<const N: usize>(case: Case) -> Duration {
    in_system(async |system| {
        let (tally, mut reports) = Tally::new(case.times);
        let actor = Fetcher::<N>::spawn(system, Fetches { tally, case });
        actor.start().expect("it lives");
        timed(reports.wait_for(1)).await
    })
    .await
}

pub async fn on_tokio<const N: usize>(case: Case) -> Duration {
    let (tally, _reports) = Tally::new(case.times);
    let (sender, mut inbox) = mpsc::unbounded_channel();
    let start = || {
        let sender = sender.clone();
        tokio::spawn(async move { sender.send(fetch::<N>().await).is_ok() });
    };
    let mut fetches = Fetches { tally, case };
    timed(async {
        (0..case.size).for_each(|_| start());
        for _ in 0..case.times {
            if fetches.add(&inbox.recv().await.expect("a result")) {
                start();
            }
        }
    })
    .await
}

struct Start<const N: usize>;

impl<const N: usize> Message<Start<N>> for Fetches {
    type Reply = ();

    async fn handle(&mut self, _: Start<N>, ctx: &mut message::Context<Self, ()>) {
        (0..self.case.size).for_each(|_| ctx.pipe(fetch::<N>()));
    }
}

impl<const N: usize> Message<Load<N>> for Fetches {
    type Reply = ();

    async fn handle(&mut self, load: Load<N>, ctx: &mut message::Context<Self, ()>) {
        if self.add(&load) {
            ctx.pipe(fetch::<N>());
        }
    }
}

pub async fn on_kameo<const N: usize>(case: Case) -> Duration {
    let (tally, mut reports) = Tally::new(case.times);
    let actor = Fetches::spawn_with_mailbox(Fetches { tally, case }, kameo::mailbox::unbounded());
    actor.tell(Start::<N>).try_send().expect("it lives");
    timed(reports.wait_for(1)).await
}
