//! [`Release`]: a program, and the values that it stores, sends and expects.

use std::any::Any;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use futures_util::future::LocalBoxFuture;
use zctor_durable::Store;
use zctor_durable::serde_json::Value as Json;

/// Where a program has the changed type.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Place {
    Key,
    State,
    /// In a call with an ID, and in a stored timer.
    Command,
    Query,
    Reply,
    Error,
    Column,
}

pub trait Sample: Any + Debug + Send + Sync {
    fn equals(&self, other: &dyn Any) -> bool;
}

impl<T: Any + Debug + PartialEq + Send + Sync> Sample for T {
    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }
}

#[derive(Clone, Debug)]
pub struct Value(Arc<dyn Sample>);

impl Value {
    pub fn new(value: impl Sample) -> Value {
        Value(Arc::new(value))
    }

    pub fn as_any(&self) -> &dyn Any {
        &*self.0
    }
}

impl PartialEq for Value {
    fn eq(&self, other: &Value) -> bool {
        (*self.0).equals(other.as_any())
    }
}

impl Eq for Value {}

/// A release has only one key.
impl Hash for Value {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// The error says what was refused, or read as another value.
pub type Step<'a, T = ()> = LocalBoxFuture<'a, Result<T, String>>;

/// A started release.
pub trait Service {
    /// Sends a command that sets a timer and appends a row, and a command that fails.
    fn put(&self, id: &'static str) -> Step<'_>;

    /// Checks the state and the rows after so many puts, and returns the number of handled timers.
    fn read(&self, puts: u32) -> Step<'_, u32>;
}

#[derive(Clone)]
pub struct Release {
    /// Its position in [`RUNNING`]. The two releases of a case need different slots.
    pub slot: usize,
    pub start: fn(&Store) -> Step<'_, Box<dyn Service>>,
    /// Each other place has `true`.
    pub changed: Option<(Place, Value)>,
    /// Raises the version of the state.
    pub upgrade: Option<fn(Json) -> Json>,
    /// The view multiplies the number of puts by it.
    pub factor: u32,
    /// The value of the further column, if the program has one.
    pub note: Option<u32>,
}

thread_local! {
    /// A decoder has no context, and a simulation runs on one thread.
    pub static RUNNING: RefCell<[Option<Release>; 2]> = RefCell::default();
    /// The sorts of message that each slot has handled for the other one.
    pub static CROSSINGS: RefCell<BTreeSet<(&'static str, usize)>> = RefCell::default();
}

pub fn running(slot: usize) -> Release {
    RUNNING.with_borrow(|running| running[slot].clone().unwrap())
}

pub fn same<T: Debug + PartialEq>(found: &T, expected: &T) -> Result<(), String> {
    if found == expected {
        Ok(())
    } else {
        Err(format!("found {found:?} instead of {expected:?}"))
    }
}
