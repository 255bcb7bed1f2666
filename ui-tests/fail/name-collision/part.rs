use zctor::prelude::*;

#[actor]
enum Network {
    #[part(NetworkActor)]
    Connect(String),
}

fn main() {}
