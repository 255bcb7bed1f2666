//! [`Password`]: the user's function that fetches the password for each new connection.

use std::error::Error;
use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{BoxFuture, Either, select};
use futures_util::{FutureExt, TryFutureExt};
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::spawn_blocking;
use tokio::time::timeout;
use zctor::extend::guard::{catch, plain};

type PasswordCause = Box<dyn Error + Send + Sync>;

#[derive(Clone)]
pub(crate) struct Password {
    fetch: Arc<dyn Fn() -> BoxFuture<'static, Result<String, PasswordCause>> + Send + Sync>,
    /// The user's runtime, whose clients and timers the function may use.
    runtime: Option<Handle>,
}

#[derive(Debug)]
pub(super) enum NoPassword {
    Failed(PasswordCause),
    Panicked(String),
    Timeout(Duration),
    Empty,
}

impl Password {
    pub(crate) fn new<F, E>(fetch: impl Fn() -> F + Send + Sync + 'static) -> Password
    where
        F: Future<Output = Result<String, E>> + Send + 'static,
        E: Into<PasswordCause> + 'static,
    {
        Password {
            fetch: Arc::new(move || fetch().map_err(E::into).boxed()),
            runtime: None,
        }
    }

    /// Makes the function run in the context of the caller's tokio runtime, if it has one.
    pub(crate) fn in_current_runtime(mut self) -> Password {
        self.runtime = Handle::try_current().ok();
        self
    }

    pub(super) async fn fetch(&self, limit: Duration) -> Result<String, NoPassword> {
        let fetch = Arc::clone(&self.fetch);
        let runtime = self.runtime.clone().unwrap_or_else(Handle::current);
        let (_waiting, given_up) = oneshot::channel::<()>();
        // On a separate thread, a function that blocks delays no open connection.
        let fetched = spawn_blocking(move || {
            let until_given_up = async {
                match select(fetch(), pin!(given_up)).await {
                    Either::Left((result, _)) => result.map_err(NoPassword::Failed),
                    Either::Right(_) => Err(NoPassword::Timeout(limit)),
                }
            };
            catch(|| runtime.block_on(until_given_up)).map_err(NoPassword::Panicked)?
        });
        let fetched = timeout(limit, fetched).await;
        let text = (fetched.map_err(|_| NoPassword::Timeout(limit))?)
            .map_err(|error| NoPassword::Panicked(error.to_string()))??;
        // `echo` and editors add these to the file of a secret.
        let password = text.trim_start_matches('\u{feff}');
        match password.trim_end_matches(['\r', '\n']) {
            "" => Err(NoPassword::Empty),
            password => Ok(password.to_owned()),
        }
    }
}

impl fmt::Display for NoPassword {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the function that was given to `password` ")?;
        match self {
            NoPassword::Failed(cause) => write!(f, "has failed: {}", plain(cause)),
            NoPassword::Panicked(message) => write!(f, "has panicked: {}", plain(message)),
            NoPassword::Timeout(limit) => write!(
                f,
                "has not returned within {limit:?}; check the service that it calls, or raise \
                 `connect_timeout`"
            ),
            NoPassword::Empty => f.write_str("has returned an empty string; check the secret"),
        }
    }
}
