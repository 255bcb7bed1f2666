//! A declared error that no caller awaits makes its message a dead letter.

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{DeadLetter, Outcome};

use crate::nodes::fleet::on_fleet;
use crate::notebook::{Notebook, lines};
use crate::rig::{Rig, in_memory, on_both};
use crate::workflows::workshop::{End, Workshop};
use crate::{MS, SECOND};

#[derive(Debug, Serialize, Deserialize)]
enum Refused {
    Closed { card: u32 },
}

#[derive(Serialize, Deserialize)]
enum Way {
    Tell,
    ToSelf,
    Timer,
    Ticks,
    Cancel,
    Job,
    OutcomeOfJob,
    OutcomeOfAsk,
}

#[actor(durable, key = u32)]
enum Gate {
    Begin(Way),
    Open,
    #[reply((), error = Refused)]
    Pass,
    #[reply((), error = Refused)]
    PassAfterJob(Outcome<u32, String>),
    #[reply((), error = Refused)]
    PassAfterAsk(Outcome<(), Refused>),
    /// The runs of the handlers that can refuse.
    #[query]
    #[reply(u32)]
    Runs,
}

#[derive(Default, Serialize, Deserialize)]
struct GateState {
    is_open: bool,
    runs: u32,
}

impl GateState {
    fn check(&mut self) -> Result<(), Refused> {
        self.runs += 1;
        let refused = Refused::Closed { card: 4111 };
        self.is_open.then_some(()).ok_or(refused)
    }
}

#[handlers]
impl GateActor for GateState {
    fn begin(&mut self, way: Way, ctx: &mut Context<Gate>) {
        match way {
            Way::Tell => ctx.tell(1, Gate::Pass),
            Way::ToSelf => _ = ctx.send(Gate::Pass),
            Way::Timer => _ = ctx.timer("t").after(MS, Gate::Pass),
            Way::Ticks => _ = ctx.timer("t").every(SECOND, || Gate::Pass),
            Way::Cancel => _ = ctx.timer("t").cancel(),
            Way::Job => ctx.job::<Workshop>().work(1, MS, End::Decline).detach(),
            Way::OutcomeOfJob => {
                let job = ctx.job::<Workshop>().work(1, MS, End::Decline);
                job.then(Gate::PassAfterJob);
            }
            Way::OutcomeOfAsk => ctx.ask::<Gate>(2).pass().then(Gate::PassAfterAsk),
        }
    }

    fn open(&mut self) {
        self.is_open = true;
    }

    fn pass(&mut self) -> Result<(), Refused> {
        self.check()
    }

    fn pass_after_job(&mut self, _: Outcome<u32, String>) -> Result<(), Refused> {
        self.check()
    }

    fn pass_after_ask(&mut self, _: Outcome<(), Refused>) -> Result<(), Refused> {
        self.check()
    }

    fn runs(&self) -> u32 {
        self.runs
    }
}

async fn start(rig: &Rig) -> (Store, Durable<Gate>) {
    let store = rig.office().await.store;
    let gates = Gate::durable(&store, |_| GateState::default()).await;
    (store, gates.unwrap())
}

async fn letters(rig: &Rig, store: &Store) -> Vec<DeadLetter> {
    rig.sleep(SECOND).await;
    store.dead_letters(None, 9).await.unwrap()
}

/// Expects that the key 1 has refused one message, and that each retry runs its handler again.
async fn retry_until_it_passes(rig: &Rig, store: &Store, gates: &Durable<Gate>) -> DeadLetter {
    let mut first = None;
    for runs in 1..=2 {
        let [letter] = letters(rig, store).await.try_into().unwrap();
        assert_eq!((&*letter.key, letter.attempts), ("1", 1));
        assert_eq!(
            letter.error,
            "its handler has refused it: Closed; what the handler has done stays, and a retry runs it again"
        );
        assert_eq!(gates.get(1).runs().await.unwrap(), runs);
        if runs == 2 {
            gates.get(1).open().await.unwrap();
        }
        assert!(store.retry_dead_letter(letter.id).await.unwrap());
        first.get_or_insert(letter);
    }
    assert_eq!(letters(rig, store).await, []);
    assert_eq!(gates.get(1).runs().await.unwrap(), 3);
    first.unwrap()
}

