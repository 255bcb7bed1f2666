//! The closure of `spawn_with_context` keeps an `Rc` across an await.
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

fn start(system: &System) -> SessionHandle {
    Session::spawn_with_context(system, async |_ctx| {
        let first = std::rc::Rc::new(0);
        async {}.await;
        Ok(SessionState(*first))
    })
}

fn main() {}
