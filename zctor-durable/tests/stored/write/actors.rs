//! Since 66d0c4b: states, receipts, tells, timers and dead letters.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::{CENTURY, run_node};
use crate::support::eventually;

#[actor(durable, key = String)]
pub enum Wallet {
    #[reply(u64, error = Overdrawn)]
    Withdraw {
        cents: u64,
    },
    Promote,
    Spoil,
    Plan,
    /// Fails here, so it waits or becomes a dead letter.
    #[internal]
    Note {
        text: String,
    },
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Overdrawn;

#[derive(Serialize, Deserialize)]
enum Tier {
    Plain,
    Gold,
}

#[derive(Serialize, Deserialize)]
struct WalletState {
    cents: u64,
    tier: Tier,
}

#[handlers]
impl WalletActor for WalletState {
    fn withdraw(&mut self, cents: u64) -> Result<u64, Overdrawn> {
        self.cents = self.cents.checked_sub(cents).ok_or(Overdrawn)?;
        Ok(self.cents)
    }

    fn promote(&mut self) {
        self.tier = Tier::Gold;
    }

    fn spoil(&mut self, ctx: &mut Context<Wallet>) {
        ctx.tell("ann", note("dead tell"));
        ctx.timer("dead").after(Duration::ZERO, note("dead timer"));
    }

    fn plan(&mut self, ctx: &mut Context<Wallet>) {
        for line in [1, 2, 3] {
            ctx.tell(7, Diary::Write { line });
        }
        let second = Duration::from_secs(1);
        ctx.timer("once\u{1}").after(second, note("timer"));
        ctx.timer("periodic").every(second / 4, || note("tick"));
        ctx.timer("distant").after(CENTURY, note("too early"));
    }

    fn note(&mut self, text: String) -> zctor::Result<()> {
        Err(format!("no {text}").into())
    }
}

fn note(text: &str) -> Wallet {
    let text = text.to_owned();
    Wallet::Note { text }
}

/// Never runs here.
#[actor(durable, key = u64)]
pub enum Diary {
    #[reply(u32)]
    Write { line: u32 },
}

pub fn start(store: &Store, max_attempts: u32) -> Durable<Wallet> {
    let builder = Wallet::durable_builder().version(2, |_, state| Ok(state));
    let builder = builder.keep_receipts(CENTURY).max_attempts(max_attempts);
    let wallets = builder.build(store, |_| WalletState {
        cents: 100,
        tier: Tier::Plain,
    });
    wallets.wait().unwrap()
}

pub fn write(location: &str) {
    run_node(location, |store| {
        let wallets = start(store, 1);
        let ann = wallets.get("ann");
        ann.withdraw(30).id("paid\u{1}").wait().unwrap();
        ann.withdraw(71).id("refused").wait().unwrap_err();
        ann.withdraw(5).wait().unwrap();
        wallets.get("gold").promote().wait().unwrap();
        wallets.get("é").spoil().wait().unwrap();
        eventually("both messages are dead", || {
            store.dead_letters(None, 9).wait().unwrap().len() == 2
        });
    });
    run_node(location, |store| {
        start(store, u32::MAX).get("ann").plan().wait().unwrap();
    });
}
