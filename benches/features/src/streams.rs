//! One actor reads `size` channels, which tasks keep full. The hand-written task polls them itself.

use std::time::Duration;

use futures_util::stream::{self, Stream, StreamExt};
use kameo::message::{self, Message, StreamMessage};
use tokio::sync::mpsc;
use zctor::prelude::*;

use crate::counters::Kameo;
use crate::work::{Case, Load, Tally, in_system, timed};

fn sources<const N: usize>(
    case: Case,
) -> impl Iterator<Item = impl Stream<Item = Load<N>> + Unpin> {
    (0..case.size).map(move |_| {
        let (sender, mut items) = mpsc::channel(64);
        tokio::spawn(async move {
            for _ in 0..case.times / case.size {
                assert!(sender.send(Load::new()).await.is_ok());
            }
        });
        stream::poll_fn(move |cx| items.poll_recv(cx))
    })
}

#[actor]
enum Reader<const N: usize> {
    Start(usize, usize),
    Item(Load<N>),
}

#[handlers]
impl<const N: usize> ReaderActor<N> for Tally {
    fn start(&mut self, size: usize, times: usize, ctx: &mut Context<Reader<N>>) {
        for source in sources(Case { size, times }) {
            ctx.attach(source, Reader::Item);
        }
    }
    fn item(&mut self, load: Load<N>) {
        self.add(&load);
    }
}

pub async fn on_zctor<const N: usize>(case: Case) -> Duration {
    in_system(async |system| {
        let (tally, mut reports) = Tally::new(case.times);
        let actor = Reader::<N>::spawn(system, tally);
        actor.start(case.size, case.times).expect("it lives");
        timed(reports.wait_for(1)).await
    })
    .await
}

pub async fn on_tokio<const N: usize>(case: Case) -> Duration {
    let mut tally = Tally::silent();
    timed(async {
        let mut all = stream::select_all(sources::<N>(case));
        while let Some(load) = all.next().await {
            tally.add(&load);
        }
        assert_eq!(tally.count, case.times);
    })
    .await
}

impl<const N: usize> Message<StreamMessage<Load<N>, (), ()>> for Kameo {
    type Reply = ();

    async fn handle(
        &mut self,
        item: StreamMessage<Load<N>, (), ()>,
        _: &mut message::Context<Self, ()>,
    ) {
        if let StreamMessage::Next(load) = item {
            self.0.add(&load);
        }
    }
}

pub async fn on_kameo<const N: usize>(case: Case) -> Duration {
    let (tally, mut reports) = Tally::new(case.times);
    // Its default bound, so that it does not read the whole stream ahead either.
    let actor = <Kameo as kameo::actor::Spawn>::spawn(tally);
    timed(async {
        sources::<N>(case).for_each(|source| drop(actor.attach_stream(source, (), ())));
        reports.wait_for(1).await;
    })
    .await
}
