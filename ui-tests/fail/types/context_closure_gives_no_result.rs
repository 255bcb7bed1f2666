//! The closure of `child_with_context` returns the state without `Ok`.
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

fn child() -> Child<Session> {
    Session::child_with_context(async |_ctx| SessionState(0))
}

fn main() {}
