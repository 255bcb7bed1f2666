use zctor::prelude::*;
use zctor_keyed::prelude::*;

#[derive(Clone, Debug, PartialEq, Eq)]
struct CustomerId(u64);

#[actor(key = CustomerId)]
enum Customer {
    Touch,
}

#[actor(key = f64)]
enum Price {
    Touch,
}

#[actor(key = &str)]
enum Room {
    Touch,
}

struct State;

#[handlers]
impl CustomerActor for State {
    fn touch(&mut self) {}
}

#[handlers]
impl RoomActor for State {
    fn touch(&mut self, ctx: &mut Context<Room>) {
        println!("{}", ctx.key());
    }
}

// These uses cause no further errors.
fn start(system: &System) {
    let _ = Customer::keyed(system, |_| State);
    let _ = Room::keyed(system, |_| State).get("lobby");
}

fn main() {}
