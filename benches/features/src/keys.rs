//! Tasks ask random ones of `size` keys, whose actors start at their first messages.

use std::sync::Arc;
use std::time::Duration;

use dashmap::DashMap;
use zctor::prelude::*;
use zctor_keyed::prelude::*;

use crate::counters::Task;
use crate::work::{Case, Load, Tally, from_tasks, in_system};

#[actor(key = usize)]
enum Account<const N: usize> {
    #[reply(usize)]
    Count(Load<N>),
}

#[handlers]
impl<const N: usize> AccountActor<N> for Tally {
    fn count(&mut self, load: Load<N>) -> usize {
        self.add(&load)
    }
}

pub async fn on_zctor<const N: usize>(case: Case) -> Duration {
    in_system(async |system| {
        let tally = Tally::silent();
        let accounts = Account::<N>::keyed(system, move |_| tally.clone());
        let ask = move |key| {
            let ask = accounts.get(key % case.size).count(Load::new());
            async { ask.await.expect("it answers") }
        };
        from_tasks(case.times, ask).await
    })
    .await
}

pub async fn on_tokio<const N: usize>(case: Case) -> Duration {
    let (accounts, tally) = (Arc::new(DashMap::<usize, Task<N>>::new()), Tally::silent());
    let kept = Arc::clone(&accounts);
    let ask = move |key| {
        let account = accounts
            .entry(key % case.size)
            .or_insert_with(|| Task::spawn(tally.clone()));
        account.count(Load::new())
    };
    let time = from_tasks(case.times, ask).await;
    drop(kept);
    time
}
