//! The closure of `spawn_with_context` lacks `move`.
use zctor::prelude::*;

#[actor]
enum Session {
    Tick,
}

struct SessionState(u8);

#[handlers]
impl SessionActor for SessionState {
    fn tick(&mut self) {
        self.0 += 1;
    }
}

fn start(system: &System, first: u8) -> SessionHandle {
    Session::spawn_with_context(system, async |_ctx| Ok(SessionState(first)))
}

fn main() {}
