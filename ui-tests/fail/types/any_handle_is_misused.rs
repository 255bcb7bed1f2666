//! An `AnyHandle` is made of an owned handle, and is sent a message.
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

fn convert(session: SessionHandle) -> zctor::stopping::AnyHandle {
    session.into()
}

fn send(any: zctor::stopping::AnyHandle) {
    any.tell(Session::Tick);
}

fn main() {}
