//! A local state is made with its context.
use zctor::prelude::*;

#[actor(thread = local)]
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

fn start(system: &System) -> SessionHandle {
    Session::spawn_with_context(system, async |ctx| {
        ctx.send(Session::Tick)?;
        Ok(SessionState(0))
    })
}

fn main() {}
