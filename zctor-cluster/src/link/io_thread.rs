//! The thread on which tokio waits for the sockets of one endpoint.

use std::sync::Arc;

use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;
use tokio::task::JoinSet;

use super::{LinkError, LinkErrorKind, Opening};

/// A tokio runtime on a thread of its own, which ends when the last clone is dropped.
#[derive(Clone)]
pub(super) struct IoThread {
    handle: Handle,
    _running: Arc<oneshot::Sender<()>>,
}

impl IoThread {
    pub(super) async fn start() -> Result<Self, LinkError> {
        let failed = |error: &dyn std::error::Error| {
            let message = format!("cannot start the thread of the link: {error}");
            LinkError::new(LinkErrorKind::Config, message)
        };
        let (running, stopped) = oneshot::channel();
        let (report, started) = oneshot::channel();
        // The caller may be a task of tokio, where dropping a runtime panics.
        let run = move || match Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                let _ = report.send(Ok(runtime.handle().clone()));
                let _ = runtime.block_on(stopped);
                runtime.shutdown_background();
            }
            Err(error) => drop(report.send(Err(error))),
        };
        let thread = std::thread::Builder::new().name("zctor-link".into());
        thread.spawn(run).map_err(|error| failed(&error))?;
        let handle = started.await.map_err(|error| failed(&error))?;
        Ok(Self {
            handle: handle.map_err(|error| failed(&error))?,
            _running: Arc::new(running),
        })
    }

    pub(super) fn handle(&self) -> &Handle {
        &self.handle
    }

    /// Returns a future that runs `work` on the thread, and cancels it when it is dropped.
    pub(super) fn run<T: Send + 'static>(
        &self,
        work: impl Future<Output = Result<T, LinkError>> + Send + 'static,
    ) -> Opening<T> {
        let thread = self.clone();
        Box::pin(async move {
            let mut task = JoinSet::new();
            task.spawn_on(work, thread.handle());
            let result = task.join_next().await.expect("the set has one task");
            result.unwrap_or_else(|panic| Err(LinkError::new(LinkErrorKind::Lost, panic)))
        })
    }
}
