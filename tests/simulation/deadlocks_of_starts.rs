//! Deadlocks with supervisors: a start hook gets an error if it waits for a later start, in each
//! order of execution, and only then.

use zctor::ChildError;
use zctor::prelude::*;
use zctor::sim::{Faults, SimSystem};
use zctor::spawning::StartError;

use super::{MS, Notes, SECOND, below, pause, promise, together};

const PARTS: u64 = 4;

/// A wait in a start hook.
#[derive(Debug, Clone, Copy)]
enum Wait {
    Answer(usize),
    Start(usize),
    /// Asks the supervisor itself.
    Supervisor,
    Whole,
    Command,
    /// Another actor asks the part.
    Through(usize),
    /// Like `Answer`, but the part crashes before it handles the message. Its supervisor restarts
    /// it when all parts have started.
    Restart(usize),
}

impl Wait {
    fn random(system: &SimSystem) -> Wait {
        let part = below(system, PARTS) as usize;
        match below(system, 8) {
            0 | 1 => Wait::Answer(part),
            2 => Wait::Start(part),
            3 => Wait::Supervisor,
            4 => Wait::Whole,
            5 => Wait::Command,
            6 => Wait::Restart(part),
            _ => Wait::Through(part),
        }
    }

    /// Returns true if the wait can never end when part `own` does it in its start hook, and the
    /// parts in `down` have crashed.
    fn is_circle(self, own: usize, down: &[usize]) -> bool {
        match self {
            Wait::Answer(part) | Wait::Through(part) => part >= own || down.contains(&part),
            Wait::Start(part) => part >= own,
            Wait::Restart(_) => true,
            Wait::Supervisor => false,
            Wait::Whole | Wait::Command => true,
        }
    }
}

#[actor]
enum Part {
    #[reply(())]
    Ask,
    Crash,
}

struct Piece {
    index: usize,
    whole: WholeHandle,
    waits: Vec<Wait>,
    down: Notes<usize>,
    wrong: Notes<String>,
}

impl Piece {
    /// Returns true if the wait returned a deadlock.
    async fn wait(&self, wait: Wait, system: &System) -> bool {
        match wait {
            Wait::Answer(part) => is_told(self.whole.part(part).ask().await),
            Wait::Start(part) => match self.whole.part(part).started().await {
                Ok(()) => false,
                Err(StartError::Deadlock { .. }) => true,
                Err(other) => panic!("{other}"),
            },
            Wait::Restart(part) => {
                // A part that has not started would crash only later.
                if part < self.index && !self.down.all().contains(&part) {
                    self.whole.part(part).crash().unwrap();
                    self.down.add(part);
                }
                is_told(self.whole.part(part).ask().await)
            }
            Wait::Supervisor => is_told(self.whole.ask().await),
            Wait::Whole => match self.whole.started().await {
                Err(StartError::Deadlock { .. }) => true,
                other => panic!("{other:?}"),
            },
            Wait::Command => match self.whole.restart_child(WholeChild::Part(0)).await {
                Err(ChildError::Deadlock { .. }) => true,
                other => panic!("{other:?}"),
            },
            Wait::Through(part) => {
                // The other actor may wait longer than this hook.
                let other = Other::spawn(system, Person);
                other.detach();
                match other.pass(self.whole.part(part)).await {
                    Ok(told) => told,
                    Err(error) => error.is_deadlock(),
                }
            }
        }
    }
}

fn is_told(answer: Result<(), AskError>) -> bool {
    match answer {
        Ok(()) => false,
        Err(AskError::Deadlock { .. }) => true,
        Err(other) => panic!("{other}"),
    }
}

#[handlers]
impl PartActor for Piece {
    async fn on_start(&mut self, ctx: &mut Context<Part>) {
        for wait in &self.waits {
            pause().await;
            let told = self.wait(*wait, &ctx.system()).await;
            if told != wait.is_circle(self.index, &self.down.all()) {
                let index = self.index;
                self.wrong
                    .add(format!("part {index}: {wait:?}: told: {told}"));
            }
        }
    }
    async fn ask(&mut self) {
        pause().await;
    }
    fn crash(&mut self) {
        panic!("as asked");
    }
}

