//! The programs of many actors. An actor ends with its last address.

use actix::prelude::*;

use super::arbiters::Arbiters;
use crate::work::savina::{self, Call, Creature, Mall, Pairing, Slice, Teller, Visit};
use crate::work::tokens::{self, Relay, Token};
use crate::work::{Program, STAGES, Trial, figure};

/// Calls below this `n` stay on the thread of their parent, which is faster.
const SPREAD_FROM: u32 = 14;

/// Keeps its own address until it has responded.
struct Fib(Call<Addr<Fib>>, &'static Arbiters, Option<Addr<Fib>>);

impl Actor for Fib {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Context<Self>) {
        self.2 = Some(ctx.address());
    }
}

impl Fib {
    fn respond(&mut self, result: u64) {
        self.2 = None;
        if let Some(parent) = self.0.finish(result) {
            parent.do_send(Computed(result));
        }
    }
}

#[derive(Message)]
#[rtype(result = "()")]
struct Compute(u32);

#[derive(Message)]
#[rtype(result = "()")]
struct Computed(u64);

impl Handler<Compute> for Fib {
    type Result = ();
    fn handle(&mut self, Compute(n): Compute, ctx: &mut Context<Self>) {
        if n <= 2 {
            return self.respond(1);
        }
        for n in [n - 1, n - 2] {
            let child = Fib(Call::below(ctx.address()), self.1, None);
            let child = if n < SPREAD_FROM {
                child.start()
            } else {
                self.1.start(child)
            };
            child.do_send(Compute(n));
        }
    }
}

impl Handler<Computed> for Fib {
    type Result = ();
    fn handle(&mut self, Computed(value): Computed, _: &mut Context<Self>) {
        if let Some(sum) = self.0.add(value) {
            self.respond(sum);
        }
    }
}

struct Broker(Mall<Addr<Chameneo>>);

impl Actor for Broker {
    type Context = Context<Self>;
}

struct Chameneo(Creature<Addr<Broker>>);

impl Actor for Chameneo {
    type Context = Context<Self>;
}

#[derive(Message)]
#[rtype(result = "()")]
struct Meet(Visit<Addr<Chameneo>>);

#[derive(Message)]
#[rtype(result = "()")]
struct Change(u8);

#[derive(Message)]
#[rtype(result = "()")]
struct Fade;

impl Handler<Meet> for Broker {
    type Result = ();
    fn handle(&mut self, Meet(visit): Meet, _: &mut Context<Self>) {
        match self.0.pair(visit) {
            Pairing::Wait => {}
            Pairing::Meet(first, visit) => first.do_send(Meet(visit)),
            Pairing::Fade(creature) => creature.do_send(Fade),
        }
    }
}

impl Handler<Meet> for Chameneo {
    type Result = ();
    fn handle(&mut self, Meet(Visit(other, colour)): Meet, ctx: &mut Context<Self>) {
        let colour = self.0.complement(colour);
        other.do_send(Change(colour));
        Handler::handle(self, Change(colour), ctx);
    }
}

impl Handler<Change> for Chameneo {
    type Result = ();
    fn handle(&mut self, Change(colour): Change, ctx: &mut Context<Self>) {
        self.0.met(colour);
        self.0.mall.do_send(Meet(Visit(ctx.address(), colour)));
    }
}

impl Handler<Fade> for Chameneo {
    type Result = ();
    fn handle(&mut self, _: Fade, _: &mut Context<Self>) {
        self.0.report();
    }
}

struct Bank(Teller<Addr<Account>>);

impl Actor for Bank {
    type Context = Context<Self>;
}

struct Account(i64);

impl Actor for Account {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Context<Self>) {
        // No limit, as in the other libraries.
        ctx.set_mailbox_capacity(0);
    }
}

#[derive(Message)]
#[rtype(result = "()")]
struct Begin;

#[derive(Message)]
#[rtype(result = "()")]
struct Booked;

#[derive(Message)]
#[rtype(result = "()")]
struct Transfer(Addr<Account>, i64, Addr<Bank>);

#[derive(Message)]
#[rtype(result = "i64")]
struct Deposit(i64);

impl Handler<Begin> for Bank {
    type Result = ();
    fn handle(&mut self, _: Begin, ctx: &mut Context<Self>) {
        for (from, to, amount) in self.0.orders() {
            from.do_send(Transfer(to, amount, ctx.address()));
        }
    }
}

