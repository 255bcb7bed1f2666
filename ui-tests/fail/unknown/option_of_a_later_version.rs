use zctor::prelude::*;

#[actor(replicated = true)]
enum Counter {
    Add(i64),
    #[reply(i64)]
    Get,
}

fn main() {}
