//! The shutdown of a service at a signal.

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use zctor_executor::util::catch_panic;
use zctor_runtime::internals::{Fate, SystemInner, shut_down_even_if_dropped, turns};
use zctor_runtime::{Failure, Handle, Protocol, Result, Shutdown, System};

use crate::children::root::has_failed;
use crate::system::first_tasks::FirstTasks;

pub(crate) fn shutdown_on_signal<P: Protocol>(of: &System, root: &Handle<P>) -> Shutdown {
    let (system, root) = (Arc::clone(of.inner()), root.clone());
    // Tokio panics in a runtime without its I/O driver.
    let install = || system.executor.context().enter(OsSignals::install);
    let signals = catch_panic::catch(install)
        .unwrap_or_else(|| Err(io::Error::other("the tokio runtime needs `enable_io()`")));
    system.extensions.get::<FirstTasks>().release();
    Shutdown::by(of.inner(), stop_at_signal(system, root, signals))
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
    match reason.filter(|reason| has_failed(root.cell(), reason)) {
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
