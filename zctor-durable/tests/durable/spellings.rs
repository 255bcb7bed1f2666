//! Keys whose `Eq` and stored text disagree.

use std::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::SECOND;
use crate::nodes::fleet::on_fleet_once;
use crate::rig::{fails_with, on_both};

/// `Eq` ignores the case, which is stored, and compares the `draft`, which is not.
#[derive(Clone, Debug, Eq, Serialize, Deserialize)]
#[serde(transparent)]
struct Name {
    text: String,
    #[serde(skip)]
    draft: bool,
}

impl PartialEq for Name {
    fn eq(&self, other: &Name) -> bool {
        self.text.eq_ignore_ascii_case(&other.text) && self.draft == other.draft
    }
}

impl Hash for Name {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.text.to_ascii_lowercase().hash(hasher);
    }
}

fn name(text: &str) -> Name {
    let (text, draft) = (text.to_owned(), false);
    Name { text, draft }
}

#[actor(durable, key = Name)]
enum Tally {
    Add {
        amount: usize,
    },
    /// Adds the amount to another key by a tell, and from there again by a timer.
    Pass {
        to: Name,
        amount: usize,
    },
    #[internal]
    AddTwice {
        amount: usize,
    },
    #[query]
    #[reply(bool)]
    IsActive {
        other: Name,
    },
    /// Returns the keys of the factory and of the context, and the sum.
    #[query]
    #[reply((String, String, usize))]
    Show,
}

#[derive(Serialize, Deserialize)]
struct TallyState {
    owner: String,
    sum: usize,
}

#[handlers]
impl TallyActor for TallyState {
    fn add(&mut self, amount: usize) {
        self.sum += amount;
    }

    fn pass(&mut self, to: Name, amount: usize, ctx: &mut Context<Tally>) {
        ctx.tell(to, Tally::AddTwice { amount });
    }

    fn add_twice(&mut self, amount: usize, ctx: &mut Context<Tally>) {
        self.sum += amount;
        ctx.timer("again").after(SECOND, Tally::Add { amount });
    }

    fn is_active(&self, other: Name, ctx: &mut Context<Tally>) -> bool {
        ctx.keyed().is_active(other)
    }

    fn show(&self, ctx: &mut Context<Tally>) -> (String, String, usize) {
        (self.owner.clone(), ctx.key().text.clone(), self.sum)
    }
}

async fn start(store: &Store) -> Durable<Tally> {
    let factory = |key: Name| TallyState {
        owner: key.text,
        sum: 0,
    };
    Tally::durable(store, factory).await.unwrap()
}

/// Returns the 32 spellings of one name, each with its number.
fn spellings() -> impl Iterator<Item = (usize, Name)> {
    (0..32).map(|number| {
        let case = |(bit, letter): (usize, char)| {
            if number >> bit & 1 == 1 {
                letter.to_ascii_uppercase()
            } else {
                letter
            }
        };
        (
            number,
            name(&String::from_iter("alice".char_indices().map(case))),
        )
    })
}

/// Adds three times its number to each spelling: by a call, a tell and a timer.
async fn fill(tallies: &Durable<Tally>) {
    for (number, key) in spellings() {
        tallies.get(&key).add(number).id("same").await.unwrap();
        tallies.get(name("bob")).pass(key, number).await.unwrap();
    }
}

async fn check(tallies: &Durable<Tally>) {
    for (number, key) in spellings() {
        let shown = tallies.get(&key).show().await.unwrap();
        assert_eq!(shown, (key.text.clone(), key.text, 3 * number));
    }
    assert_eq!(tallies.keys(None, 100).await.unwrap().len(), 33);
}

#[test]
fn equal_keys_with_different_texts_have_separate_actors_and_rows() {
    on_both(async |rig| {
        let tallies = start(&rig.open().await).await;
        fill(&tallies).await;
        rig.sleep(5 * SECOND).await;
        check(&tallies).await;
        rig.stop().await;
        check(&start(&rig.open().await).await).await;
    });
}

#[test]
fn equal_keys_with_different_texts_stay_apart_on_many_nodes() {
    on_fleet_once(async |fleet| {
        let a = start(&fleet.join("a").await).await;
        let b = start(&fleet.join("b").await).await;
        fleet.until_even("Tally", &["a", "b"]).await;
        fill(&a).await;
        fleet.sleep(5 * SECOND).await;
        check(&b).await;
        fleet.shut_down("b").await;
        check(&a).await;
    });
}

async fn stop_and_kill_other_spellings(tallies: &Durable<Tally>, pause: impl AsyncFn()) {
    let is_active = async |text| {
        tallies
            .get(name("bob"))
            .is_active(name(text))
            .await
            .unwrap()
    };
    for text in ["ann", "Ann", "ANN"] {
        tallies.get(name(text)).add(1).await.unwrap();
    }
    tallies.get(name("Ann")).stop();
    tallies.get(name("ANN")).kill();
    pause().await;
    assert!(is_active("ann").await);
    assert!(!is_active("Ann").await && !is_active("ANN").await);
}

#[test]
fn stop_and_kill_reach_only_their_spelling() {
    on_both(async |rig| {
        let tallies = start(&rig.open().await).await;
        stop_and_kill_other_spellings(&tallies, async || rig.sleep(SECOND).await).await;
    });
    on_fleet_once(async |fleet| {
        let tallies = start(&fleet.join("a").await).await;
        stop_and_kill_other_spellings(&tallies, async || fleet.sleep(SECOND).await).await;
    });
}

#[test]
fn unequal_key_with_the_text_of_an_active_one_is_refused() {
    on_both(async |rig| {
        let tallies = start(&rig.open().await).await;
        let draft = tallies.get(Name {
            draft: true,
            ..name("ann")
        });
        for _ in 0..2 {
            fails_with(draft.add(10).await, &["would be loaded as another key"]);
            tallies.get(name("ann")).add(1).await.unwrap();
        }
        assert_eq!(tallies.get(name("ann")).show().await.unwrap().2, 2);
    });
}
