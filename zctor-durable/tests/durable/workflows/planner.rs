//! An actor that asks notebooks and starts jobs, and keeps their outcomes.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{Outcome, OutcomeError, WorkerBuilder};

use super::workshop::{End, Site, Workshop, WorkshopState};
use crate::notebook::{Notebook, Step, World};
use crate::rig::Rig;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Plan {
    /// A tag, a notebook's key, and what it does.
    Ask(u32, String, Vec<Step>, Option<Duration>),
    Decline(u32, String),
    Lines(u32, String),
    Tell(String, Vec<Step>),
    Job(u32, Duration, End, Option<Duration>),
    Detach(u32, Duration, End, Option<Duration>),
    Repeat(String, usize),
    Remind,
    /// Asks with a continuation that fails while the world is broken.
    Fragile,
    /// Asks with a continuation that has no outcome.
    Ignore,
    Peek,
    /// Starts a job that is too large.
    Oversize,
    Keep,
    /// Sets a timer that notes `ctx.time()`.
    At(SystemTime),
    Delete,
    Fail,
    Named(String, u32, Duration, End),
    NamedDetached(String, u32, Duration),
    /// Starts a job whose continuation has so many bytes.
    NamedLarge(String, usize),
    Cancel(String),
    /// Starts a job with the name `step`, whose continuation carries these plans out.
    Step(Duration, Vec<Plan>),
    /// Calls [`World::kill`].
    Kill,
}

pub fn ask(tag: u32, key: &str, steps: &[Step]) -> Plan {
    Plan::Ask(tag, key.to_owned(), steps.to_vec(), None)
}

pub fn job(tag: u32, time: Duration, end: End) -> Plan {
    Plan::Job(tag, time, end, None)
}

/// The lines of a planner's ledger are a tag, times 8, plus one of these.
pub const ASKED: u32 = 0;
pub const REPLIED: u32 = 1;
pub const FAILED: u32 = 2;
pub const GAVE_UP: u32 = 3;
pub const DELETED: u32 = 4;

#[actor(durable, key = String)]
pub enum Planner {
    Do {
        plans: Vec<Plan>,
    },
    #[internal]
    Ran {
        tag: u32,
        outcome: Outcome<Vec<u32>>,
    },
    #[internal]
    Declined(u32, Outcome<(), usize>),
    #[internal]
    Worked(u32, Outcome<u32, String>),
    /// Has its outcome deep inside, behind a string of the user's.
    #[internal]
    Repeated(Vec<(String, Option<Outcome<String>>)>),
    #[internal]
    Reminded(Outcome<()>),
    #[internal]
    Fragile(Outcome<()>),
    #[internal]
    Rang,
    #[internal]
    Stepped(Vec<Plan>, Outcome<u32, String>),
    #[query]
    #[reply(Vec<String>)]
    Outcomes,
}

#[derive(Default, Serialize, Deserialize)]
pub struct PlannerState {
    outcomes: Vec<String>,
    kept: Option<Outcome<()>>,
}

/// With this resource, a planner tells all it does to the notebook `ledger {key}`, which it never deletes.
pub struct HasLedger(pub bool);

fn book(tag: u32, what: u32, ctx: &mut Context<Planner>) {
    if ctx.resource::<HasLedger>().0 {
        let (key, line) = (format!("ledger {}", ctx.key()), tag * 8 + what);
        ctx.tell(key, Notebook::Append { line });
    }
}

