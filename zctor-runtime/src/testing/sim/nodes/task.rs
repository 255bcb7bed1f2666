//! Tasks that a scenario runs on a node.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};

use crate::testing::sim::nodes::node::SimNode;

/// The output of a task of [`SimNode::spawn`]: none if the process ended before the
/// task did. The task goes on when this is dropped.
pub struct SimTask<T>(oneshot::AsyncReceiver<T>);

impl SimNode {
    /// Runs a future as a task of this node, which freezes and ends with its process.
    ///
    /// A panic of the task is a panic of the simulation, so it can make assertions.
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
