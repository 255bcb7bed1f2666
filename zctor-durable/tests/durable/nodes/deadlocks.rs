//! Keys that wait for one another on one node, and waits that only look like such a cycle.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use self::Stop::*;
use super::fleet::{Fleet, on_fleet};
use crate::rig::{Rig, on_both};
use crate::{MS, SECOND};

const ARRIVED: &str = "arrived";
const DEADLOCK: &str = "deadlock";

/// A handler takes the stops of a route up to the first ask, which gets the remaining stops.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Stop {
    AskHouse(String),
    AskKiosk,
    AskPorter,
    /// Asks the handle that `KeepHandle` has left.
    AskKept,
    /// Sends an ask to a house, and leaves its future in the town.
    SendTo(String),
    KeepHandle,
    Pause(Duration),
}

fn house(key: &str) -> Stop {
    AskHouse(key.to_owned())
}

#[actor(durable, key = String)]
enum House {
    #[reply(String)]
    Visit { route: Vec<Stop> },
    #[reply(String)]
    Knock,
    #[query]
    #[reply(u32)]
    Visits,
}

#[derive(Default, Serialize, Deserialize)]
struct HouseState {
    visits: u32,
}

#[handlers]
impl HouseActor for HouseState {
    async fn visit(&mut self, route: Vec<Stop>, ctx: &mut Context<House>) -> String {
        self.visits += 1;
        let town = ctx.resource::<SharedTown>();
        if matches!(route.first(), Some(KeepHandle)) {
            *town.get().unwrap().kept.lock().unwrap() = Some(ctx.handle());
        }
        town.get().unwrap().walk(route).await
    }

    fn knock(&mut self) -> String {
        self.visits += 1;
        ARRIVED.to_owned()
    }

    fn visits(&self) -> u32 {
        self.visits
    }
}

#[actor(durable, key = u32, mailbox = 1)]
enum Kiosk {
    #[reply(String)]
    Visit { route: Vec<Stop> },
}

#[derive(Serialize, Deserialize)]
struct KioskState {}

#[handlers]
impl KioskActor for KioskState {
    async fn visit(&mut self, route: Vec<Stop>, ctx: &mut Context<Kiosk>) -> String {
        let town = ctx.resource::<SharedTown>();
        town.get().unwrap().walk(route).await
    }
}

#[actor]
enum Porter {
    #[reply(String)]
    Visit { route: Vec<Stop> },
    /// Knocks, and then has the house ask the porter, without waiting for that.
    #[reply(String)]
    Announce { key: String },
}

struct PorterState(SharedTown);

#[handlers]
impl PorterActor for PorterState {
    async fn visit(&mut self, route: Vec<Stop>) -> String {
        self.0.get().unwrap().walk(route).await
    }

    async fn announce(&mut self, key: String) -> String {
        let town = self.0.get().unwrap();
        let knock = town.houses.get(&key).knock().send();
        let visit = town.houses.get(&key).visit(vec![AskPorter]).send();
        town.sent.lock().unwrap().push(visit);
        outcome(knock.await)
    }
}

type SharedTown = Arc<OnceLock<Arc<Town>>>;

/// The actors of one process.
struct Town {
    system: System,
    houses: Durable<House>,
    kiosks: Durable<Kiosk>,
    porter: PorterHandle,
    kept: Mutex<Option<HouseHandle>>,
    sent: Mutex<Vec<zctor::sending::Sent<String>>>,
}

fn outcome(result: Result<String, AskError>) -> String {
    match result {
        Ok(reply) => reply,
        Err(AskError::Deadlock { .. }) => DEADLOCK.to_owned(),
        Err(error) => error.to_string(),
    }
}

impl Town {
    async fn start(system: System, store: &Store) -> Arc<Town> {
        let shared = SharedTown::default();
        let houses = House::durable_builder().resource(Arc::clone(&shared));
        let houses = houses.build(store, |_| HouseState::default());
        let kiosks = Kiosk::durable_builder().resource(Arc::clone(&shared));
        let town = Town {
            houses: houses.await.unwrap(),
            kiosks: kiosks.build(store, |_| KioskState {}).await.unwrap(),
            porter: Porter::spawn(&system, PorterState(Arc::clone(&shared))),
            kept: Mutex::default(),
            sent: Mutex::default(),
            system,
        };
        Arc::clone(shared.get_or_init(|| Arc::new(town)))
    }

