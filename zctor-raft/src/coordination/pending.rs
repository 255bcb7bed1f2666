//! [`Pending`]: the future of a call on a coordinator.

use std::time::Duration;

use zctor::extend::CallError;
use zctor::sending::WaitInHandler;

use super::LeaseError;

/// The future of a call in this module. It is lazy: await it, or call
/// [`wait`](zctor::extend::Pending::wait).
///
/// # Cancel safety
///
/// If it is dropped, a lease that the call has acquired is released.
#[doc(alias = "LeaseFuture")]
pub type Pending<T> = zctor::extend::Pending<T, LeaseError>;

impl CallError for LeaseError {
    fn timeout(_: String, limit: Duration) -> Self {
        LeaseError::Timeout(limit)
    }

    fn wait_in_handler(refusal: WaitInHandler) -> Self {
        LeaseError::WaitInHandler(refusal)
    }
}