#[test]
fn refused_tell_timer_or_outcome_is_a_letter_beside_its_changes() {
    type Case = (u32, fn() -> Way, &'static str);
    let cases: [Case; 5] = [
        (0, || Way::Tell, "Pass"),
        (1, || Way::ToSelf, "Pass"),
        (1, || Way::Timer, "Pass"),
        (1, || Way::OutcomeOfJob, "PassAfterJob"),
        (1, || Way::OutcomeOfAsk, "PassAfterAsk"),
    ];
    for (key, way, message) in cases {
        on_both(async |rig| {
            let (store, gates) = start(&rig).await;
            gates.get(key).begin(way()).await.unwrap();
            let letter = retry_until_it_passes(&rig, &store, &gates).await;
            assert_eq!(letter.message, message);
        });
    }
}

#[test]
fn refused_tell_from_outside_is_a_letter() {
    on_both(async |rig| {
        let (store, gates) = start(&rig).await;
        store.tell(1, Gate::Pass).await.unwrap();
        retry_until_it_passes(&rig, &store, &gates).await;
    });
    on_both(async |rig| {
        let (store, gates) = start(&rig).await;
        gates.get(1).tell(Gate::Pass).unwrap();
        let letter = retry_until_it_passes(&rig, &store, &gates).await;
        assert_eq!(letter.sender.as_deref(), Some("handle.tell"));
    });
}

#[test]
fn awaited_refusal_is_no_letter() {
    on_both(async |rig| {
        let (store, gates) = start(&rig).await;
        gates.get(1).pass().await.unwrap_err();
        assert_eq!(letters(&rig, &store).await, []);
    });
}

#[test]
fn refused_job_is_a_letter_after_one_attempt() {
    on_both(async |rig| {
        let office = rig.office().await;
        let store = &office.store;
        let gates = Gate::durable(store, |_| GateState::default()).await;
        gates.unwrap().get(1).begin(Way::Job).await.unwrap();
        let job = store.job::<Workshop>().work(2, MS, End::Decline);
        job.after(100 * MS).await.unwrap();
        let [detached, outside] = letters(&rig, store).await.try_into().unwrap();
        assert!(detached.error.contains("has refused it: declined;"));
        assert_eq!(outside.sender.as_deref(), Some("store.job"));
        assert!(store.retry_dead_letter(detached.id).await.unwrap());
        assert_eq!(letters(&rig, store).await.len(), 2);
        assert_eq!(office.site.tags(), [1, 2, 1]);
    });
}

#[test]
fn refused_ticks_leave_their_timer_running_and_go_with_its_cancellation() {
    on_both(async |rig| {
        let (store, gates) = start(&rig).await;
        gates.get(1).begin(Way::Ticks).await.unwrap();
        rig.sleep(1_500 * MS).await;
        assert_eq!(letters(&rig, &store).await.len(), 2);
        gates.get(1).begin(Way::Cancel).await.unwrap();
        assert_eq!(letters(&rig, &store).await, []);
    });
}

#[test]
fn failing_commits_leave_one_letter_for_each_committed_refusal() {
    in_memory(async |rig| {
        let (store, gates) = start(&rig).await;
        rig.database.set_fault_rate(0.2);
        for id in 0..8 {
            while store.tell(1, Gate::Pass).id(id).await.is_err() {}
        }
        rig.sleep(10 * SECOND).await;
        rig.database.set_fault_rate(0.0);
        rig.sleep(60 * SECOND).await;
        assert_eq!(letters(&rig, &store).await.len(), 8);
        assert_eq!(gates.get(1).runs().await.unwrap(), 8);
    });
}

#[test]
fn owner_keeps_the_refusal_of_a_tell_from_any_node() {
    on_fleet(async |fleet| {
        let [owner] = fleet.hosts(["a"]).await;
        for notebooks in [&owner.notebooks, &fleet.caller("web").await] {
            notebooks.get("k").decline(1).await.unwrap_err();
            let tell = Notebook::Decline { line: 2 };
            notebooks.get("k").tell(tell).unwrap();
            fleet.sleep(SECOND).await;
        }
        assert_eq!(lines(&owner.notebooks, "k").await, [1, 2, 1, 2]);
        assert_eq!(owner.store.dead_letters(None, 9).await.unwrap().len(), 2);
    });
}
