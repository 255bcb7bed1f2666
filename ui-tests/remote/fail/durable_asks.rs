use zctor::prelude::*;
use zctor_durable::Outcome;
use zctor_durable::prelude::*;

#[actor(durable, key = u64)]
enum Event {
    #[reply(u32, error = String)]
    Hold(u32),
    #[reply(u32)]
    Count,
}

#[actor(durable, worker)]
enum Payments {
    #[reply(u32)]
    Charge(u64),
}

#[actor]
enum Log { Write }

#[actor(durable, key = u64)]
enum Invoice { Held(Outcome<u32, String>) }

#[actor(durable, key = u64)]
enum Order {
    Held(Outcome<u32, String>),
    Counted(Outcome<u32>),
    Labelled(Outcome<String, String>),
    Plain(Result<u32, String>),
    Part(u8, Outcome<u32>),
    Done,
}

type Ctx = Context<Order>;

fn wrong_key(ctx: &mut Ctx) { ctx.ask::<Event>("7").hold(2).then(Order::Held); }
fn wrong_key_of_tell(ctx: &mut Ctx) { ctx.tell("7", Event::Count); }
fn wrong_number_of_tell(ctx: &mut Ctx, key: u32) { ctx.tell(key, Event::Count); }
fn other_enum(ctx: &mut Ctx) { ctx.ask::<Event>(7).hold(2).then(Invoice::Held); }
fn wrong_reply(ctx: &mut Ctx) { ctx.ask::<Event>(7).hold(2).then(Order::Labelled); }
fn missing_error(ctx: &mut Ctx) { ctx.ask::<Event>(7).hold(2).then(Order::Counted); }
fn needless_error(ctx: &mut Ctx) { ctx.job::<Payments>().charge(2).then(Order::Held); }
fn result(ctx: &mut Ctx) { ctx.ask::<Event>(7).hold(2).then(Order::Plain); }
fn two_fields(ctx: &mut Ctx) { ctx.ask::<Event>(7).count().then(Order::Part); }
fn no_field(ctx: &mut Ctx) { ctx.ask::<Event>(7).count().then(Order::Done); }
fn wrong_reply_in_closure(ctx: &mut Ctx) { ctx.ask::<Event>(7).hold(2).then(|it| Order::Part(1, it)); }
async fn awaited_ask(ctx: &mut Ctx) { let _ = ctx.ask::<Event>(7).hold(2).await; }
async fn awaited_job(ctx: &mut Ctx) { let _ = ctx.job::<Payments>().charge(2).await; }
fn detached_ask(ctx: &mut Ctx) { ctx.ask::<Event>(7).hold(2).detach(); }
fn ask_to_worker(ctx: &mut Ctx) { ctx.ask::<Payments>(7).charge(2).then(Order::Counted); }
fn ask_to_plain(ctx: &mut Ctx) { ctx.ask::<Log>(7).write().then(Order::Counted); }
fn job_for_durable(ctx: &mut Ctx) { ctx.job::<Event>().count().then(Order::Counted); }
fn job_for_plain(ctx: &mut Ctx) { ctx.job::<Log>().write().detach(); }
fn tell_to_worker(ctx: &mut Ctx) { ctx.tell((), Payments::Charge(2)); }
fn tell_to_plain(ctx: &mut Ctx) { ctx.tell(7, Log::Write); }

fn main() {}
