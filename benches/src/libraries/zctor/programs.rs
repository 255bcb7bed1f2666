//! The programs of many actors.

use zctor::prelude::*;

use crate::work::savina::{self, Call, Creature, Mall, Pairing, Slice, Teller, Visit};
use crate::work::tokens::{self, Relay, Token};
use crate::work::{Program, STAGES, Trial, figure};

#[actor]
enum Fib {
    Request { n: u32 },
    Response(u64),
}

fn compute(system: &System, call: Call<FibHandle>, n: u32) {
    let actor = Fib::spawn(system, call);
    actor.detach();
    actor.request(n).expect("it lives");
}

fn respond(call: &Call<FibHandle>, result: u64, ctx: &Context<Fib>) {
    ctx.stop();
    if let Some(parent) = call.finish(result) {
        parent.response(result).expect("it lives");
    }
}

#[handlers]
impl FibActor for Call<FibHandle> {
    fn request(&mut self, n: u32, ctx: &mut Context<Fib>) {
        if n <= 2 {
            return respond(self, 1, ctx);
        }
        let system = ctx.system();
        for n in [n - 1, n - 2] {
            compute(&system, Call::below(ctx.handle()), n);
        }
    }
    fn response(&mut self, value: u64, ctx: &mut Context<Fib>) {
        if let Some(sum) = self.add(value) {
            respond(self, sum, ctx);
        }
    }
}

#[actor]
enum Broker {
    Enter(Visit<ChameneoHandle>),
}

#[handlers]
impl BrokerActor for Mall<ChameneoHandle> {
    fn enter(&mut self, value: Visit<ChameneoHandle>) {
        match self.pair(value) {
            Pairing::Wait => {}
            Pairing::Meet(first, visit) => first.meet(visit).expect("it lives"),
            Pairing::Fade(creature) => creature.fade().expect("it lives"),
        }
    }
}

#[actor]
enum Chameneo {
    Meet(Visit<ChameneoHandle>),
    Change { colour: u8 },
    Fade,
}

#[handlers]
impl ChameneoActor for Creature<BrokerHandle> {
    fn meet(&mut self, value: Visit<ChameneoHandle>, ctx: &mut Context<Chameneo>) {
        let colour = self.complement(value.1);
        value.0.change(colour).expect("it lives");
        self.met(colour);
        self.mall
            .enter(Visit(ctx.handle(), colour))
            .expect("it lives");
    }
    fn change(&mut self, colour: u8, ctx: &mut Context<Chameneo>) {
        self.met(colour);
        self.mall
            .enter(Visit(ctx.handle(), colour))
            .expect("it lives");
    }
    fn fade(&mut self) {
        self.report();
    }
}

#[actor]
enum Bank {
    Begin,
    Booked,
}

#[handlers]
impl BankActor for Teller<AccountHandle> {
    fn begin(&mut self, ctx: &mut Context<Bank>) {
        for (from, to, amount) in self.orders() {
            from.transfer(to, amount, ctx.handle()).expect("it lives");
        }
    }
    fn booked(&mut self) {
        self.count();
    }
}

#[actor]
enum Account {
    Transfer(AccountHandle, i64, BankHandle),
    #[reply(i64)]
    Deposit(i64),
}

struct Balance(i64);

#[handlers]
impl AccountActor for Balance {
    async fn transfer(&mut self, to: AccountHandle, amount: i64, bank: BankHandle) {
        self.0 -= amount;
        to.deposit(amount).await.expect("it answers");
        bank.booked().expect("it lives");
    }
    fn deposit(&mut self, value: i64) -> i64 {
        self.0 += value;
        self.0
    }
}

#[actor]
enum Integrator {
    Integrate(Slice),
}

struct Stateless;

#[handlers]
impl IntegratorActor for Stateless {
    fn integrate(&mut self, value: Slice) {
        value.report();
    }
}

#[actor]
enum Stage {
    #[reply(u64)]
    Depth,
    #[reply(u64)]
    Repeat { times: u64 },
}

struct Next(Option<StageHandle>);

#[handlers]
impl StageActor for Next {
    async fn depth(&mut self) -> u64 {
        match &self.0 {
            Some(next) => next.depth().await.expect("it answers") + 1,
            None => 1,
        }
    }
    async fn repeat(&mut self, times: u64) -> u64 {
        let (next, mut sum) = (self.0.as_ref().expect("a stage follows"), 0);
        for _ in 0..times {
            sum += next.depth().await.expect("it answers");
        }
        sum
    }
}

#[actor]
enum Station {
    Hop(Token),
}

#[handlers]
impl StationActor for Relay<StationHandle> {
    fn hop(&mut self, value: Token) {
        if let Some((next, token)) = self.pass(value) {
            next.hop(token).expect("it lives");
        }
    }
}

pub fn measure(system: &System, program: Program, trial: &Trial) -> f64 {
    match program {
        Program::Fib => savina::fib(trial, |call, n| compute(system, call, n)),
        Program::Chameneos => savina::chameneos(
            trial,
            |mall| Broker::spawn(system, mall),
            |mall, creature| {
                let colour = creature.colour;
                let actor = Chameneo::spawn(system, creature);
                mall.enter(Visit(actor.clone(), colour)).expect("it lives");
                actor
            },
        ),
        Program::Bank => savina::bank(
            trial,
            || Account::spawn(system, Balance(0)),
            |teller| {
                let actor = Bank::spawn(system, teller);
                actor.begin().expect("it lives");
                actor
            },
            |account| account.deposit(0).wait().expect("it answers"),
        ),
        Program::Trapezoid => savina::trapezoid(trial, |slice| {
            let actor = Integrator::spawn(system, Stateless);
            actor.integrate(slice).expect("it lives");
            actor
        }),
        Program::Chain => {
            let stage = |next| Stage::spawn(system, Next(next));
            let client = (0..STAGES).fold(stage(None), |next, _| stage(Some(next)));
            figure(trial, |times| {
                let sum = client.repeat(times).wait();
                assert_eq!(sum.expect("it answers"), times * STAGES);
            })
        }
        Program::Tokens { active, alive } => tokens::measure(
            trial,
            active,
            alive,
            |relay| Station::spawn(system, relay),
            |station, token| station.hop(token).expect("it lives"),
        ),
    }
}
