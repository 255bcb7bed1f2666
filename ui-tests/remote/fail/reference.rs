use zctor::prelude::*;

#[actor(remote)]
enum Room {
    Say(Option<&'static str>),
}

fn main() {}