impl PlannerState {
    fn carry_out(&mut self, plan: Plan, ctx: &mut Context<Planner>) -> zctor::Result<()> {
        let forever = |within: Option<Duration>| within.unwrap_or(Duration::MAX);
        if let Plan::Ask(tag, ..)
        | Plan::Decline(tag, _)
        | Plan::Job(tag, ..)
        | Plan::Named(_, tag, ..) = plan
        {
            book(tag, ASKED, ctx);
        }
        match plan {
            Plan::Ask(tag, key, steps, within) => {
                let ask = ctx.ask::<Notebook>(key).run(steps).within(forever(within));
                ask.then(|outcome| Planner::Ran { tag, outcome });
            }
            Plan::Decline(tag, key) => {
                let ask = ctx.ask::<Notebook>(key).decline(tag);
                ask.then(|outcome| Planner::Declined(tag, outcome));
            }
            Plan::Lines(tag, key) => {
                let ask = ctx.ask::<Notebook>(key).lines();
                ask.then(|outcome| Planner::Ran { tag, outcome });
            }
            Plan::Tell(key, steps) => ctx.tell(key, Notebook::Run { steps }),
            Plan::Job(tag, time, end, within) => {
                let job = ctx.job::<Workshop>().work(tag, time, end);
                job.within(forever(within))
                    .then(|outcome| Planner::Worked(tag, outcome));
            }
            Plan::Detach(tag, time, end, within) => {
                let job = ctx.job::<Workshop>().work(tag, time, end);
                match within {
                    Some(within) => job.within(within).detach(),
                    None => job.detach(),
                }
            }
            Plan::Named(name, tag, time, end) => {
                let job = ctx.job::<Workshop>().work(tag, time, end).named(name);
                job.then(|outcome| Planner::Worked(tag, outcome));
            }
            Plan::NamedDetached(name, tag, time) => {
                let job = ctx.job::<Workshop>().work(tag, time, End::FailIfBroken);
                job.named(name).detach();
            }
            Plan::NamedLarge(name, bytes) => {
                let job = ctx.job::<Workshop>().repeat(String::new(), 0).named(name);
                job.then(|outcome| Planner::Repeated(vec![("x".repeat(bytes), Some(outcome))]));
            }
            Plan::Step(time, plans) => {
                let job = ctx.job::<Workshop>().work(0, time, End::Reply);
                job.named("step")
                    .then(|outcome| Planner::Stepped(plans, outcome));
            }
            Plan::Kill => ctx.resource::<Arc<World>>().kill.get().unwrap()(&ctx.system()),
            Plan::Cancel(name) => ctx.cancel_job::<Workshop>(name),
            Plan::Repeat(text, times) => {
                let job = ctx.job::<Workshop>().repeat(text.clone(), times);
                job.then(|outcome| Planner::Repeated(vec![(text, Some(outcome))]));
            }
            Plan::Oversize => ctx
                .job::<Workshop>()
                .repeat("x".repeat(17 << 20), 1)
                .detach(),
            Plan::Remind => ctx.job::<Workshop>().remind().then(Planner::Reminded),
            Plan::Fragile => ctx.ask::<Notebook>("n").append(1).then(Planner::Fragile),
            Plan::Ignore => ctx.ask::<Notebook>("n").append(1).then(|_| Planner::Rang),
            Plan::Peek => ctx.ask::<Notebook>("n").append(1).then(|outcome| {
                drop(outcome.into_result());
                Planner::Rang
            }),
            Plan::Keep => ctx.ask::<Notebook>("n").append(1).then(|outcome| {
                self.kept = Some(outcome);
                Planner::Rang
            }),
            Plan::At(time) => _ = ctx.timer("bell").at(time, Planner::Rang),
            Plan::Delete => {
                book(0, DELETED, ctx);
                ctx.delete();
            }
            Plan::Fail => return Err("as planned".into()),
        }
        Ok(())
    }

    fn note<T: Debug, E: Debug>(
        &mut self,
        tag: u32,
        outcome: Outcome<T, E>,
        ctx: &mut Context<Planner>,
    ) {
        let (what, text) = match outcome.into_result() {
            Ok(reply) => (REPLIED, format!("{reply:?}")),
            Err(OutcomeError::Failed(error)) => (FAILED, format!("failed with {error:?}")),
            Err(OutcomeError::GaveUp(error)) => (GAVE_UP, error),
        };
        self.outcomes.push(format!("{tag}: {text}"));
        book(tag, what, ctx);
    }
}