    async fn join(fleet: &Fleet, name: &str) -> Arc<Town> {
        let store = fleet.join(name).await;
        Town::start(fleet.system(name), &store).await
    }

    async fn walk(&self, mut route: Vec<Stop>) -> String {
        while !route.is_empty() {
            let result = match route.remove(0) {
                AskHouse(key) => self.houses.get(key).visit(route).await,
                // This timeout never expires.
                AskKiosk => self.kiosks.get(0).visit(route).timeout(Duration::MAX).await,
                AskPorter => self.porter.visit(route).await,
                AskKept => {
                    let kept = self.kept.lock().unwrap().clone();
                    kept.unwrap().visit(route).await
                }
                SendTo(key) => {
                    let sent = self.houses.get(key).visit(Vec::new()).send();
                    self.sent.lock().unwrap().push(sent);
                    continue;
                }
                KeepHandle => continue,
                Pause(time) => {
                    self.system.sleep(time).await;
                    continue;
                }
            };
            return outcome(result);
        }
        ARRIVED.to_owned()
    }

    async fn sent_outcome(&self) -> String {
        let sent = self.sent.lock().unwrap().pop();
        outcome(sent.unwrap().await)
    }

    /// Returns the key of a house whose handler runs in this process, and keeps its own handle.
    async fn local_house(&self) -> String {
        self.kept.lock().unwrap().take();
        for key in (0..1_000).map(|number| format!("key-{number}")) {
            assert_eq!(self.walk(vec![house(&key), KeepHandle]).await, ARRIVED);
            if self.kept.lock().unwrap().is_some() {
                return key;
            }
        }
        panic!("the node has no shard");
    }
}

/// Runs a test on a store with one process, on SQLite, and on the only node of a shared store.
fn on_each_store(test: impl AsyncFn(&Town)) {
    on_both(async |rig: Rig| {
        // The lowest rate only delays.
        rig.database.set_fault_rate(1e-12);
        test(&*Town::start(rig.node.system(), &rig.open().await).await).await;
    });
    on_fleet(async |fleet| {
        let town = Town::join(&fleet, "a").await;
        // Each round has another schedule.
        for _ in 0..10 {
            test(&town).await;
        }
    });
}

#[test]
fn cycle_of_any_length_on_one_node_is_a_deadlock() {
    on_each_store(async |town| {
        let [a, b, c] = ["a", "b", "c"].map(house);
        for route in [
            vec![a.clone(), a.clone()],
            vec![AskKiosk, AskKiosk],
            vec![a.clone(), b.clone(), a.clone()],
            vec![a.clone(), b.clone(), c.clone(), b.clone()],
            vec![a.clone(), AskKiosk, a.clone()],
            vec![a.clone(), AskPorter, a.clone()],
            vec![AskPorter, a.clone(), AskKiosk, b.clone(), AskPorter],
            vec![a.clone(), KeepHandle, AskKept],
            vec![a.clone(), KeepHandle, b.clone(), AskKept],
            vec![AskPorter, AskKept, AskPorter],
        ] {
            assert_eq!(town.walk(route.clone()).await, DEADLOCK, "{route:?}");
        }
        assert_eq!(town.walk(vec![a, b, AskPorter, c]).await, ARRIVED);
    });
}

#[test]
fn keys_that_ask_each_other_at_the_same_time_get_one_deadlock() {
    on_each_store(async |town| {
        let visit = |from, to| town.walk(vec![house(from), Pause(SECOND), house(to)]);
        let mut outcomes = <[_; 2]>::from(tokio::join!(visit("a", "b"), visit("b", "a")));
        outcomes.sort();
        assert_eq!(outcomes, [ARRIVED, DEADLOCK]);
    });
}

#[test]
fn ask_that_ends_with_a_deadlock_is_never_handled() {
    on_each_store(async |town| {
        let before = town.houses.get("a").visits().await.unwrap();
        assert_eq!(town.walk(vec![house("a"), house("a")]).await, DEADLOCK);
        town.system.sleep(SECOND).await;
        assert_eq!(town.houses.get("a").visits().await.unwrap(), before + 1);
    });
}

