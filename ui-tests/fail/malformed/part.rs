use zctor::prelude::*;

#[actor]
enum Network {
    #[part("Peers")]
    Connect(String),
    #[part(peers::Peers)]
    Disconnect(String),
    #[part(Peers, Channels)]
    Reset,
}

fn main() {}
