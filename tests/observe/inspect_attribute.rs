//! The forms of `#[handlers(inspect)]`.

use std::fmt::{self, Debug};

use zctor::observe::StateError;
use zctor::prelude::*;

use self::SafeActor as Keeper;
use crate::house::quiet;
use crate::support::{HANG, within};

#[actor]
enum Safe {
    Lock,
}

#[derive(Debug)]
struct Open<T>(T);

#[handlers(Safe, inspect)]
impl<T: Debug + Send + 'static> Keeper for Open<T> {
    fn lock(&mut self) {}
}

struct Secret(&'static str);

impl Secret {
    fn masked(&self, out: &mut dyn fmt::Write) -> fmt::Result {
        write!(out, "{} letters", self.0.len())
    }
}

#[handlers(inspect = Self::masked, Safe, crate = zctor)]
impl Keeper for Secret {
    fn ready(&self, _: SafeKind) -> bool {
        false
    }
    fn lock(&mut self) {
        self.0 = "";
    }
}

fn plain<S: fmt::Display>(state: &S, out: &mut dyn fmt::Write) -> fmt::Result {
    write!(out, "{state}")
}

#[handlers(inspect = plain)]
impl SafeActor for u8 {
    fn lock(&mut self) {}
}

#[handlers]
impl SafeActor for bool {
    fn lock(&mut self) {}
}

/// Returns the text of a state that was offered a `Lock`.
fn text_of(state: impl SafeActor) -> Result<String, StateError> {
    let sim = quiet(1);
    let safe = Safe::spawn(sim.system(), state);
    safe.lock().unwrap();
    sim.run_until_idle();
    Ok(sim.system().state_of(safe.id(), HANG).wait()?.text)
}

#[test]
fn each_form_of_inspect_writes_the_state() {
    within(30, || {
        assert_eq!(text_of(Open(7)).unwrap(), "Open(\n    7,\n)");
        assert_eq!(text_of(Secret("sesame")).unwrap(), "6 letters");
        assert_eq!(text_of(7_u8).unwrap(), "7");
    });
}

#[test]
fn debug_without_the_argument_is_not_shown() {
    within(30, || {
        assert!(matches!(text_of(true), Err(StateError::NotInspectable)));
    });
}
