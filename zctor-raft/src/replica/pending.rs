//! [`Pending`]: the future of a call on a replica.

use std::time::Duration;

use zctor::extend::CallError;
use zctor::sending::WaitInHandler;

use super::ReplicaError;

/// The future of a call on a [`Replica`](crate::Replica). It is lazy: await it, or call
/// [`wait`](zctor::extend::Pending::wait).
///
/// # Cancel safety
///
/// If the future of a replica's start is dropped, the start is undone. Any other call that has
/// begun may still take effect.
#[doc(alias = "ReplicaFuture")]
pub type Pending<T> = zctor::extend::Pending<T, ReplicaError>;

impl CallError for ReplicaError {
    fn timeout(call: String, limit: Duration) -> Self {
        let reason = format!("{call} was still under way");
        ReplicaError::Timeout { limit, reason }
    }

    fn wait_in_handler(refusal: WaitInHandler) -> Self {
        ReplicaError::WaitInHandler(refusal)
    }
}
