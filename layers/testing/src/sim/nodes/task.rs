//! Tasks that a scenario runs on a node.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};

use crate::sim::nodes::node::SimNode;

/// A future of the output of a task, returned by [`SimNode::spawn`]. It resolves to `None` if the
/// node's process exited before the task finished. Dropping this future does not cancel the task.
pub struct SimTask<T>(oneshot::AsyncReceiver<T>);

impl SimNode {
    /// Runs a future as a task of this node, so the task freezes and exits with the node's process.
    ///
    /// If the task panics, the simulation panics, so you can use assertions in the task.
    pub fn spawn<T: Send + 'static>(
        &self,
        future: impl Future<Output = T> + Send + 'static,
    ) -> SimTask<T> {
        let (sender, receiver) = oneshot::async_channel();
        self.system()
            .spawn(async move { drop(sender.send(future.await)) });
        SimTask(receiver)
    }
}

impl<T> Future for SimTask<T> {
    type Output = Option<T>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<T>> {
        Pin::new(&mut self.0).poll(cx).map(Result::ok)
    }
}

impl<T> fmt::Debug for SimTask<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SimTask")
    }
}
