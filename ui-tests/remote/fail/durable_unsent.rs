// Lints run only in a program without other errors.
#![deny(unused_must_use)]

use zctor::prelude::*;
use zctor_durable::prelude::*;

#[actor(durable, key = u64)]
enum Event { Hold }

#[actor(durable, worker)]
enum Payments { Charge }

fn main() {
    let _ = |ctx: &mut Context<Event>| {
        ctx.ask::<Event>(7);
        ctx.ask::<Event>(7).hold();
        ctx.job::<Payments>().charge();
    };
}
