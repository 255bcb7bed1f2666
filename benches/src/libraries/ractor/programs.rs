//! The programs of many actors.

use ractor::{Actor, ActorProcessingErr, ActorRef, Message, RpcReplyPort, call};
use tokio::runtime::Runtime;

use crate::work::savina::{self, Call, Creature, Mall, Pairing, Slice, Teller, Visit};
use crate::work::tokens::{self, Relay, Token};
use crate::work::{Program, STAGES, Trial, figure};

type Done = Result<(), ActorProcessingErr>;

/// The items of an `Actor` whose argument is its first state.
macro_rules! starts_with {
    ($state:ty) => {
        type State = $state;
        type Arguments = $state;

        async fn pre_start(
            &self,
            _: ActorRef<Self::Msg>,
            state: $state,
        ) -> Result<$state, ActorProcessingErr> {
            Ok(state)
        }
    };
}

fn spawn<A: Actor>(runtime: &Runtime, actor: A, state: A::Arguments) -> ActorRef<A::Msg> {
    let spawned = runtime.block_on(Actor::spawn(None, actor, state));
    spawned.expect("it starts").0
}

fn tell<M: Message>(actor: &ActorRef<M>, message: M) {
    assert!(actor.send_message(message).is_ok());
}

struct Fib;

enum ToFib {
    Compute(u32),
    Computed(u64),
}

impl Actor for Fib {
    type Msg = ToFib;
    starts_with!(Call<ActorRef<ToFib>>);

    async fn handle(
        &self,
        myself: ActorRef<Self::Msg>,
        message: Self::Msg,
        call: &mut Self::State,
    ) -> Done {
        let result = match message {
            ToFib::Compute(..=2) => Some(1),
            ToFib::Compute(n) => {
                for n in [n - 1, n - 2] {
                    let (child, _) = Actor::spawn(None, Fib, Call::below(myself.clone())).await?;
                    tell(&child, ToFib::Compute(n));
                }
                None
            }
            ToFib::Computed(value) => call.add(value),
        };
        if let Some(result) = result {
            if let Some(parent) = call.finish(result) {
                tell(parent, ToFib::Computed(result));
            }
            myself.stop(None);
        }
        Ok(())
    }
}

type Visitor = Visit<ActorRef<ToChameneo>>;

struct Broker;

impl Actor for Broker {
    type Msg = Visitor;
    starts_with!(Mall<ActorRef<ToChameneo>>);

    async fn handle(
        &self,
        _: ActorRef<Self::Msg>,
        message: Self::Msg,
        mall: &mut Self::State,
    ) -> Done {
        match mall.pair(message) {
            Pairing::Wait => {}
            Pairing::Meet(first, visit) => tell(&first, ToChameneo::Meet(visit)),
            Pairing::Fade(creature) => tell(&creature, ToChameneo::Fade),
        }
        Ok(())
    }
}

struct Chameneo;

enum ToChameneo {
    Meet(Visitor),
    Change(u8),
    Fade,
}

impl Actor for Chameneo {
    type Msg = ToChameneo;
    starts_with!(Creature<ActorRef<Visitor>>);

    async fn handle(
        &self,
        myself: ActorRef<Self::Msg>,
        message: Self::Msg,
        creature: &mut Self::State,
    ) -> Done {
        let colour = match message {
            ToChameneo::Meet(Visit(other, colour)) => {
                let colour = creature.complement(colour);
                tell(&other, ToChameneo::Change(colour));
                colour
            }
            ToChameneo::Change(colour) => colour,
            ToChameneo::Fade => {
                creature.report();
                myself.stop(None);
                return Ok(());
            }
        };
        creature.met(colour);
        tell(&creature.mall, Visit(myself, colour));
        Ok(())
    }
}

struct Bank;

enum ToBank {
    Begin,
    Booked,
}

impl Actor for Bank {
    type Msg = ToBank;
    starts_with!(Teller<ActorRef<ToAccount>>);

    async fn handle(
        &self,
        myself: ActorRef<Self::Msg>,
        message: Self::Msg,
        teller: &mut Self::State,
    ) -> Done {
        match message {
            ToBank::Begin => {
                for (from, to, amount) in teller.orders() {
                    tell(from, ToAccount::Transfer(to, amount, myself.clone()));
                }
            }
            ToBank::Booked => teller.count(),
        }
        Ok(())
    }
}

