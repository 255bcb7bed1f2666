use zctor::prelude::*;
use zctor_keyed::prelude::*;

#[actor]
enum Room {
    Touch,
}

struct RoomState;

#[handlers]
impl RoomActor for RoomState {
    fn touch(&mut self, ctx: &mut Context<Room>) {
        let _ = ctx.key();
    }
}

fn without_key(system: &System) {
    let _ = Room::keyed(system, |_| RoomState).get(7).touch();
}

#[actor(key = u64)]
enum Customer {
    Touch,
}

fn wrong_key(customers: &Keyed<Customer>) {
    let _ = customers.get("ada");
}

fn builder_without_key(system: &System) {
    let _ = Room::keyed_builder().build(system, |_| RoomState).get(7).touch();
}

fn main() {}
