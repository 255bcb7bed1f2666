use zctor::prelude::*;

#[actor(remote)]
enum Counter {
    Add(#[default] i64),
    Set(#[serde(default)] i64),
    #[internal]
    #[tag("Beat")]
    Tick,
}

fn main() {}
