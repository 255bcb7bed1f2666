//! A pool with a restart budget for each worker gives up if and only if one worker exceeds it.

use zctor::prelude::*;
use zctor::sim::{Faults, SimSystem};

use super::{MS, SECOND, below, pause, promise};

const WORKERS: usize = 6;
const BUDGET: u64 = 2;

#[actor]
enum Parser {
    Crash,
    #[reply(())]
    Ping,
}

struct ParserState;

#[handlers]
impl ParserActor for ParserState {
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
    fn ping(&self) {}
}

async fn scenario(system: SimSystem) {
    let mut builder = Parser::pool_builder(|_| ParserState)
        .size(WORKERS)
        .max_restarts_per_worker(BUDGET as u32)
        .within(3600 * SECOND);
    if below(&system, 2) == 0 {
        builder = builder.backoff(MS, 20 * MS);
    }
    let pool = builder.spawn(&system).unwrap();
    let workers: Vec<_> = pool.workers().collect();
    let mut crashes = [0; WORKERS];
    for _ in 0..4 + below(&system, 6) {
        let index = below(&system, WORKERS as u64) as usize;
        crashes[index] += u64::from(workers[index].crash().is_ok());
        match below(&system, 6) {
            0 => system.sleep(MS).await,
            1 => pause().await,
            // The pool may have given up already.
            2 => drop(pool.resize(WORKERS + below(&system, 3) as usize).await),
            _ => {}
        }
    }
    if crashes.iter().all(|count| *count <= BUDGET) {
        for worker in &workers {
            worker.ping().await.unwrap();
        }
        let restarts = pool.which_children().into_iter().map(|it| it.restarts());
        assert_eq!(Vec::from_iter(restarts.take(WORKERS)), crashes);
    } else {
        let reason = pool.stopped().await.to_string();
        let named = (0..WORKERS).find(|index| reason.contains(&format!("`worker[{index}]`")));
        assert!(
            named.is_some_and(|index| crashes[index] > BUDGET),
            "{crashes:?}: {reason}"
        );
    }
}

#[test]
fn pool_gives_up_if_and_only_if_one_worker_exceeds_its_budget() {
    let faults = Faults::new().hold::<Parser>(10, SECOND);
    promise(
        4_000,
        move |explorer| explorer.faults(faults.clone()),
        scenario,
    );
}
