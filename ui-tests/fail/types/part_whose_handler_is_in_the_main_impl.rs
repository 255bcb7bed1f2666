use zctor::prelude::*;

#[actor]
enum Network {
    #[part(Peers)]
    Connect(String),
}

struct NetworkState;

#[handlers]
impl NetworkActor for NetworkState {
    fn connect(&mut self, _peer: String) {}
}

fn main() {}
