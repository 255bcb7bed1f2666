use zctor::prelude::*;

#[actor(remote, evolvable)]
enum Counter {
    Add(#[default("one")] i64),
    Divide(#[default] std::num::NonZeroU8),
}

fn main() {}
