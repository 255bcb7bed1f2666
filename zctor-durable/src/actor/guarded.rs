//! Runs a user's handler so that its panic, its error or its timeout fails only its transaction.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use zctor::extend::guard::{catch, plain};
use zctor::{Failure, System};

use crate::base::error::{ErrorKind, StoreError};

pub(crate) async fn guarded(
    handler: impl Future<Output = Result<(), Failure>>,
) -> Result<(), StoreError> {
    let mut handler = pin!(handler);
    poll_fn(|cx| match catch(|| handler.as_mut().poll(cx)) {
        Ok(polled) => polled.map_err(|failure| {
            StoreError::of_kind(
                ErrorKind::HandlerFailed,
                plain(&format_args!("{failure:#}")),
            )
        }),
        Err(panic) => Poll::Ready(Err(StoreError::of_kind(
            ErrorKind::Panic,
            format!("it {panic}"),
        ))),
    })
    .await
}

pub(crate) async fn with_timeout(
    system: &System,
    limit: Duration,
    handler: impl Future<Output = Result<(), StoreError>>,
) -> Result<(), StoreError> {
    let late = |_| {
        let text = format!("it took longer than the `handler_timeout` of {limit:?}");
        Err(StoreError::of_kind(ErrorKind::HandlerFailed, text))
    };
    system.timeout(limit, handler).await.unwrap_or_else(late)
}