#[test]
fn key_that_asks_its_own_full_mailbox_gets_a_deadlock() {
    on_each_store(async |town| {
        let filler = town.walk(vec![Pause(500 * MS), AskKiosk]);
        let asker = town.walk(vec![AskKiosk, Pause(SECOND), AskKiosk]);
        let (filler, asker) = tokio::join!(filler, asker);
        assert_eq!([filler, asker], [ARRIVED, DEADLOCK]);
    });
}

#[test]
fn ask_that_is_sent_and_not_awaited_is_no_deadlock() {
    on_each_store(async |town| {
        let to_itself = vec![house("a"), SendTo("a".to_owned()), house("b")];
        let to_its_caller = vec![house("a"), house("b"), SendTo("a".to_owned()), Pause(MS)];
        for route in [to_itself, to_its_caller] {
            assert_eq!(town.walk(route).await, ARRIVED);
            assert_eq!(town.sent_outcome().await, ARRIVED);
        }
    });
}

#[test]
fn reply_that_waits_for_its_commit_is_no_deadlock() {
    on_each_store(async |town| {
        assert_eq!(outcome(town.porter.announce("a".to_owned()).await), ARRIVED);
        assert_eq!(town.sent_outcome().await, ARRIVED);
    });
}

#[test]
fn key_that_asks_itself_while_its_shard_waits_to_leave_gets_a_deadlock() {
    on_fleet(async |fleet| {
        let a = Town::join(&fleet, "a").await;
        let _b = Town::join(&fleet, "b").await;
        fleet.until_even("House", &["a", "b"]).await;
        let key = a.local_house().await;
        let visit = a.walk(vec![house(&key), Pause(2 * SECOND), house(&key)]);
        let shutdown = async {
            fleet.sleep(500 * MS).await;
            fleet.shut_down("a").await;
        };
        assert_eq!(tokio::join!(visit, shutdown).0, DEADLOCK);
    });
}

#[test]
fn cycle_that_is_closed_by_the_arrival_of_a_key_is_a_deadlock() {
    on_fleet(async |fleet| {
        let a = Town::join(&fleet, "a").await;
        let b = Town::join(&fleet, "b").await;
        fleet.until_even("House", &["a", "b"]).await;
        let key = b.local_house().await;
        fleet.sim.node("b").kill();
        let route = vec![AskPorter, house(&key), AskPorter];
        assert_eq!(a.walk(route).await, DEADLOCK);
    });
}

#[test]
fn ask_whose_reply_is_on_its_way_from_another_node_is_no_deadlock() {
    for is_own_handle in [false, true] {
        on_fleet(async |fleet| {
            let a = Town::join(&fleet, "a").await;
            let mut handles = BTreeMap::new();
            for key in (0..20).map(|number| format!("key-{number}")) {
                a.walk(vec![house(&key), KeepHandle]).await;
                handles.insert(key, a.kept.lock().unwrap().take().unwrap());
            }
            let b = Town::join(&fleet, "b").await;
            fleet.until_even("House", &["a", "b"]).await;
            let key = b.local_house().await;
            *a.kept.lock().unwrap() = Some(match is_own_handle {
                true => handles[&key].clone(),
                false => a.houses.get(&key),
            });
            // This waits for the link.
            assert_eq!(a.walk(vec![house(&key)]).await, ARRIVED);
            // A call to a node that has left would be repeated, so this handler keeps `b` in the roster.
            let _busy = b.porter.visit(vec![Pause(4 * SECOND)]).send();
            // The key returns to `a` through the database, long before the reply of `b` arrives.
            let from_b = fleet.sim.node("b").route_to(&fleet.sim.node("a"));
            from_b.set_delay(3 * SECOND..=3 * SECOND);
            let returned = async {
                fleet.sleep(100 * MS).await;
                let visit = a.walk(vec![Pause(1_500 * MS), house(&key), AskPorter]);
                tokio::join!(visit, fleet.shut_down("b")).0
            };
            let (slow, returned) = tokio::join!(a.walk(vec![AskPorter, AskKept]), returned);
            assert_eq!([slow, returned], [ARRIVED, ARRIVED]);
        });
    }
}
