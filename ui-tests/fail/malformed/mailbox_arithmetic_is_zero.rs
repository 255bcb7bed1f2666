use zctor::prelude::*;

#[actor(mailbox = 1 >> 6)]
enum Counter {
    Add(i64),
}

fn main() {}
