//! The thread on which tokio waits for the sockets of one store, whatever executor the system has.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt};
use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;
use tokio::task::AbortHandle;
use tokio::time::timeout;

use super::roaming;
use crate::backend::erased::Erased;
use crate::base::error::StoreError;

/// The period of a timer that the I/O thread always has. A timer that another thread sets wakes the I/O thread if
/// it is the earliest. The timeouts of statements are longer than this period, so they cause no such wake.
const LONGEST_SLEEP: Duration = Duration::from_secs(5);

/// A tokio runtime on a dedicated thread, which ends when the last clone is dropped.
#[derive(Clone)]
pub(super) struct IoThread {
    handle: Handle,
    _running: Arc<oneshot::Sender<()>>,
}

impl IoThread {
    pub(super) async fn start() -> Result<IoThread, StoreError> {
        const FAILED: &str = "cannot start the thread of the store's connections";
        let (running, mut stopped) = oneshot::channel();
        let (report, started) = oneshot::channel();
        // The caller may be a task of tokio, where dropping a runtime panics.
        let run = move || match Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                let _ = report.send(Ok(runtime.handle().clone()));
                runtime.block_on(async {
                    while timeout(LONGEST_SLEEP, &mut stopped).await.is_err() {}
                });
                runtime.shutdown_background();
            }
            Err(error) => drop(report.send(Err(error))),
        };
        let thread = std::thread::Builder::new().name("zctor-postgres".into());
        let failed = |error| StoreError::unavailable(FAILED).caused_by(error);
        thread.spawn(run).map_err(failed)?;
        let handle = started.await.map_err(|_| StoreError::unavailable(FAILED))?;
        Ok(IoThread {
            handle: handle.map_err(failed)?,
            _running: Arc::new(running),
        })
    }

    /// Calls `wake`, and polls on the current thread the [roaming] tasks that it wakes.
    pub(super) fn run_here(&self, wake: impl FnOnce()) {
        let _context = self.handle.enter();
        roaming::run_here(wake);
    }

    /// Starts `work` on the thread. Dropping the returned future does not cancel the work, because
    /// that would leave a connection in the middle of a statement.
    pub(super) fn run<T, F>(
        &self,
        work: F,
    ) -> impl Future<Output = Result<T, StoreError>> + use<T, F>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let thread = self.clone();
        let task = self.handle.spawn(erase(work));
        async move {
            let result = task.await.map(Erased::restore);
            drop(thread);
            result.map_err(|error| {
                StoreError::unavailable("a call of the store has failed").caused_by(error)
            })
        }
    }
}

/// Starts another task from a task of the thread.
pub(super) fn spawn(work: impl Future<Output = ()> + Send + 'static) -> AbortHandle {
    Handle::current().spawn(erase(work)).abort_handle()
}

/// tokio compiles the code of a task for each type of future.
fn erase(work: impl Future<Output: Send> + Send + 'static) -> BoxFuture<'static, Erased> {
    work.map(Erased::new).boxed()
}
