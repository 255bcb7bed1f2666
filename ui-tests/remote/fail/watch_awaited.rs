use zctor::prelude::*;
use zctor_durable::prelude::*;

#[actor(durable, key = u64)]
enum Event {
    #[query]
    #[reply(u32)]
    Free,
}

async fn free(events: Durable<Event>) -> zctor::Result<u32> {
    Ok(events.watch(7).free().await?)
}

fn main() {}
