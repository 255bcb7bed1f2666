use zctor::prelude::*;
use zctor_durable::Outcome;
use zctor_durable::prelude::*;

#[actor(durable, key = u64)]
enum Event {
    #[reply(u32)]
    Count,
}

#[actor(durable, worker)]
enum Payments { Charge, Counted(Outcome<u32>) }

#[actor]
enum Log { Counted(Outcome<u32>) }

fn plain_tells(ctx: &mut Context<Log>) { ctx.tell(7, Event::Count); }
fn plain_asks(ctx: &mut Context<Log>) { ctx.ask::<Event>(7).count().then(Log::Counted); }
fn plain_begins_job(ctx: &mut Context<Log>) { ctx.job::<Payments>().charge().detach(); }

fn worker_tells(ctx: &mut Context<Payments>) { ctx.tell(7, Event::Count); }
fn worker_asks(ctx: &mut Context<Payments>) { ctx.ask::<Event>(7).count().then(Payments::Counted); }
fn worker_begins_job(ctx: &mut Context<Payments>) { ctx.job::<Payments>().charge().detach(); }
fn worker_deletes(ctx: &mut Context<Payments>) { ctx.delete(); }
fn worker_reads_resource(ctx: &mut Context<Payments>) { ctx.resource::<String>(); }
fn worker_reads_key(ctx: &mut Context<Payments>) { ctx.key(); }

fn main() {}
