//! Since 3790557: marks of defaults in states, messages and receipts, names of jobs, and the state of a rate limit.

use std::sync::mpsc;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::Outcome;
use zctor_durable::prelude::*;

use super::{CENTURY, run_node};
use crate::support::HANG;

#[actor(durable, key = String)]
pub enum Profile {
    #[reply(u32)]
    Visit {
        page: u32,
        #[default]
        points: u32,
    },
    Plan,
    #[internal]
    Exported(Outcome<()>),
}

#[derive(Default, Serialize, Deserialize)]
struct ProfileState {
    visits: u32,
    #[serde(default)]
    points: u32,
}

#[handlers]
impl ProfileActor for ProfileState {
    fn visit(&mut self, _page: u32, points: u32) -> u32 {
        self.points += points;
        self.visits += 1;
        self.visits
    }

    fn plan(&mut self, ctx: &mut Context<Profile>) {
        let post = Inbox::Post {
            card: Card { size: 6, stamps: 0 },
            is_urgent: false,
        };
        ctx.tell((), post);
        let export = ctx.job::<Exporter>().export().named("export");
        export.then(Profile::Exported);
        // The rate lets only one of these start.
        ctx.job::<Sms>().deliver().detach();
        ctx.job::<Sms>().deliver().detach();
    }

    fn exported(&mut self, _outcome: Outcome<()>) {}
}

/// Never runs here.
#[actor(durable, key = ())]
enum Inbox {
    Post {
        card: Card,
        #[default]
        is_urgent: bool,
    },
}

#[derive(Serialize, Deserialize)]
struct Card {
    size: u32,
    #[serde(default)]
    stamps: u32,
}

/// Never runs.
#[actor(durable, worker)]
enum Exporter {
    Export,
}

#[actor(durable, worker)]
enum Sms {
    Deliver,
}

struct SmsState(mpsc::Sender<()>);

#[handlers]
impl SmsActor for SmsState {
    fn deliver(&self) {
        self.0.send(()).unwrap();
    }
}

pub fn start(store: &Store) -> Durable<Profile> {
    let builder = Profile::durable_builder().keep_receipts(CENTURY);
    let profiles = builder.build(store, |_| ProfileState::default());
    profiles.wait().unwrap()
}

pub fn write(location: &str) {
    run_node(location, |store| {
        let profiles = start(store);
        let plain = profiles.get("plain");
        plain.visit(1, 0).id("visit").wait().unwrap();
        plain.visit(2, 0).wait().unwrap();
        plain.plan().wait().unwrap();
        profiles.get("rich").visit(1, 5).wait().unwrap();
        let (sender, sent) = mpsc::channel();
        let sms = Sms::worker_builder().rate_limit(1, CENTURY);
        sms.build(store, SmsState(sender)).wait().unwrap();
        sent.recv_timeout(HANG).unwrap();
    });
}
