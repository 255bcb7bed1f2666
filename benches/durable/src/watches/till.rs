//! The watched actors.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::stamps;

/// The time at which this process has learned of the commit of its last `TimedDeposit`.
pub static ACKNOWLEDGED: AtomicU64 = AtomicU64::new(0);

#[actor(durable, key = u64)]
pub enum Till {
    #[reply(u64)]
    Deposit,
    #[reply(u64)]
    TimedDeposit,
    /// Replies with the cents and the answering process, so that a takeover changes the reply.
    #[query]
    #[reply((u64, u32))]
    Balance,
}

#[derive(Default, Serialize, Deserialize)]
pub struct TillState {
    cents: u64,
}

#[handlers]
impl TillActor for TillState {
    fn deposit(&mut self) -> u64 {
        self.cents += 1;
        self.cents
    }

    fn timed_deposit(&mut self, ctx: &mut Context<Till>) -> u64 {
        ctx.after_commit(|| ACKNOWLEDGED.store(stamps::now(), Relaxed));
        self.cents += 1;
        self.cents
    }

    fn balance(&self) -> (u64, u32) {
        (self.cents, std::process::id())
    }
}
