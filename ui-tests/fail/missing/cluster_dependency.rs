use zctor::prelude::*;

#[actor(remote)]
enum Counter {
    #[tag("Plus")]
    Add(i64),
}

fn main() {}
