//! Keyed actors, which a frame does not list while they are idle.

use zctor::prelude::*;
use zctor_keyed::prelude::*;

use crate::support::Program;

#[actor(key = String)]
enum Room {
    Enter,
}

#[derive(Debug)]
struct RoomState;

#[handlers(inspect)]
impl RoomActor for RoomState {
    fn enter(&mut self) {}
}

#[test]
fn search_finds_idle_key_and_opens_it() {
    let program = Program::start();
    let rooms = Room::keyed(&program.system, |_| RoomState);
    rooms.get("lobby").enter().unwrap();
    rooms.get("kitchen").enter().unwrap();
    let mut top = program.top();
    top.wait_for("keys that are not listed: 2");
    top.keys("/lob\n");
    top.wait_for(r#"Room["lobby"]"#);
    top.keys("\n");
    top.wait_for("State\nRoomState");
}
