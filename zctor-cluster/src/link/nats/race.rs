//! Attempts that overlap, so that a silent server delays the next one only briefly.

use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use tokio::time::timeout;

/// The time after which the next attempt begins, unless an earlier one has failed before.
const HEAD_START: Duration = Duration::from_millis(250);

/// Returns the first success, or all errors, or only the first error that `is_final`.
pub(super) async fn race<T, E>(
    attempts: Vec<impl Future<Output = Result<T, E>>>,
    is_final: impl Fn(&E) -> bool,
) -> Result<T, Vec<E>> {
    let (mut waiting, mut running) = (attempts.into_iter(), FuturesUnordered::new());
    let mut errors = Vec::new();
    loop {
        running.extend(waiting.next());
        match timeout(HEAD_START, running.next()).await {
            Ok(Some(Ok(value))) => return Ok(value),
            Ok(Some(Err(error))) if is_final(&error) => return Err(vec![error]),
            Ok(Some(Err(error))) => errors.push(error),
            Ok(None) => return Err(errors),
            Err(_) => {}
        }
    }
}
