//! [`Pending`]: the future of a call on a cluster.

use std::time::Duration;

use zctor::extend::CallError;
use zctor::sending::WaitInHandler;

use crate::error::ClusterError;

/// The future of a call on a [`Cluster`](crate::Cluster). It does nothing until you await it or
/// call [`wait`](zctor::extend::Pending::wait). Set a timeout with
/// [`timeout`](zctor::extend::Pending::timeout).
///
/// # Cancel safety
///
/// Dropping the future does not cancel a request that was already sent. The other node still
/// executes the request, and any handles in its reply are dropped.
#[doc(alias = "ClusterFuture")]
pub type Pending<T, E = ClusterError> = zctor::extend::Pending<T, E>;

impl CallError for ClusterError {
    fn timeout(call: String, limit: Duration) -> Self {
        ClusterError::Timeout { call, limit }
    }

    fn wait_in_handler(refusal: WaitInHandler) -> Self {
        ClusterError::WaitInHandler(refusal)
    }
}
