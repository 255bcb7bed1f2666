use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::Row;
use zctor_durable::prelude::*;

#[derive(Row, Serialize, Deserialize)]
#[row(table = "steps")]
struct Step {}

#[derive(Row, Serialize, Deserialize)]
#[row(table = "lines")]
struct Line {}

#[derive(Serialize, Deserialize)]
struct Plain {}

#[actor(appends(Step))]
enum Local {
    #[view]
    #[reply(Vec<Line>)]
    Lines,
}

#[actor(durable, worker, appends(Step))]
enum Worker {
    #[view]
    #[reply(Vec<Line>)]
    Lines,
}

#[actor(durable, key = u8, appends = Step)]
enum Malformed {
    #[view(2)]
    #[reply(Vec<Line>)]
    Lines,
}

#[actor(durable, key = u8)]
enum Views {
    #[view]
    #[reply(Vec<Line>)]
    Since { number: u8 },
    #[view]
    #[reply(Vec<Step>, error = String)]
    Fallible,
    #[view]
    #[reply(Line)]
    Bare,
    #[view]
    Silent,
}

#[actor(durable, key = u8, appends(Step))]
enum Twice {
    #[view]
    #[reply(Vec<Step>)]
    Steps,
}

#[actor(durable, key = u8)]
enum ViewWithoutDerive {
    #[view]
    #[reply(Option<Plain>)]
    Listing,
}

#[actor(durable, key = u8, appends(Plain))]
enum WithoutDerive { Pay }

fn causes_no_further_error(ctx: &mut Context<WithoutDerive>) {
    ctx.append(Plain {});
}

#[actor(durable, key = u8, appends(Step))]
enum Order {
    #[view]
    #[reply(Option<Line>)]
    Listing,
}

#[handlers]
impl OrderActor for u8 {
    fn listing(&mut self) -> Option<Line> { None }
}

#[handlers]
impl OrderActor for u16 {
    fn listing(&self, _ctx: &mut Context<Order>) -> Option<Line> { None }
}

#[handlers]
impl OrderActor for u32 {
    async fn listing(&self) -> Option<Line> { None }
}

#[actor(durable, key = u8)]
enum Wallet { Pay }

fn undeclared(wallet: &mut Context<Wallet>, order: &mut Context<Order>) {
    wallet.append(Step {});
    order.append(Line {});
}

fn reads(wallets: Durable<Wallet>, orders: Durable<Order>) {
    let _ = wallets.rows::<Step>();
    let _ = orders.rows::<Step>().is_complete();
}

#[actor(durable, key = u8, append(Step), views(Line))]
enum Guessed {
    #[view(Line)]
    #[watch]
    Listing,
}

#[actor(durable, key = u8)]
enum Bare {
    #[view]
    #[reply(Line)]
    Listing,
}

fn reads_cause_no_further_error(guessed: Durable<Guessed>, bare: Durable<Bare>) {
    let _ = (guessed.rows::<Step>(), guessed.rows::<Line>(), bare.rows::<Line>());
}

fn main() {}
