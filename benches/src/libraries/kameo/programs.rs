//! The programs of many actors. An actor ends with its last reference.

use kameo::prelude::*;
use tokio::runtime::Runtime;

use crate::work::savina::{self, Call, Creature, Mall, Pairing, Slice, Teller, Visit};
use crate::work::tokens::{self, Relay, Token};
use crate::work::{Program, STAGES, Trial, figure};

fn spawn<A: Actor<Args = A>>(actor: A) -> ActorRef<A> {
    A::spawn_with_mailbox(actor, mailbox::unbounded())
}

fn tell<A: Message<M>, M: Send + 'static>(actor: &ActorRef<A>, message: M) {
    assert!(actor.tell(message).try_send().is_ok());
}

#[derive(Actor)]
struct Fib(Call<ActorRef<Fib>>);

impl Fib {
    fn respond(&self, result: u64) {
        if let Some(parent) = self.0.finish(result) {
            tell(parent, Computed(result));
        }
    }
}

struct Compute(u32);
struct Computed(u64);

impl Message<Compute> for Fib {
    type Reply = ();
    async fn handle(&mut self, Compute(n): Compute, ctx: &mut Context<Self, ()>) {
        if n <= 2 {
            return self.respond(1);
        }
        for n in [n - 1, n - 2] {
            let child = spawn(Fib(Call::below(ctx.actor_ref().clone())));
            tell(&child, Compute(n));
        }
    }
}

impl Message<Computed> for Fib {
    type Reply = ();
    async fn handle(&mut self, Computed(value): Computed, _: &mut Context<Self, ()>) {
        if let Some(sum) = self.0.add(value) {
            self.respond(sum);
        }
    }
}

#[derive(Actor)]
struct Broker(Mall<ActorRef<Chameneo>>);

#[derive(Actor)]
struct Chameneo(Creature<ActorRef<Broker>>);

struct Meet(Visit<ActorRef<Chameneo>>);
struct Change(u8);
struct Fade;

impl Message<Meet> for Broker {
    type Reply = ();
    async fn handle(&mut self, Meet(visit): Meet, _: &mut Context<Self, ()>) {
        match self.0.pair(visit) {
            Pairing::Wait => {}
            Pairing::Meet(first, visit) => tell(&first, Meet(visit)),
            Pairing::Fade(creature) => tell(&creature, Fade),
        }
    }
}

impl Message<Meet> for Chameneo {
    type Reply = ();
    async fn handle(&mut self, Meet(Visit(other, colour)): Meet, ctx: &mut Context<Self, ()>) {
        let colour = self.0.complement(colour);
        tell(&other, Change(colour));
        self.0.met(colour);
        tell(&self.0.mall, Meet(Visit(ctx.actor_ref().clone(), colour)));
    }
}

impl Message<Change> for Chameneo {
    type Reply = ();
    async fn handle(&mut self, Change(colour): Change, ctx: &mut Context<Self, ()>) {
        self.0.met(colour);
        tell(&self.0.mall, Meet(Visit(ctx.actor_ref().clone(), colour)));
    }
}

impl Message<Fade> for Chameneo {
    type Reply = ();
    async fn handle(&mut self, _: Fade, _: &mut Context<Self, ()>) {
        self.0.report();
    }
}

#[derive(Actor)]
struct Bank(Teller<ActorRef<Account>>);

#[derive(Actor)]
struct Account(i64);

struct Begin;
struct Booked;
struct Transfer(ActorRef<Account>, i64, ActorRef<Bank>);
struct Deposit(i64);

impl Message<Begin> for Bank {
    type Reply = ();
    async fn handle(&mut self, _: Begin, ctx: &mut Context<Self, ()>) {
        for (from, to, amount) in self.0.orders() {
            tell(from, Transfer(to, amount, ctx.actor_ref().clone()));
        }
    }
}

impl Message<Booked> for Bank {
    type Reply = ();
    async fn handle(&mut self, _: Booked, _: &mut Context<Self, ()>) {
        self.0.count();
    }
}

impl Message<Transfer> for Account {
    type Reply = ();
    async fn handle(&mut self, Transfer(to, amount, bank): Transfer, _: &mut Context<Self, ()>) {
        self.0 -= amount;
        to.ask(Deposit(amount)).await.expect("it answers");
        tell(&bank, Booked);
    }
}

impl Message<Deposit> for Account {
    type Reply = i64;
    async fn handle(&mut self, Deposit(amount): Deposit, _: &mut Context<Self, i64>) -> i64 {
        self.0 += amount;
        self.0
    }
}

#[derive(Actor)]
struct Integrator;

struct Integrate(Slice);

impl Message<Integrate> for Integrator {
    type Reply = ();
    async fn handle(&mut self, Integrate(slice): Integrate, _: &mut Context<Self, ()>) {
        slice.report();
    }
}

#[derive(Actor)]
struct Stage(Option<ActorRef<Stage>>);

struct Depth;
struct Repeat(u64);

impl Message<Depth> for Stage {
    type Reply = u64;
    async fn handle(&mut self, _: Depth, _: &mut Context<Self, u64>) -> u64 {
        match &self.0 {
            Some(next) => next.ask(Depth).await.expect("it answers") + 1,
            None => 1,
        }
    }
}

impl Message<Repeat> for Stage {
    type Reply = u64;
    async fn handle(&mut self, Repeat(times): Repeat, _: &mut Context<Self, u64>) -> u64 {
        let next = self.0.as_ref().expect("a stage follows");
        let mut sum = 0;
        for _ in 0..times {
            sum += next.ask(Depth).send().await.expect("it answers");
        }
        sum
    }
}

#[derive(Actor)]
struct Station(Relay<ActorRef<Station>>);

struct Hop(Token);

impl Message<Hop> for Station {
    type Reply = ();
    async fn handle(&mut self, Hop(token): Hop, _: &mut Context<Self, ()>) {
        if let Some((next, token)) = self.0.pass(token) {
            tell(next, Hop(token));
        }
    }
}

pub fn measure(runtime: &Runtime, program: Program, trial: &Trial) -> Option<f64> {
    Some(match program {
        Program::Fib => savina::fib(trial, |call, n| tell(&spawn(Fib(call)), Compute(n))),
        Program::Chameneos => savina::chameneos(
            trial,
            |mall| spawn(Broker(mall)),
            |mall, creature| {
                let colour = creature.colour;
                let actor = spawn(Chameneo(creature));
                tell(mall, Meet(Visit(actor.clone(), colour)));
                actor
            },
        ),
        Program::Bank => savina::bank(
            trial,
            || spawn(Account(0)),
            |teller| {
                let actor = spawn(Bank(teller));
                tell(&actor, Begin);
                actor
            },
            |account| {
                runtime
                    .block_on(account.ask(Deposit(0)).send())
                    .expect("it answers")
            },
        ),
        Program::Trapezoid => savina::trapezoid(trial, |slice| {
            let actor = spawn(Integrator);
            tell(&actor, Integrate(slice));
            actor
        }),
        Program::Chain => {
            let client = (0..STAGES).fold(spawn(Stage(None)), |next, _| spawn(Stage(Some(next))));
            figure(trial, |times| {
                let sum = runtime.block_on(client.ask(Repeat(times)).send());
                assert_eq!(sum.expect("it answers"), times * STAGES);
            })
        }
        Program::Tokens { alive, .. } if alive > tokens::MOST_LARGE_ACTORS => return None,
        Program::Tokens { active, alive } => tokens::measure(
            trial,
            active,
            alive,
            |relay| spawn(Station(relay)),
            |station, token| tell(station, Hop(token)),
        ),
    })
}
