//! Calls whose owners are lost without an answer, perhaps because of the call.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::fleet::{FAILURE_TIMEOUT, Fleet, on_fleet};
use crate::rig::fails_with;
use crate::{MINUTE, MS, SECOND};

const HOSTS: [&str; 5] = ["a", "b", "c", "d", "e"];

/// The time of a handler, in which the test does something to its node.
const WORK: Duration = Duration::from_millis(400);

#[actor(durable, key = String)]
enum Job {
    #[reply(u32)]
    Run,
    Start,
    /// Takes longer than the takeover of its node.
    #[reply(u32)]
    RunLong,
    #[query]
    #[reply(u32)]
    Check,
}

#[derive(Default, Serialize, Deserialize)]
struct JobState {
    runs: u32,
}

/// The name of this node, and the names of the nodes on which a handler has begun.
#[derive(Clone)]
struct Witness(&'static str, Arc<Mutex<Vec<&'static str>>>);

async fn work(ctx: &mut Context<Job>) {
    let Witness(name, begun) = Witness::clone(&ctx.resource());
    begun.lock().unwrap().push(name);
    ctx.system().sleep(WORK).await;
}

#[handlers]
impl JobActor for JobState {
    async fn run(&mut self, ctx: &mut Context<Job>) -> u32 {
        work(ctx).await;
        self.runs += 1;
        self.runs
    }

    async fn run_long(&mut self, ctx: &mut Context<Job>) -> u32 {
        work(ctx).await;
        ctx.system().sleep(2 * FAILURE_TIMEOUT).await;
        self.runs += 1;
        self.runs
    }

    async fn start(&mut self, ctx: &mut Context<Job>) {
        work(ctx).await;
    }

    async fn check(&self, ctx: &mut Context<Job>) -> u32 {
        work(ctx).await;
        self.runs
    }
}

/// Five hosts, and the node `web`, which only calls.
struct Service {
    fleet: Fleet,
    job: JobHandle,
    begun: Arc<Mutex<Vec<&'static str>>>,
}

impl Service {
    async fn start(fleet: Fleet) -> Service {
        let begun = Arc::<Mutex<_>>::default();
        for name in HOSTS {
            let builder = Job::durable_builder().resource(Witness(name, Arc::clone(&begun)));
            let store = fleet.join(name).await;
            let jobs = builder.build(&store, |_| JobState::default());
            jobs.await.unwrap();
        }
        fleet.until_even("Job", &HOSTS).await;
        let jobs = Job::durable_client(&fleet.join("web").await).await.unwrap();
        fleet.dawdle().await;
        let job = jobs.get("report");
        Service { fleet, job, begun }
    }

    /// Waits until a handler runs, and returns its node.
    async fn owner(&self) -> &'static str {
        let has_begun = || !self.begun.lock().unwrap().is_empty();
        self.fleet.until("a handler", MINUTE, has_begun).await;
        self.begun.lock().unwrap().pop().unwrap()
    }

    async fn kill_owner(&self) -> &'static str {
        let name = self.owner().await;
        self.fleet.sim.node(name).kill();
        name
    }

    async fn assert_no_further_attempt(&self) {
        self.fleet.sleep(2 * FAILURE_TIMEOUT).await;
        assert_eq!(*self.begun.lock().unwrap(), [""; 0]);
    }

    fn run(&self) -> zctor::sending::Sent<u32> {
        self.job.run().timeout(MINUTE).send()
    }
}

#[test]
fn ask_that_loses_two_owners_fails_and_reaches_no_third() {
    let asks: [fn(&JobHandle) -> _; 3] = [
        |job| job.run(),
        |job| job.run().id("request"),
        |job| job.check(),
    ];
    for ask in asks {
        on_fleet(async |fleet| {
            let service = Service::start(fleet).await;
            let call = ask(&service.job).send();
            let (first, second) = (service.kill_owner().await, service.kill_owner().await);
            let names = format!("`{first}` and `{second}`");
            let error = fails_with(call.await, &[&names, "may be what ends them"]);
            assert!(matches!(error, AskError::OutcomeUnknown { .. }), "{error}");
            service.assert_no_further_attempt().await;
            assert_eq!(service.run().await.unwrap(), 1);
        });
    }
}

