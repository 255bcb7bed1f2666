use zctor::prelude::*;

#[actor]
enum Network {
    #[part(Peers)]
    #[part(Channels)]
    Connect(String),
}

fn main() {}
