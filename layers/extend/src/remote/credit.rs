//! A relay's knowledge of the free slots in the mailbox of a target that reports no progress.
//!
//! The relay sends as many messages as that mailbox has free slots, and then asks again.

use std::future::pending;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use zctor_executor::deadline::Deadline;
use zctor_runtime::internals::Command;
use zctor_runtime::{Handle, Protocol};

use crate::cells::proxy::MaybeProxy;
use crate::remote::inlet::{CLOSED, Inlet, STALLED};

/// The time between two requests for a status. A mailbox reports no changes of it, since local
/// actors would pay for that.
const INTERVAL: Duration = Duration::from_millis(20);

type Wait<T> = Pin<Box<dyn Future<Output = T> + Send>>;

pub(super) enum Credit {
    /// The number of ordinary messages that the target has room for, at least 1.
    Granted(usize),
    Requested {
        answer: Wait<usize>,
        stall: Option<Wait<()>>,
    },
    /// The mailbox is closed, until a supervisor of the target opens it again.
    Closed(Wait<()>),
}

impl Credit {
    pub(super) async fn first<P: Protocol>(target: &Handle<P>) -> Credit {
        Credit::new(credit_of(target.clone()).await, target)
    }

    fn new<P: Protocol>(slots: usize, target: &Handle<P>) -> Credit {
        match slots {
            0 => Credit::Closed(until(target.clone(), |status| status != CLOSED)),
            _ => Credit::Granted(slots),
        }
    }

    fn request<P: Protocol>(target: &Handle<P>) -> Credit {
        Credit::Requested {
            answer: Box::pin(credit_of(target.clone())),
            stall: None,
        }
    }

    /// Returns the credit after a message was refused as stopped or unreachable.
    pub(super) fn refused<P: Protocol>(target: &Handle<P>) -> Credit {
        match target.cell().proxy() {
            // The refusal of a proxy is final.
            Some(_) => Credit::Closed(Box::pin(pending())),
            None => Credit::new(0, target),
        }
    }

    pub(super) fn allows(&self, is_high: bool) -> bool {
        match self {
            Credit::Granted(_) => true,
            Credit::Requested { .. } => is_high,
            Credit::Closed(_) => false,
        }
    }

    /// Counts an ordinary message that was passed on.
    pub(super) fn spend<P: Protocol>(&mut self, target: &Handle<P>) {
        match self {
            Credit::Granted(slots @ 2..) => *slots -= 1,
            _ => *self = Credit::request(target),
        }
    }

    /// Sends the requests that are due, and reads their answers.
    pub(super) fn update<P: Protocol>(&mut self, target: &Handle<P>, cx: &mut Context<'_>) {
        loop {
            let next = match self {
                Credit::Granted(_) => return,
                Credit::Requested { answer, .. } => {
                    answer.as_mut().poll(cx).map(|it| Credit::new(it, target))
                }
                Credit::Closed(open) => open.as_mut().poll(cx).map(|()| Credit::request(target)),
            };
            let Poll::Ready(next) = next else { return };
            *self = next;
        }
    }

    /// Ready when the target is idle, and its mailbox is full of messages that are not ready.
    pub(super) fn poll_stalled<P: Protocol>(
        &mut self,
        target: &Handle<P>,
        cx: &mut Context<'_>,
    ) -> Poll<()> {
        let Credit::Requested { stall, .. } = self else {
            return Poll::Pending;
        };
        let wait = stall.get_or_insert_with(|| until(target.clone(), |it| it == STALLED));
        wait.as_mut().poll(cx).map(|()| *stall = None)
    }
}

/// Waits for room in the mailbox of `target`. Returns 0 if that is closed.
async fn credit_of<P: Protocol>(target: Handle<P>) -> usize {
    Inlet::of(&target).credit().await
}

/// Waits for a status of the mailbox of `target`.
fn until<P: Protocol>(target: Handle<P>, is_awaited: fn(usize) -> bool) -> Wait<()> {
    Box::pin(async move {
        let cell = target.cell();
        let executor = cell.executor();
        // The deadlines of a terminated executor pass at once.
        while !executor.is_terminated() {
            Deadline::after(executor, INTERVAL).await;
            let status = match cell.is_proxy() {
                true => cell.ask_route(Command::Status).await.unwrap_or(CLOSED),
                false => Inlet::of(&target).status(),
            };
            if is_awaited(status) {
                return;
            }
        }
        pending().await
    })
}
