//! [`System::idle`]: the wait until no actor has work.

use std::future::poll_fn;
use std::sync::Arc;

use crate::deadlock::tracker;
use crate::exit::Place;
use crate::failure::{Failure, Result};
use crate::system::System;
use crate::system::quiet::Watch;

impl System {
    /// Waits until no actor has work, however long that takes. A batch program awaits it before the
    /// [shutdown](System::shutdown), which has a timeout, and a test before it looks at the results.
    ///
    /// Work is a queued message, an open batch, a running handler or hook, a job of
    /// [`spawn_blocking`](System::spawn_blocking), and a future that a handler has started with
    /// [`pipe`](crate::Context::pipe) or [`spawn`](crate::Context::spawn). Timers, streams, `Task`s, messages that
    /// `ready` holds and durable keys are no work, so they can make an actor busy again after this has returned. To
    /// import a stream, await its end first.
    ///
    /// A batch without a time limit is handed over early, and one with `within` takes its time. An actor that stops
    /// meanwhile, as without a handle, waits for its futures only [as long as any stop](crate::Handle::stop).
    ///
    /// ```
    /// use std::sync::Arc;
    /// use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Import { Row }
    /// struct ImportState(Arc<AtomicU32>);
    /// #[handlers]
    /// impl ImportActor for ImportState {
    ///     fn row(&mut self) { self.0.fetch_add(1, SeqCst); }
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let rows = Arc::new(AtomicU32::new(0));
    /// let import = Import::spawn(&system, ImportState(rows.clone()));
    /// for _ in 0..1_000 {
    ///     import.row()?;
    /// }
    /// system.idle().await?;
    /// assert_eq!(rows.load(SeqCst), 1_000);
    /// system.shutdown().await
    /// # }
    /// ```
    ///
    /// Without an async runtime, pass the future to [`wait`](crate::wait).
    ///
    /// # Errors
    /// If a handler or hook of this system awaits it, because that is work itself. So is a future that a handler pipes:
    /// give its key to [`abort_at_stop`](crate::Context::abort_at_stop), or it waits for itself forever.
    pub fn idle(&self) -> impl Future<Output = Result<()>> + Send + use<> {
        let system = Arc::clone(self.inner());
        async move {
            let caller = tracker::polled_in(system.address());
            if let Some(actor) = caller.and_then(|it| system.registry.find(it))
                && actor.place() != Place::Task
            {
                return Err(Failure::msg(format!(
                    "deadlock: actor {} awaits `idle()` {}, and so waits for itself",
                    actor.label(),
                    actor.place()
                )));
            }
            system.watchers.excuse_this_thread();
            let mut watch = Watch::new(&system, |actor| !actor.is_durable_key());
            watch.caller = caller;
            poll_fn(|cx| watch.poll_quiet(cx)).await;
            Ok(())
        }
    }
}
