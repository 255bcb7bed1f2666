use zctor::prelude::*;
use zctor_durable::prelude::*;

#[actor(durable, key = u64)]
enum Event {
    Close,
    #[reply(u32)]
    Sell(u32),
}

async fn without_reply(events: Durable<Event>) {
    let _ = events.watch(7).close().next().await;
}

async fn with_reply(events: Durable<Event>) {
    let _ = events.watch(7).sell(2).until(|free| *free == 0).await;
}

fn main() {}
