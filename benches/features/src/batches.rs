//! A task sends bursts to an actor that handles up to `size` messages together.

use std::time::Duration;

use tokio::sync::mpsc;
use zctor::prelude::*;

use crate::work::{Case, Load, Reports, Tally, in_system, timed};

const BURST: usize = 2_000;

#[actor]
enum Ledger<const N: usize> {
    #[batch(max = 16, within = "20ms")]
    Few(Load<N>),
    #[batch(max = 1_000, within = "20ms")]
    Many(Load<N>),
}

#[handlers]
impl<const N: usize> LedgerActor<N> for Tally {
    fn few(&mut self, batch: Batch<Load<N>>) {
        batch.for_each(|load| _ = self.add(&load));
    }
    fn many(&mut self, batch: Batch<Load<N>>) {
        batch.for_each(|load| _ = self.add(&load));
    }
}

async fn bursts(case: Case, mut reports: Reports, send: impl Fn() -> bool) -> Duration {
    timed(async move {
        for _ in 0..case.times / BURST {
            (0..BURST).for_each(|_| assert!(send()));
            reports.wait_for(1).await;
        }
    })
    .await
}

pub async fn on_zctor<const N: usize>(case: Case) -> Duration {
    in_system(async |system| {
        let (tally, reports) = Tally::new(BURST);
        let ledger = Ledger::<N>::spawn(system, tally);
        let send = || match case.size {
            16 => ledger.few(Load::new()).is_ok(),
            _ => ledger.many(Load::new()).is_ok(),
        };
        bursts(case, reports, send).await
    })
    .await
}

pub async fn on_tokio<const N: usize>(case: Case) -> Duration {
    let (mut tally, reports) = Tally::new(BURST);
    let (sender, mut inbox) = mpsc::unbounded_channel::<Load<N>>();
    tokio::spawn(async move {
        let mut batch = Vec::new();
        while inbox.recv_many(&mut batch, case.size).await > 0 {
            batch.drain(..).for_each(|load| _ = tally.add(&load));
        }
    });
    bursts(case, reports, || sender.send(Load::new()).is_ok()).await
}