impl Handler<Booked> for Bank {
    type Result = ();
    fn handle(&mut self, _: Booked, _: &mut Context<Self>) {
        self.0.count();
    }
}

impl Handler<Transfer> for Account {
    type Result = ();
    fn handle(&mut self, Transfer(to, amount, bank): Transfer, ctx: &mut Context<Self>) {
        self.0 -= amount;
        let booking = async move {
            to.send(Deposit(amount)).await.expect("it answers");
            bank.do_send(Booked);
        };
        ctx.wait(booking.into_actor(self));
    }
}

impl Handler<Deposit> for Account {
    type Result = i64;
    fn handle(&mut self, Deposit(amount): Deposit, _: &mut Context<Self>) -> Self::Result {
        self.0 += amount;
        self.0
    }
}

struct Integrator;

impl Actor for Integrator {
    type Context = Context<Self>;
}

#[derive(Message)]
#[rtype(result = "()")]
struct Integrate(Slice);

impl Handler<Integrate> for Integrator {
    type Result = ();
    fn handle(&mut self, Integrate(slice): Integrate, _: &mut Context<Self>) {
        slice.report();
    }
}

struct Stage(Option<Addr<Stage>>);

impl Actor for Stage {
    type Context = Context<Self>;
}

#[derive(Message)]
#[rtype(result = "u64")]
struct Depth;

#[derive(Message)]
#[rtype(result = "u64")]
struct Repeat(u64);

impl Handler<Depth> for Stage {
    type Result = Response<u64>;
    fn handle(&mut self, _: Depth, _: &mut Context<Self>) -> Self::Result {
        let Some(next) = &self.0 else {
            return Response::reply(1);
        };
        let depth = next.send(Depth);
        Response::fut(async { depth.await.expect("it answers") + 1 })
    }
}

impl Handler<Repeat> for Stage {
    type Result = ResponseFuture<u64>;
    fn handle(&mut self, Repeat(times): Repeat, _: &mut Context<Self>) -> Self::Result {
        let next = self.0.clone().expect("a stage follows");
        Box::pin(async move {
            let mut sum = 0;
            for _ in 0..times {
                sum += next.send(Depth).await.expect("it answers");
            }
            sum
        })
    }
}

struct Station(Relay<Addr<Station>>);

impl Actor for Station {
    type Context = Context<Self>;
}

#[derive(Message)]
#[rtype(result = "()")]
struct Hop(Token);

impl Handler<Hop> for Station {
    type Result = ();
    fn handle(&mut self, Hop(token): Hop, _: &mut Context<Self>) {
        if let Some((next, token)) = self.0.pass(token) {
            next.do_send(Hop(token));
        }
    }
}

pub fn measure(arbiters: &'static Arbiters, program: Program, trial: &Trial) -> f64 {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .expect("tokio starts");
    match program {
        Program::Fib => savina::fib(trial, |call, n| {
            arbiters
                .start(Fib(call, arbiters, None))
                .do_send(Compute(n))
        }),
        Program::Chameneos => savina::chameneos(
            trial,
            |mall| arbiters.start(Broker(mall)),
            |mall, creature| {
                let colour = creature.colour;
                let actor = arbiters.start(Chameneo(creature));
                mall.do_send(Meet(Visit(actor.clone(), colour)));
                actor
            },
        ),
        Program::Bank => savina::bank(
            trial,
            || arbiters.start(Account(0)),
            |teller| {
                let actor = arbiters.start(Bank(teller));
                actor.do_send(Begin);
                actor
            },
            |account| {
                runtime
                    .block_on(account.send(Deposit(0)))
                    .expect("it answers")
            },
        ),
        Program::Trapezoid => savina::trapezoid(trial, |slice| {
            let actor = arbiters.start(Integrator);
            actor.do_send(Integrate(slice));
            actor
        }),
        Program::Chain => {
            let stage = |next| arbiters.start(Stage(next));
            let client = (0..STAGES).fold(stage(None), |next, _| stage(Some(next)));
            figure(trial, |times| {
                let sum = runtime.block_on(client.send(Repeat(times)));
                assert_eq!(sum.expect("it answers"), times * STAGES);
            })
        }
        Program::Tokens { active, alive } => tokens::measure(
            trial,
            active,
            alive,
            |relay| arbiters.start(Station(relay)),
            |station, token| station.do_send(Hop(token)),
        ),
    }
}