#[test]
fn repetition_that_loses_two_more_owners_is_refused_for_a_while() {
    on_fleet(async |fleet| {
        let service = Service::start(fleet).await;
        let repeat = || service.job.run().id("request").timeout(MINUTE).send();
        for _ in 0..2 {
            let call = repeat();
            service.kill_owner().await;
            service.kill_owner().await;
            fails_with(call.await, &["lost one after the other"]);
        }
        let error = fails_with(repeat().await, &["refuses it for another 10 s"]);
        assert!(matches!(error, AskError::Unavailable { .. }), "{error}");
        assert_eq!(service.job.run().id("another").await.unwrap(), 1);
        service.fleet.sleep(10 * SECOND).await;
        assert_eq!(repeat().await.unwrap(), 2);
    });
}

#[test]
fn call_that_outlasts_the_shutdown_of_its_own_node_has_an_unknown_outcome() {
    on_fleet(async |fleet| {
        let service = Service::start(fleet).await;
        let call = service.job.run_long().timeout(MINUTE).send();
        service.owner().await;
        service.fleet.shut_down("web").await;
        let error = fails_with(call.await, &["shut down"]);
        assert!(matches!(error, AskError::OutcomeUnknown { .. }), "{error}");
    });
}

#[test]
fn untyped_tell_that_loses_two_owners_reaches_no_third() {
    on_fleet(async |fleet| {
        let service = Service::start(fleet).await;
        service.job.tell(Job::Start).unwrap();
        service.kill_owner().await;
        service.kill_owner().await;
        service.assert_no_further_attempt().await;
        assert_eq!(service.fleet.series("web", "open_calls"), 0);
    });
}

#[test]
fn owners_that_vanish_without_closing_their_links_count_as_lost() {
    on_fleet(async |fleet| {
        let service = Service::start(fleet).await;
        let call = service.run();
        for _ in 0..2 {
            service.fleet.sim.node(service.owner().await).crash();
        }
        fails_with(call.await, &["may be what ends them"]);
        service.assert_no_further_attempt().await;
    });
}

#[test]
fn broken_links_to_live_owners_do_not_count() {
    on_fleet(async |fleet| {
        let service = Service::start(fleet).await;
        let (call, fleet) = (service.run(), &service.fleet);
        service.kill_owner().await;
        let owner = service.owner().await;
        fleet.separate("web", owner);
        fleet.sleep(2 * FAILURE_TIMEOUT).await;
        fleet.sim.heal();
        assert_eq!(call.await.unwrap(), 1);
    });
}

#[test]
fn owners_that_are_taken_over_for_lack_of_the_database_do_not_count() {
    on_fleet(async |fleet| {
        let service = Service::start(fleet).await;
        let call = service.job.run_long().timeout(MINUTE).send();
        service.kill_owner().await;
        for _ in 0..2 {
            let owner = service.owner().await;
            service.fleet.database.set_cut_off(owner, true);
        }
        assert_eq!(call.await.unwrap(), 1);
    });
}

#[test]
fn outage_of_the_database_does_not_count() {
    on_fleet(async |fleet| {
        let service = Service::start(fleet).await;
        let (call, fleet) = (service.run(), &service.fleet);
        service.kill_owner().await;
        service.owner().await;
        fleet.database.set_down(true);
        fleet.sleep(2 * FAILURE_TIMEOUT).await;
        fleet.database.set_down(false);
        assert_eq!(call.await.unwrap(), 1);
    });
}

#[test]
fn owner_that_shuts_down_before_its_answer_arrives_does_not_count() {
    // Without the database, the caller sees nothing of the shutdown until the owner has left.
    for sees_roster in [true, false] {
        on_fleet(async |fleet| {
            let service = Service::start(fleet).await;
            let (call, fleet) = (service.run(), &service.fleet);
            service.kill_owner().await;
            let owner = service.owner().await;
            let answers = fleet.sim.node(owner).route_to(&fleet.sim.node("web"));
            answers.set_delay(1_500 * MS..=1_500 * MS);
            fleet.database.set_cut_off("web", !sees_roster);
            let reconnect = async {
                fleet.sleep(SECOND).await;
                fleet.database.set_cut_off("web", false);
            };
            tokio::join!(fleet.shut_down(owner), reconnect);
            assert_eq!(call.await.unwrap(), 1);
        });
    }
}