/// Asks parts on behalf of others, and for itself.
#[actor]
enum Other {
    /// Returns true if the ask returned a deadlock.
    #[reply(bool)]
    Pass(PartHandle),
}

struct Person;

#[handlers]
impl OtherActor for Person {
    async fn pass(&mut self, part: PartHandle) -> bool {
        is_told(part.ask().await)
    }
}

#[supervisor(max_restarts = 10)]
enum Whole {
    #[child(count = 4)]
    Part(Part),
    #[reply(())]
    Ask,
}

struct Plan {
    /// Waits in the first start of each part.
    waits: Vec<Vec<Wait>>,
    down: Notes<usize>,
    wrong: Notes<String>,
}

impl WholeChildren for Plan {
    fn part(&mut self, whole: &WholeHandle, index: usize) -> Child<Part> {
        Part::child(Piece {
            index,
            whole: whole.clone(),
            waits: std::mem::take(&mut self.waits[index]),
            down: self.down.clone(),
            wrong: self.wrong.clone(),
        })
    }
}

#[handlers]
impl WholeActor for Plan {
    fn ask(&mut self) {}
}

#[test]
fn start_hook_gets_deadlock_if_and_only_if_it_awaits_a_later_start() {
    promise(
        3_200,
        |explorer| explorer,
        |system| async move {
            let wrong = Notes::default();
            let one = |_| {
                (0..below(&system, 3))
                    .map(|_| Wait::random(&system))
                    .collect()
            };
            let plan = Plan {
                waits: (0..PARTS).map(one).collect(),
                down: Notes::default(),
                wrong: wrong.clone(),
            };
            // Actors outside the tree wait until the parts have started.
            let handles = Notes::default();
            let whole = Whole::spawn(&system, plan);
            for part in 0..PARTS as usize {
                handles.add(whole.part(part));
            }
            let waiting: Vec<_> = (handles.all().into_iter())
                .map(|part| {
                    let person = Other::spawn(&system, Person);
                    let pass = person.pass(part).send();
                    person.detach();
                    pass
                })
                .collect();
            whole.started().await.unwrap();
            for told in together(waiting).await {
                assert!(!told.unwrap(), "it is on no circle");
            }
            wrong.are_none();
        },
    );
}

/// Each link asks only earlier ones, so there is no cycle, also during restarts. The exception is a
/// link that is being stopped, while it waits for a crashed one that restarts after the whole group
/// has stopped.
#[actor]
enum Link {
    #[reply(())]
    Ask,
}

struct Chained {
    index: usize,
    chain: ChainHandle,
    told: Notes<String>,
}

#[handlers]
impl LinkActor for Chained {
    async fn ask(&mut self, ctx: &mut Context<Link>) {
        pause().await;
        if self.index > 0 {
            let before = (ctx.random() % self.index as u64) as usize;
            if let Err(AskError::Deadlock { cycle, .. }) = self.chain.link(before).ask().await
                && !cycle.to_string().contains("to stop")
            {
                self.told.add(cycle.to_string());
            }
        }
    }
}

#[supervisor(strategy = rest_for_one, max_restarts = 1000)]
enum Chain {
    #[child(count = 4)]
    Link(Link),
}

struct Links(Notes<String>);

impl ChainChildren for Links {
    fn link(&mut self, chain: &ChainHandle, index: usize) -> Child<Link> {
        let chain = chain.clone();
        let told = self.0.clone();
        Link::child_with(move || Chained {
            index,
            chain: chain.clone(),
            told: told.clone(),
        })
    }
}

#[test]
fn chain_of_asks_during_restarts_is_no_deadlock() {
    let faults = Faults::new()
        .panic::<Link>(40)
        .kill::<Link>(40)
        .hold::<Link>(20, MS);
    promise(
        2_000,
        move |explorer| explorer.faults(faults.clone()),
        |system| async move {
            let told = Notes::default();
            let chain = Chain::start(&system, Links(told.clone())).await.unwrap();
            for _ in 0..4 {
                let asks = (0..4).map(|index| chain.link(index).ask().send());
                together(asks.collect()).await;
            }
            told.are_none();
            assert!(system.elapsed() < SECOND, "none is killed for its limit");
        },
    );
}
