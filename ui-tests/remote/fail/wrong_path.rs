use zctor::prelude::*;

#[actor(remote(crate = nodes))]
enum Counter {
    Add(i64),
    #[reply(i64)]
    Get,
}

fn main() {}
