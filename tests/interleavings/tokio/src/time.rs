//! The names that the runtime's clock for a current-thread runtime needs to compile. No scenario has such a runtime.

use std::pin::Pin;
use std::task::{Context, Poll};

#[derive(Clone, Copy, PartialEq)]
pub struct Instant(std::time::Instant);

impl Instant {
    pub fn now() -> Instant {
        Instant(std::time::Instant::now())
    }

    pub fn from_std(instant: std::time::Instant) -> Instant {
        Instant(instant)
    }

    pub fn into_std(self) -> std::time::Instant {
        self.0
    }
}

pub enum Sleep {}

pub fn sleep_until(_: Instant) -> Sleep {
    checker::fail("the stand-in for tokio has no timers")
}

impl Sleep {
    pub fn deadline(&self) -> Instant {
        match *self {}
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<()> {
        match *self {}
    }
}
