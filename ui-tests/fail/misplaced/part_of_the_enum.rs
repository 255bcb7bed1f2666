use zctor::prelude::*;

#[actor(part = Peers)]
enum Network {
    Connect(String),
}

fn main() {}
