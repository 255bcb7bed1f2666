use zctor::prelude::*;

#[actor]
enum Guest {
    Hear(String),
}

#[actor(remote)]
enum Room {
    Enter(GuestHandle),
}

fn main() {}
