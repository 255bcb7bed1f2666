use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::{becomes, retry_dead_letters, state};

#[actor(durable, key = String)]
enum Wallet {
    #[reply(u64, error = Overdrawn)]
    Withdraw {
        cents: u64,
        /// The writer lacks it.
        #[default]
        fee: u64,
    },
    #[internal]
    Note { text: String },
    #[query]
    #[reply((u64, Tier, Vec<String>))]
    Contents,
}

#[derive(Debug, Serialize, Deserialize)]
struct Overdrawn;

/// Lacks the writer's `Gold`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
enum Tier {
    Plain,
    #[default]
    #[serde(other)]
    Unknown,
}

#[derive(Default, Serialize, Deserialize)]
struct WalletState {
    cents: u64,
    tier: Tier,
    #[serde(default)]
    notes: Vec<String>,
}

#[handlers]
impl WalletActor for WalletState {
    fn withdraw(&mut self, cents: u64, fee: u64) -> Result<u64, Overdrawn> {
        self.cents = self.cents.saturating_sub(cents + fee);
        Ok(self.cents)
    }

    fn note(&mut self, text: String, ctx: &mut Context<Wallet>) {
        // A second tick proves that the timer has kept its period.
        if text == "tick" && self.notes.contains(&text) {
            ctx.timer("periodic").cancel();
        }
        self.notes.push(text);
        self.notes.sort();
    }

    fn contents(&self) -> (u64, Tier, Vec<String>) {
        (self.cents, self.tier, self.notes.clone())
    }
}

#[actor(durable, key = u64)]
pub enum Diary {
    #[reply(u32)]
    Write { line: u32 },
}

#[derive(Serialize, Deserialize)]
struct DiaryState(Vec<u32>);

#[handlers]
impl DiaryActor for DiaryState {
    fn write(&mut self, line: u32) -> u32 {
        self.0.push(line);
        line
    }
}

pub fn check(store: &Store, is_sealed: bool) {
    let builder = Wallet::durable_builder().version(2, |_, _| Err("it has version 2".into()));
    let wallets = builder.build(store, |_| WalletState::default());
    let wallets = wallets.wait().unwrap();
    let diaries = Diary::durable(store, |_| DiaryState(Vec::new()));
    diaries.wait().unwrap();
    let contents = |key: &str| wallets.get(key).contents().wait();

    let ann = wallets.get("ann");
    assert_eq!(ann.withdraw(30, 0).id("paid\u{1}").wait().unwrap(), 70);
    let refused = ann.withdraw(71, 0).id("refused").wait();
    assert!(matches!(refused, Err(AskError::Failed(Overdrawn))));
    let reused = ann.withdraw(30, 1).id("paid\u{1}").wait();
    assert!(matches!(reused, Err(AskError::Rejected { .. })));
    let (cents, tier, _) = contents("ann").unwrap();
    assert_eq!((cents, tier), (65, Tier::Plain));

    if is_sealed {
        let error = format!("{:?}", contents("gold").unwrap_err());
        assert!(error.contains("does not know the variant"), "{error}");
    } else {
        assert_eq!(contents("gold").unwrap(), (100, Tier::Unknown, vec![]));
    }

    assert_eq!(
        retry_dead_letters(store, "Wallet"),
        ["Note: no dead tell", "Note: no dead timer"]
    );
    becomes(["dead timer"], || contents("é").unwrap().2);
    becomes(["dead tell", "tick", "tick", "timer"], || {
        contents("ann").unwrap().2
    });
    becomes("[1,2,3]", || state(store, "Diary", "7"));
}
