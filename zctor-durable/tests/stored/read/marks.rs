use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{Outcome, OutcomeError};

use super::{becomes, state};
use crate::write::CENTURY;

/// It lacks the writer's `points`, and so does its state.
#[actor(durable, key = String)]
enum Profile {
    #[reply(u32)]
    Visit {
        page: u32,
    },
    Cancel,
    #[internal]
    Exported(Outcome<()>),
}

#[derive(Default, Serialize, Deserialize)]
struct ProfileState {
    visits: u32,
    #[serde(default)]
    is_cancelled: bool,
}

#[handlers]
impl ProfileActor for ProfileState {
    fn visit(&mut self, _page: u32) -> u32 {
        self.visits += 1;
        self.visits
    }

    fn cancel(&mut self, ctx: &mut Context<Profile>) {
        ctx.cancel_job::<Exporter>("export");
    }

    fn exported(&mut self, outcome: Outcome<()>) {
        self.is_cancelled = matches!(outcome.into_result(), Err(OutcomeError::GaveUp(_)));
    }
}

/// It lacks the writer's `is_urgent`, and its card lacks `stamps`.
#[actor(durable, key = ())]
enum Inbox {
    Post { card: Card },
}

#[derive(Serialize, Deserialize)]
struct Card {
    size: u32,
}

#[derive(Serialize, Deserialize)]
struct InboxState(Vec<Card>);

#[handlers]
impl InboxActor for InboxState {
    fn post(&mut self, card: Card) {
        self.0.push(card);
    }
}

#[actor(durable, worker)]
enum Exporter {
    Export,
}

#[actor(durable, worker)]
enum Sms {
    Deliver,
}

struct SmsState;

#[handlers]
impl SmsActor for SmsState {
    fn deliver(&self) {}
}

pub fn start_limited_worker(store: &Store) {
    let sms = Sms::worker_builder().rate_limit(1, CENTURY);
    sms.build(store, SmsState).wait().unwrap();
}

pub fn check(store: &Store) {
    let profiles = Profile::durable(store, |_| ProfileState::default());
    let profiles = profiles.wait().unwrap();
    let inbox = Inbox::durable(store, |_| InboxState(Vec::new()));
    inbox.wait().unwrap();

    let refused = profiles.get("rich").visit(1).wait();
    let error = format!("{:?}", refused.unwrap_err());
    assert!(error.contains("points"), "{error}");

    let plain = profiles.get("plain");
    assert_eq!(plain.visit(1).id("visit").wait().unwrap(), 1);
    plain.cancel().wait().unwrap();
    becomes(r#"{"visits":2,"is_cancelled":true}"#, || {
        state(store, "Profile", "plain")
    });
    becomes(r#"[{"size":6}]"#, || state(store, "Inbox", "null"));
}
