//! Tasks ask a pool of `size` workers. kameo's pool always chooses the least loaded one.

use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use kameo::actor::Spawn as _;
use kameo_actors::pool::{self, Dispatch};
use zctor::ActorPool;
use zctor::prelude::*;

use crate::counters::{Counter, CounterHandle, Kameo, Task};
use crate::work::{Case, Load, Tally, from_tasks, in_system};

async fn on_zctor<const N: usize>(
    case: Case,
    choose: fn(&ActorPool<Counter<N>>, usize) -> CounterHandle<N>,
) -> Duration {
    in_system(async |system| {
        let pool = Counter::pool(system, case.size, |_| Tally::silent());
        let ask = move |key| {
            let ask = choose(&pool, key).count(Load::new());
            async { ask.await.expect("it answers") }
        };
        from_tasks(case.times, ask).await
    })
    .await
}

async fn on_tokio<const N: usize>(
    case: Case,
    choose: impl Fn(usize) -> usize + Send + Sync + 'static,
) -> Duration {
    let workers = Vec::from_iter((0..case.size).map(|_| Task::<N>::spawn(Tally::silent())));
    let pool = Arc::new((workers, choose));
    from_tasks(case.times, move |key| {
        pool.0[pool.1(key) % case.size].count(Load::new())
    })
    .await
}

pub async fn next_zctor<const N: usize>(case: Case) -> Duration {
    on_zctor::<N>(case, |pool, _| pool.next()).await
}

pub async fn next_tokio<const N: usize>(case: Case) -> Duration {
    let turn = AtomicUsize::new(0);
    on_tokio::<N>(case, move |_| turn.fetch_add(1, Relaxed)).await
}

pub async fn random_zctor<const N: usize>(case: Case) -> Duration {
    on_zctor::<N>(case, |pool, _| pool.random()).await
}

pub async fn random_tokio<const N: usize>(case: Case) -> Duration {
    on_tokio::<N>(case, |_| fastrand::usize(..)).await
}

pub async fn by_key_zctor<const N: usize>(case: Case) -> Duration {
    on_zctor::<N>(case, |pool, key| pool.by_key(&key)).await
}

pub async fn by_key_tokio<const N: usize>(case: Case) -> Duration {
    let hasher = RandomState::new();
    on_tokio::<N>(case, move |key| hasher.hash_one(key) as usize).await
}

pub async fn least_zctor<const N: usize>(case: Case) -> Duration {
    on_zctor::<N>(case, |pool, _| pool.least_loaded()).await
}

pub async fn least_tokio<const N: usize>(case: Case) -> Duration {
    let worker = |_| (Task::<N>::spawn(Tally::silent()), AtomicUsize::new(0));
    let pool: &'static [_] = Vec::from_iter((0..case.size).map(worker)).leak();
    from_tasks(case.times, move |_| async move {
        let least = pool.iter().min_by_key(|(_, load)| load.load(Relaxed));
        let (worker, load) = least.expect("a worker");
        load.fetch_add(1, Relaxed);
        let count = worker.count(Load::new()).await;
        load.fetch_sub(1, Relaxed);
        count
    })
    .await
}

pub async fn least_kameo<const N: usize>(case: Case) -> Duration {
    let pool = pool::ActorPool::new(case.size, || Kameo::unbounded(Tally::silent()));
    let pool = &*Box::leak(Box::new(pool::ActorPool::spawn(pool)));
    from_tasks(case.times, move |_| async move {
        pool.ask(Dispatch(Load::<N>::new()))
            .await
            .expect("it answers")
    })
    .await
}
