//! Timers that fire after a millisecond, and timers that are replaced before they fire. On tokio and kameo a timer is a
//! task that sleeps.

use std::time::Duration;

use tokio::task::JoinHandle;
use zctor::prelude::*;

use crate::counters::{Kameo, Task};
use crate::work::{Case, Load, Reports, Tally, in_system, timed};

const SOON: Duration = Duration::from_millis(1);
const NEVER: Duration = Duration::from_secs(3600);

#[actor]
enum Clock<const N: usize> {
    Set(usize),
    #[reply(())]
    Reset(usize, usize),
    Ring(Load<N>),
}

#[handlers]
impl<const N: usize> ClockActor<N> for Tally {
    fn set(&mut self, count: usize, ctx: &mut Context<Clock<N>>) {
        for _ in 0..count {
            ctx.send_after(SOON, Clock::Ring(Load::new()));
        }
    }
    async fn reset(&mut self, size: usize, times: usize, ctx: &mut Context<Clock<N>>) {
        let mut timers = vec![None; size];
        for index in 0..times {
            let timer = ctx.send_after(NEVER, Clock::Ring(Load::new()));
            if let Some(old) = timers[index % size].replace(timer) {
                ctx.cancel(old);
            }
            tokio::task::consume_budget().await;
        }
    }
    fn ring(&mut self, load: Load<N>) {
        self.add(&load);
    }
}

async fn fire(case: Case, mut reports: Reports, set: impl Fn()) -> Duration {
    timed(async move {
        for _ in 0..case.times / case.size {
            set();
            reports.wait_for(1).await;
        }
    })
    .await
}

async fn reset<T>(case: Case, set: impl Fn() -> JoinHandle<T>) -> Duration {
    let mut timers = Vec::from_iter((0..case.size).map(|_| None));
    let began = std::time::Instant::now();
    for index in 0..case.times {
        timers[index % case.size]
            .replace(set())
            .inspect(JoinHandle::abort);
        tokio::task::consume_budget().await;
    }
    let time = began.elapsed();
    timers.iter().flatten().for_each(JoinHandle::abort);
    time
}

fn send_after<const N: usize>(task: &Task<N>, delay: Duration) -> JoinHandle<()> {
    let (task, load) = (task.clone(), Load::new());
    tokio::spawn(async move {
        tokio::time::sleep(delay).await;
        task.add(load);
    })
}

pub async fn fire_zctor<const N: usize>(case: Case) -> Duration {
    in_system(async |system| {
        let (tally, reports) = Tally::new(case.size);
        let clock = Clock::<N>::spawn(system, tally);
        fire(case, reports, || clock.set(case.size).expect("it lives")).await
    })
    .await
}

pub async fn fire_tokio<const N: usize>(case: Case) -> Duration {
    let (tally, reports) = Tally::new(case.size);
    let task = Task::<N>::spawn(tally);
    fire(case, reports, || {
        (0..case.size).for_each(|_| drop(send_after(&task, SOON)))
    })
    .await
}

pub async fn fire_kameo<const N: usize>(case: Case) -> Duration {
    let (tally, reports) = Tally::new(case.size);
    let actor = Kameo::unbounded(tally);
    let set = |_| drop(actor.tell(Load::<N>::new()).send_after(SOON));
    fire(case, reports, || (0..case.size).for_each(set)).await
}

pub async fn reset_zctor<const N: usize>(case: Case) -> Duration {
    in_system(async |system| {
        let clock = Clock::<N>::spawn(system, Tally::silent());
        timed(async {
            clock
                .reset(case.size, case.times)
                .await
                .expect("it answers")
        })
        .await
    })
    .await
}

pub async fn reset_tokio<const N: usize>(case: Case) -> Duration {
    let task = Task::<N>::spawn(Tally::silent());
    reset(case, || send_after(&task, NEVER)).await
}

pub async fn reset_kameo<const N: usize>(case: Case) -> Duration {
    let actor = Kameo::unbounded(Tally::silent());
    reset(case, || actor.tell(Load::<N>::new()).send_after(NEVER)).await
}
