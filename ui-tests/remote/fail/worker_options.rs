use zctor::prelude::*;

#[actor(worker)]
enum WithoutDurable { Run }

#[actor(durable, worker = 4)]
enum WithValue { Run }

#[actor(durable, worker, key = u8, idle = "1s", max_active = 8)]
enum Keyed { Run }

#[actor(durable, worker, mailbox = 8, overflow = reject, thread = dedicated, timeout = "1s")]
enum Queued { Run }

#[actor(durable, worker)]
enum Marked {
    #[timeout("1s")]
    Slow,
    #[limit(2)]
    Limited,
    #[breaker(failures = 3)]
    Fragile,
    #[query]
    #[reply(u8)]
    Count,
    #[internal]
    Hidden,
    #[reply(u8, deferred)]
    Later,
    #[batch]
    Many(u8),
    #[latest]
    Last(u8),
    #[priority(high)]
    Urgent,
    #[every("1s")]
    Tick,
    #[idempotent]
    Again,
}

struct Card;
struct Receipt;

#[actor(durable, worker)]
enum WithoutSerde {
    Charge(Card),
    #[reply(Receipt)]
    Print,
}

#[zctor::actor(durable, worker, concurrency = 4)]
enum Configured {
    #[retry(3)]
    Send,
}

fn main() {}
