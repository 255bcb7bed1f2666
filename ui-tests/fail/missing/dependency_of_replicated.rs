use zctor::prelude::*;

#[actor(replicated)]
enum Counter {
    Add(i64),
    #[reply(i64)]
    Get,
}

fn main() {}
