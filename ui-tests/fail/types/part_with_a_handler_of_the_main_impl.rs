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
impl NetworkActor for NetworkState {}

#[handlers(Network)]
impl Peers for NetworkState {
    fn connect(&mut self, _peer: String) {}
    fn reset(&mut self) {}
}

fn main() {}