#[handlers]
impl PlannerActor for PlannerState {
    fn r#do(&mut self, plans: Vec<Plan>, ctx: &mut Context<Planner>) -> zctor::Result<()> {
        plans
            .into_iter()
            .try_for_each(|plan| self.carry_out(plan, ctx))
    }

    fn ran(&mut self, tag: u32, outcome: Outcome<Vec<u32>>, ctx: &mut Context<Planner>) {
        self.note(tag, outcome, ctx);
    }

    fn declined(&mut self, tag: u32, outcome: Outcome<(), usize>, ctx: &mut Context<Planner>) {
        self.note(tag, outcome, ctx);
    }

    fn worked(&mut self, tag: u32, outcome: Outcome<u32, String>, ctx: &mut Context<Planner>) {
        self.note(tag, outcome, ctx);
    }

    fn repeated(
        &mut self,
        mut all: Vec<(String, Option<Outcome<String>>)>,
        ctx: &mut Context<Planner>,
    ) {
        let (text, outcome) = all.remove(0);
        self.note(text.len() as u32, outcome.unwrap(), ctx);
    }

    fn reminded(&mut self, outcome: Outcome<()>, ctx: &mut Context<Planner>) {
        self.note(0, outcome, ctx);
    }

    fn fragile(&mut self, outcome: Outcome<()>, ctx: &mut Context<Planner>) {
        assert!(!ctx.resource::<Arc<World>>().is_broken(), "too fragile");
        self.note(0, outcome, ctx);
    }

    fn stepped(
        &mut self,
        plans: Vec<Plan>,
        outcome: Outcome<u32, String>,
        ctx: &mut Context<Planner>,
    ) -> zctor::Result<()> {
        ctx.resource::<Arc<World>>().note("stepped");
        self.note(0, outcome, ctx);
        plans
            .into_iter()
            .try_for_each(|plan| self.carry_out(plan, ctx))
    }

    fn rang(&mut self, ctx: &mut Context<Planner>) {
        self.outcomes.push(format!("{:?}", ctx.time()));
    }

    fn outcomes(&self) -> Vec<String> {
        self.outcomes.clone()
    }
}

pub fn planners(
    store: &Store,
    world: &Arc<World>,
    has_ledger: bool,
) -> zctor_durable::Pending<Durable<Planner>> {
    let builder = Planner::durable_builder().resource(HasLedger(has_ledger));
    let builder = builder.resource(Arc::clone(world));
    builder.build(store, |_| PlannerState::default())
}

/// A process with all three enums.
pub struct Office {
    pub store: Store,
    pub planners: Durable<Planner>,
    pub notebooks: Durable<Notebook>,
    pub site: Arc<Site>,
}

pub type Settings = fn(WorkerBuilder<Workshop>) -> WorkerBuilder<Workshop>;

impl Rig {
    pub async fn office(&self) -> Office {
        self.office_with(&Arc::default(), |builder| builder).await
    }

    pub async fn office_with(&self, site: &Arc<Site>, set: Settings) -> Office {
        let (store, notebooks) = self.start_with(|builder| builder).await;
        let (site, node) = (Arc::clone(site), self.node.clone());
        let state = WorkshopState {
            site: Arc::clone(&site),
            node,
        };
        set(Workshop::worker_builder())
            .build(&store, state)
            .await
            .unwrap();
        Office {
            planners: planners(&store, &self.world, false).await.unwrap(),
            store,
            notebooks,
            site,
        }
    }
}

impl Office {
    pub async fn plan(&self, plans: &[Plan]) {
        self.planners.get("p").r#do(plans.to_vec()).await.unwrap();
    }

    pub async fn outcomes(&self) -> Vec<String> {
        self.planners.get("p").outcomes().await.unwrap()
    }

    /// Asserts that there is one outcome, and that it has all of `words`.
    pub async fn assert_outcome(&self, words: &[&str]) {
        let outcomes = self.outcomes().await;
        let has_all = |text: &String| words.iter().all(|word| text.contains(word));
        assert!(
            matches!(&outcomes[..], [only] if has_all(only)),
            "{outcomes:?}"
        );
    }

    pub async fn dead_letters(&self) -> Vec<zctor_durable::DeadLetter> {
        self.store.dead_letters(None, 99).await.unwrap()
    }
}
