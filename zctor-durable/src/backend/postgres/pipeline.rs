//! [`Pipeline`]: sends commits and reads of the fence on one connection, each without waiting for the last answer.
//!
//! Only their speed depends on the order, because each commit names the number of the fence that it builds on.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::task::Poll;
use std::time::Duration;

use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;
use zctor::extend::guard::{catch, lock};

use super::calls::Call;
use super::connection::Connection;
use super::errors::Fault;
use super::io_thread::IoThread;
use super::pool::ConnectionUse;
use super::window::Window;
use super::{Shared, roaming};
use crate::backend::Answer;
use crate::backend::erased::Erased;
use crate::base::error::StoreError;

/// After this time the pipeline runs empty, so that other calls get their turn on the connection.
const TURN: Duration = Duration::from_millis(250);

type Caller = oneshot::Sender<Result<Erased, Fault>>;

struct Request {
    work: Call,
    /// False if the call has several statements, so that the next call would overtake its last one.
    is_one_statement: bool,
    caller: Caller,
}

#[derive(Clone)]
pub(super) struct Pipeline {
    thread: IoThread,
    requests: mpsc::UnboundedSender<Request>,
    size: Arc<AtomicUsize>,
}

/// The pipeline's task.
struct Driver {
    requests: mpsc::UnboundedReceiver<Request>,
    window: Window,
    size: Arc<AtomicUsize>,
}

impl Pipeline {
    pub(super) fn start(thread: IoThread, shared: Arc<Shared>) -> Pipeline {
        let (sender, requests) = mpsc::unbounded_channel();
        let size = Arc::new(AtomicUsize::new(1));
        let driver = Driver {
            requests,
            window: Window::default(),
            size: Arc::clone(&size),
        };
        drop(thread.run(roaming::task(driver.run(shared).boxed())));
        Pipeline {
            thread,
            requests: sender,
            size,
        }
    }

    pub(super) fn window(&self) -> usize {
        self.size.load(Relaxed)
    }

    /// Runs `work`, and never cancels it once it has begun. The outer error is a panic.
    pub(super) fn send(
        &self,
        work: Call,
        is_one_statement: bool,
        is_small: bool,
    ) -> Answer<Result<Erased, Fault>> {
        let (caller, answer) = oneshot::channel();
        let send = || {
            drop(self.requests.send(Request {
                work,
                is_one_statement,
                caller,
            }))
        };
        if is_small {
            self.thread.run_here(send);
        } else {
            send();
        }
        let thread = self.thread.clone();
        Box::pin(async move {
            let answer = answer.await;
            drop(thread);
            answer.map_err(|_| StoreError::unavailable("a call of the store has failed"))
        })
    }
}

impl Driver {
    async fn run(mut self, shared: Arc<Shared>) {
        let mut next = None;
        loop {
            if next.is_none() {
                next = self.requests.recv().await;
            }
            let Some(first) = next.take() else {
                return;
            };
            // A panic fails only the calls of its turn.
            let mut turn = pin!(self.take_turn(&shared, first));
            next =
                poll_fn(|cx| catch(|| turn.as_mut().poll(cx)).unwrap_or(Poll::Ready(None))).await;
        }
    }

    /// Returns the request if it needs another connection.
    async fn take_turn(&mut self, shared: &Shared, first: Request) -> Option<Request> {
        let mut turn = shared.pool.turn(ConnectionUse::Write).await;
        // While the server is away, calls that were given up must not pile up.
        if first.caller.is_closed() {
            return None;
        }
        let failed = match turn.connection().await {
            Ok(connection) => {
                *lock(&shared.reach) = connection.reach();
                // While logins fail, the loads may need this connection too.
                let may_overlap = connection.is_direct() && shared.pool.login_error().is_none();
                if !may_overlap {
                    self.window = Window::default();
                } else if let Err(fault) = self.ping(connection).await {
                    turn.end(Some(&fault));
                    return Some(first);
                }
                self.stream(shared, connection, first, may_overlap).await
            }
            Err(fault) => vec![(first.caller, fault)],
        };
        let faults = failed.iter().map(|(_, fault)| fault);
        turn.end(faults.max_by_key(|it| (it.is_from_wrong_server(), it.needs_new_connection())));
        for (caller, fault) in failed {
            drop(caller.send(Err(fault)));
        }
        None
    }

    /// Measures the round trip, if that is due.
    async fn ping(&mut self, connection: &Connection) -> Result<(), Fault> {
        let sent = Instant::now();
        if self.window.needs_ping(sent) {
            connection
                .ping()
                .await
                .inspect_err(|_| self.window = Window::default())?;
            self.window.pinged(sent, Instant::now());
        }
        Ok(())
    }

    /// Runs requests until none is in flight, and returns those that have failed.
    async fn stream(
        &mut self,
        shared: &Shared,
        connection: &Connection,
        first: Request,
        may_overlap: bool,
    ) -> Vec<(Caller, Fault)> {
        let (mut running, mut failed) = (FuturesUnordered::new(), Vec::new());
        let (end, mut next, mut takes_more) = (Instant::now() + TURN, Some(first), may_overlap);
        poll_fn(|cx| {
            loop {
                if let Some(Request {
                    work,
                    is_one_statement,
                    caller,
                }) = next.take()
                {
                    let sent = Instant::now();
                    takes_more &= is_one_statement && sent < end;
                    running
                        .push(work(connection, shared).map(move |result| (caller, sent, result)));
                }
                match running.poll_next_unpin(cx) {
                    Poll::Ready(None) => return Poll::Ready(()),
                    Poll::Ready(Some((caller, sent, Ok(answer)))) => {
                        self.window.answered(sent, Instant::now());
                        self.size.store(self.window.size(), Relaxed);
                        drop(caller.send(Ok(answer)));
                    }
                    Poll::Ready(Some((caller, _, Err(fault)))) => {
                        takes_more = false;
                        failed.push((caller, fault));
                    }
                    Poll::Pending => match takes_more.then(|| self.requests.poll_recv(cx)) {
                        Some(Poll::Ready(Some(request))) => next = Some(request),
                        _ => return Poll::Pending,
                    },
                }
            }
        })
        .await;
        failed
    }
}
