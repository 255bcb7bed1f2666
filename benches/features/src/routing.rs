//! Topics and recipients. A task sends a burst to each of `size` actors, and waits until all have handled it.

use std::time::Duration;

use kameo_actors::DeliveryStrategy;
use kameo_actors::pubsub::PubSub;
use tokio::sync::broadcast;
use zctor::prelude::*;

use crate::counters::{Counter, CounterHandle, Kameo, Task};
use crate::work::{Case, Load, Reports, Tally, in_system, timed};

const BURST: usize = 20;

/// Times the bursts. `send` sends one message to each actor.
async fn bursts(case: Case, mut reports: Reports, mut send: impl FnMut()) -> Duration {
    timed(async move {
        for _ in 0..case.times / case.size / BURST {
            (0..BURST).for_each(|_| send());
            reports.wait_for(case.size).await;
        }
    })
    .await
}

fn spawn_each<T>(case: Case, spawn: impl FnMut(Tally) -> T) -> (Vec<T>, Reports) {
    let (tally, reports) = Tally::new(BURST);
    (
        std::iter::repeat_n(tally, case.size).map(spawn).collect(),
        reports,
    )
}

pub async fn topic_zctor<const N: usize>(case: Case) -> Duration {
    in_system(async |system| {
        let topic = system.topic::<Load<N>>("loads").expect("a new topic");
        let (actors, reports) = spawn_each(case, |tally| Counter::spawn(system, tally));
        let subscribe = |actor: &CounterHandle<N>| topic.subscribe(actor.recipient(Counter::Add));
        let _subscriptions = Vec::from_iter(actors.iter().map(subscribe));
        bursts(case, reports, || {
            assert_eq!(topic.publish(Load::new()).delivered(), case.size)
        })
        .await
    })
    .await
}

pub async fn topic_tokio<const N: usize>(case: Case) -> Duration {
    let topic = broadcast::Sender::<Load<N>>::new(BURST);
    let (_, reports) = spawn_each(case, |mut tally| {
        let mut loads = topic.subscribe();
        tokio::spawn(async move {
            while let Ok(load) = loads.recv().await {
                tally.add(&load);
            }
        });
    });
    bursts(case, reports, || {
        assert_eq!(topic.send(Load::new()).ok(), Some(case.size))
    })
    .await
}

pub async fn topic_kameo<const N: usize>(case: Case) -> Duration {
    let mut topic = PubSub::new(DeliveryStrategy::BestEffort);
    let (_, mut reports) = spawn_each(case, |tally| topic.subscribe(Kameo::unbounded(tally)));
    timed(async {
        for _ in 0..case.times / case.size / BURST {
            for _ in 0..BURST {
                topic.publish(Load::<N>::new()).await;
            }
            reports.wait_for(case.size).await;
        }
    })
    .await
}

pub async fn recipient_zctor<const N: usize>(case: Case) -> Duration {
    in_system(async |system| {
        let (all, reports) = spawn_each(case, |tally| {
            Counter::<N>::spawn(system, tally).recipient(Counter::Add)
        });
        bursts(case, reports, || {
            all.iter()
                .for_each(|it| assert!(it.tell(Load::new()).is_ok()))
        })
        .await
    })
    .await
}

pub async fn recipient_tokio<const N: usize>(case: Case) -> Duration {
    let (all, reports) = spawn_each(case, |tally| -> Box<dyn Fn(Load<N>) + Send + Sync> {
        let task = Task::spawn(tally);
        Box::new(move |load| task.add(load))
    });
    bursts(case, reports, || all.iter().for_each(|it| it(Load::new()))).await
}

pub async fn recipient_kameo<const N: usize>(case: Case) -> Duration {
    let (all, reports) = spawn_each(case, |tally| Kameo::unbounded(tally).recipient::<Load<N>>());
    bursts(case, reports, || {
        all.iter()
            .for_each(|it| assert!(it.tell(Load::new()).try_send().is_ok()))
    })
    .await
}
