use zctor::prelude::*;

#[actor(mailbox = limit() << 1, overflow = reject)]
enum Counter {
    Add(i64),
    #[reply(i64)]
    Get,
}

fn main() {}
