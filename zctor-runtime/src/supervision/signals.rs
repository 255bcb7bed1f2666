//! The shutdown of a service at a signal.

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use crate::exit::Fate;
use crate::failure::{Failure, Result};
use crate::messaging::handle::Handle;
use crate::protocol::Protocol;
use crate::system::System;
use crate::system::inner::SystemInner;
use crate::system::shutdown::{Shutdown, shut_down_even_if_dropped, turns};
use crate::util::catch_panic;

impl System {
    /// Waits for SIGTERM or Ctrl-C, or for the exit of `root`. Then stops `root` and shuts down. End the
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
    /// The one difference from [`shutdown`](System::shutdown) is that `root` is told to stop immediately, so a server
    /// in its last `Task` takes no new requests. Its open requests still find all other actors.
    ///
    /// The signal handlers are installed by this call, before the future is polled. They stay for the life of the
    /// process, so a second signal has no effect. Before this call a signal ends the process immediately, or is lost if
    /// the process has PID 1. So start the tree with `spawn` and not with `start`: its `Task`s then wait for this call,
    /// for at most 100 ms. On Windows only Ctrl-C is handled, and a second one ends the process.
    ///
    /// # Errors
    /// If `root` has given up, crashed or been killed; if the [shutdown](System::shutdown) fails; or if
    /// the handlers cannot be installed. The system has shut down in each case.
    pub fn shutdown_on_signal<P: Protocol>(&self, root: &Handle<P>) -> Shutdown {
        let (system, root) = (Arc::clone(self.inner()), root.clone());
        // Tokio panics in a runtime without its I/O driver.
        let install = || system.executor.context().enter(OsSignals::install);
        let signals = catch_panic::catch(install)
            .unwrap_or_else(|| Err(io::Error::other("the tokio runtime needs `enable_io()`")));
        system.first_tasks.release();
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

    let first = Arc::clone(root.cell());
    turns::begin(&system, system.shutdown_limit, Some(first));
    let shut_down = shut_down_even_if_dropped(system).await;
    // A root that has given up may have been stopping its children when the signal came.
    let reason = reason.or_else(|| root.cell().stage.ended().filter(|_| shut_down.is_ok()));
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