struct Account;

enum ToAccount {
    Transfer(ActorRef<ToAccount>, i64, ActorRef<ToBank>),
    Deposit(i64, RpcReplyPort<i64>),
}

impl Actor for Account {
    type Msg = ToAccount;
    starts_with!(i64);

    async fn handle(
        &self,
        _: ActorRef<Self::Msg>,
        message: Self::Msg,
        balance: &mut Self::State,
    ) -> Done {
        match message {
            ToAccount::Transfer(to, amount, bank) => {
                *balance -= amount;
                call!(to, ToAccount::Deposit, amount)?;
                tell(&bank, ToBank::Booked);
            }
            ToAccount::Deposit(amount, reply) => {
                *balance += amount;
                reply.send(*balance)?;
            }
        }
        Ok(())
    }
}

struct Integrator;

impl Actor for Integrator {
    type Msg = Slice;
    starts_with!(());

    async fn handle(
        &self,
        myself: ActorRef<Self::Msg>,
        message: Self::Msg,
        _: &mut Self::State,
    ) -> Done {
        message.report();
        myself.stop(None);
        Ok(())
    }
}

struct Stage;

enum ToStage {
    Depth(RpcReplyPort<u64>),
    Repeat(u64, RpcReplyPort<u64>),
}

impl Actor for Stage {
    type Msg = ToStage;
    starts_with!(Option<ActorRef<ToStage>>);

    async fn handle(
        &self,
        _: ActorRef<Self::Msg>,
        message: Self::Msg,
        next: &mut Self::State,
    ) -> Done {
        match message {
            ToStage::Depth(reply) => reply.send(match next {
                Some(next) => call!(next, ToStage::Depth)? + 1,
                None => 1,
            })?,
            ToStage::Repeat(times, reply) => {
                let next = next.as_ref().expect("a stage follows");
                let mut sum = 0;
                for _ in 0..times {
                    sum += call!(next, ToStage::Depth)?;
                }
                reply.send(sum)?;
            }
        }
        Ok(())
    }
}

struct Station;

impl Actor for Station {
    type Msg = Token;
    starts_with!(Relay<ActorRef<Token>>);

    async fn handle(
        &self,
        _: ActorRef<Self::Msg>,
        message: Self::Msg,
        relay: &mut Self::State,
    ) -> Done {
        if let Some((next, token)) = relay.pass(message) {
            tell(next, token);
        }
        Ok(())
    }
}

pub fn measure(runtime: &Runtime, program: Program, trial: &Trial) -> Option<f64> {
    Some(match program {
        Program::Fib => savina::fib(trial, |call, n| {
            tell(&spawn(runtime, Fib, call), ToFib::Compute(n))
        }),
        Program::Chameneos => savina::chameneos(
            trial,
            |mall| spawn(runtime, Broker, mall),
            |mall, creature| {
                let colour = creature.colour;
                let actor = spawn(runtime, Chameneo, creature);
                tell(mall, Visit(actor.clone(), colour));
                actor
            },
        ),
        Program::Bank => savina::bank(
            trial,
            || spawn(runtime, Account, 0),
            |teller| {
                let actor = spawn(runtime, Bank, teller);
                tell(&actor, ToBank::Begin);
                actor
            },
            |account| {
                runtime
                    .block_on(async { call!(account, ToAccount::Deposit, 0) })
                    .expect("it answers")
            },
        ),
        Program::Trapezoid => savina::trapezoid(trial, |slice| {
            let actor = spawn(runtime, Integrator, ());
            tell(&actor, slice);
            actor
        }),
        Program::Chain => {
            let stage = |next| spawn(runtime, Stage, next);
            let client = (0..STAGES).fold(stage(None), |next, _| stage(Some(next)));
            figure(trial, |times| {
                let sum = runtime.block_on(async { call!(client, ToStage::Repeat, times) });
                assert_eq!(sum.expect("it answers"), times * STAGES);
            })
        }
        Program::Tokens { alive, .. } if alive > tokens::MOST_LARGE_ACTORS => return None,
        Program::Tokens { active, alive } => tokens::measure(
            trial,
            active,
            alive,
            |relay| spawn(runtime, Station, relay),
            tell,
        ),
    })
}
