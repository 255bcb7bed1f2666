//! The clock, and timers that the workers fire.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use crate::context::CONTEXT;
use crate::scheduler::{Scheduler, TimerKey};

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

pub struct Sleep {
    scheduler: Arc<Scheduler>,
    key: TimerKey,
}

pub fn sleep_until(deadline: Instant) -> Sleep {
    let entered = CONTEXT.with(|it| it.entered.borrow().clone());
    Sleep {
        scheduler: entered.expect("a task sleeps"),
        key: (deadline.0, checker::choose(u64::MAX)),
    }
}

impl Sleep {
    pub fn deadline(&self) -> Instant {
        Instant(self.key.0)
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        if std::time::Instant::now() >= self.key.0 {
            return Poll::Ready(());
        }
        self.scheduler.set_timer(self.key, cx.waker().clone());
        Poll::Pending
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        self.scheduler.cancel_timer(self.key);
    }
}
