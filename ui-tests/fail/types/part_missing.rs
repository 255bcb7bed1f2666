use zctor::prelude::*;

#[actor]
enum Network {
    #[part(Peers)]
    Connect(String),
    Reset,
}

#[derive(Debug)]
struct NetworkState;

#[handlers]
impl NetworkActor for NetworkState {
    fn reset(&mut self) {}
}

fn main() {}
