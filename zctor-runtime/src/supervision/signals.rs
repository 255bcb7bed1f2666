//! The shutdown of a service at a signal: first its supervision tree, and then its system.

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use crate::executor::deadline::Deadline;
use crate::exit::Fate;
use crate::failure::{Failure, Result};
use crate::messaging::handle::Handle;
use crate::protocol::Protocol;
use crate::system::System;
use crate::system::inner::SystemInner;
use crate::system::shutdown::{Shutdown, shut_down};
use crate::util::catch_panic;

impl System {
    /// Waits for SIGTERM or Ctrl-C, or for the exit of `root`. Then stops `root`, and after it the system. End the
    /// `main` of a service with it. It needs the feature `signals`.
    ///
    /// ```no_run
    /// # use zctor::{prelude::*, supervising::Task};
    /// # #[supervisor] enum App { #[child] Http(Task) }
    /// # struct AppState;
    /// # impl AppChildren for AppState {
    /// #     fn http(&mut self, _: &AppHandle) -> Child<Task> { Task::child(|stop| async { Ok(stop.await) }) }
    /// # }
    /// #[tokio::main]
    /// async fn main() -> zctor::Result<()> {
    ///     let system = System::on_tokio()?;
    ///     let app = App::spawn(&system, AppState);
    ///     system.shutdown_on_signal(&app).await
    /// }
    /// ```
    ///
    /// `root` stops its children in reverse order. Meanwhile all other actors run as usual, so open requests still
    /// find keys and other actors outside the tree. Both steps share the
    /// [`shutdown_limit`](crate::SystemBuilder::shutdown_limit). If the tree uses it up, the other actors get one
    /// [`grace`](crate::SystemBuilder::grace) period before they are killed.
    ///
    /// The signal handlers are installed by this call, before the future is polled. They stay for the life of the
    /// process, so a second signal has no effect. Before this call a signal ends the process immediately, or is lost if the
    /// process has PID 1, so start the tree with `spawn` and not with `start`. On Windows only Ctrl-C is handled, and a
    /// second one ends the process.
    ///
    /// # Errors
    /// If `root` has given up, crashed or been killed; if the [shutdown](System::shutdown) had to kill actors; or if
    /// the handlers cannot be installed. The system has shut down in each case.
    pub fn shutdown_on_signal<P: Protocol>(&self, root: &Handle<P>) -> Shutdown {
        let (system, root) = (Arc::clone(self.inner()), root.clone());
        // Tokio panics in a runtime without its I/O driver.
        let install = || system.executor.context().enter(OsSignals::install);
        let signals = catch_panic::catch(install)
            .unwrap_or_else(|| Err(io::Error::other("the tokio runtime needs `enable_io()`")));
        Shutdown::by(self.inner(), stop_at_signal(system, root, signals))
    }
}

async fn stop_at_signal<P: Protocol>(
    system: Arc<SystemInner>,
    root: Handle<P>,
    signals: io::Result<OsSignals>,
) -> Result<()> {
    let (mut exit, mut reason) = (root.stopped(), None);
    let mut has_exited =
        |cx: &mut Context<'_>| Pin::new(&mut exit).poll(cx).map(|it| reason = Some(it));
    let installed = match signals {
        Ok(mut signals) => {
            poll_fn(|cx| either(signals.poll(cx), || has_exited(cx))).await;
            Ok(())
        }
        Err(error) => Err(Failure::msg(format!("cannot wait for signals: {error}"))),
    };

    let (began, limit) = (system.events.since_start(), system.shutdown_limit);
    system.shutdown.begin(began, limit);
    root.stop();
    let mut deadline = Deadline::after(&system.executor, limit);
    poll_fn(|cx| either(has_exited(cx), || deadline.poll_passed(cx))).await;

    let left = limit.saturating_sub(system.events.since_start().saturating_sub(began));
    let left = left.max(system.grace.min(limit));
    system.shutdown.set_time_left(left);
    let shut_down = shut_down(system).await;
    // A root that is late has no reason yet. The shutdown kills it, and reports that.
    match reason.filter(|reason| root.cell().has_failed_as_root(reason)) {
        Some(reason) => Err(format!("{} {}", root.label(), Fate(Some(&reason))).into()),
        None => installed.and(shut_down),
    }
}

fn either(first: Poll<()>, second: impl FnOnce() -> Poll<()>) -> Poll<()> {
    if first.is_ready() { first } else { second() }
}

#[cfg(unix)]
struct OsSignals([tokio::signal::unix::Signal; 2]);

#[cfg(windows)]
struct OsSignals([tokio::signal::windows::CtrlC; 1]);

impl OsSignals {
    #[cfg(unix)]
    fn install() -> io::Result<OsSignals> {
        use tokio::signal::unix::{SignalKind, signal};

        let terminate = signal(SignalKind::terminate())?;
        Ok(OsSignals([terminate, signal(SignalKind::interrupt())?]))
    }

    #[cfg(windows)]
    fn install() -> io::Result<OsSignals> {
        Ok(OsSignals([tokio::signal::windows::ctrl_c()?]))
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        match self.0.iter_mut().any(|it| it.poll_recv(cx).is_ready()) {
            true => Poll::Ready(()),
            false => Poll::Pending,
        }
    }
}
