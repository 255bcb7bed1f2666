use zctor::prelude::*;

#[actor(key = String, idle = "2m")]
enum Room {
    Say(String),
}

fn main() {}
