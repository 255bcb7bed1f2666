//! The closure of `spawn_with_context` is not async, or is a future.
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

fn plain(system: &System) -> SessionHandle {
    Session::spawn_with_context(system, |_ctx| Ok(SessionState(0)))
}

fn future(system: &System) -> SessionHandle {
    Session::spawn_with_context(system, async { Ok(SessionState(0)) })
}

fn main() {}
