//! [`Watch`]: the replies of a query as a stream.

use std::any::Any;
use std::convert::Infallible;
use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use zctor::extend::guard::catch;
use zctor::extend::{self, RouteError, TypedPort};
use zctor::spawning::ActorLabel;
use zctor::{AskError, Stream, System};
use zctor_codec::{CodecError, PortSink, Remote, ReplyCodec};

use super::client::watcher::{Watcher, Watches};
use super::protocol::{Content, Query};
use crate::backend::records::Address;
use crate::format::messages;

/// The key of a watch that has no query yet.
pub struct WatchedKey {
    pub(crate) to: Result<Address, RouteError>,
    pub(crate) source: Box<dyn WatchSource>,
}

/// The actors that a watch belongs to, and its key.
pub(crate) trait WatchSource: Send + Sync {
    fn watches(&self) -> &Watches;

    /// Returns the system of the actors, whose clock a timeout follows.
    fn system(&self) -> &System;

    /// Returns the name of the actor in errors. A watch keeps no handle, because that takes more memory.
    fn label(&self) -> ActorLabel;
}

impl WatchedKey {
    /// Encodes the query.
    pub(crate) fn stream<Q: Remote, T: 'static, E: 'static>(self, message: Q) -> Watch<T, E> {
        extend::register_errors::<Q>();
        let envelope = extend::envelope(message);
        let message = extend::variant::<Q>(&envelope).name();
        let body = messages::encode::<Q>(&envelope).map_err(RouteError::MessageEncoding);
        let query = self.to.and_then(|to| {
            Ok(Query {
                to,
                body: body?.into_boxed_slice().into(),
            })
        });
        let mut decoder = Decoder(None);
        Q::into_port(envelope, &mut decoder);
        Watch {
            source: self.source,
            message,
            decode: decoder
                .0
                .expect("`#[actor]` names the types of the query's reply"),
            stage: Stage::New(query),
        }
    }
}

type Decode<T, E> = fn(&[u8]) -> Result<Result<T, E>, CodecError>;

struct Decoder<T, E>(Option<Decode<T, E>>);

impl<T: 'static, E: 'static> PortSink for Decoder<T, E> {
    fn take<Port: TypedPort>(&mut self, _: Port, codec: ReplyCodec<Port::Reply, Port::Error>) {
        self.0 = (&codec.decode as &dyn Any).downcast_ref().copied();
    }
}

/// A stream of the replies to a query: the current one, and then each that differs.
/// [`Durable::watch`](crate::Durable::watch) begins it, and the [guide](crate::guide::watches) has examples.
///
/// Each value is from a committed state, and is not older than the one before, unless the database was
/// restored. Values may be skipped, but the latest always arrives. The stream follows its key from node to
/// node. It ends in a shutdown, once the supervision trees have stopped, or when another process has taken its
/// SQLite file over. Drop it to stop watching.
///
/// # Examples
///
/// With the `Wallet` of the [crate's example](crate), and a `#[query]` for its balance:
///
/// ```
/// # use std::time::Duration;
#[doc = include_str!("../hidden_wallet.txt")]
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// # let wallets = Wallet::durable(&store, |_| WalletState::default()).await?;
/// let mut balances = wallets.watch("alice").balance();
/// assert_eq!(balances.next().await.unwrap()?, 0);
/// wallets.get("alice").deposit(100).await?;
/// assert_eq!(balances.next().await.unwrap()?, 100);
///
/// // The reply to a transfer does not wait for its receiver, but a watch can.
/// wallets.get("alice").transfer("bob".to_owned(), 30).await?;
/// assert_eq!(wallets.watch("bob").balance().until(|cents| *cents >= 30).await?, 30);
///
/// let rich = wallets.watch("bob").balance().until(|cents| *cents >= 1_000);
/// assert!(rich.timeout(Duration::from_millis(10)).await.unwrap_err().is_timeout());
/// # system.shutdown().await
/// # }
/// ```
///
/// # Errors
///
/// The stream continues after these errors, and later yields a value, changed or not:
///
/// | error | meaning |
/// |---|---|
/// | `Unavailable` | an *outage*: the last value has been unconfirmed for some seconds |
/// | `Unavailable` | the state cannot be read, or a [limit](#limits) is reached |
/// | `Unavailable` | the query is paused, because it [ends the process](crate::guide::durable_reference#a-handler-that-ends-the-process) |
/// | `Failed` | the query has replied with its declared error |
/// | `Rejected` | the query has panicked, has returned an undeclared error, or has too large a reply. Commands are not affected. It runs again after the next change, or after 10 s |
/// | `Encoding` | this program cannot decode the reply |
///
/// A watch that cannot begin yields one error, and ends: `Unavailable` if this process has too many watches,
/// and `Encoding` if the key or the query is too large.
///
/// # Limits
///
/// | what | limit | beyond it |
/// |---|---|---|
/// | watches in one process | 250,000 | a new watch yields `Unavailable`, and ends |
/// | their queries and latest replies | 1 GiB | the same, and a reply that grows is replaced by `Unavailable` |
/// | queries that all nodes together watch on one owner | 1,000,000, or 512 MiB | `Unavailable`, and another try after 10 s |
/// | an encoded query | 32 KiB | the watch yields `Encoding`, and ends |
/// | an encoded reply | 16 MiB | `Rejected` |
///
/// With `Store::join`, the cluster's `message_limit` must be at least 128 KiB.
#[must_use = "it does nothing unless it is polled; call `.next().await` or `.until(…).await`"]
#[doc(alias = "subscription")]
pub struct Watch<T, E: 'static = Infallible> {
    source: Box<dyn WatchSource>,
    message: &'static str,
    decode: Decode<T, E>,
    stage: Stage,
}

enum Stage {
    New(Result<Query, RouteError>),
    Open(Watcher),
    Refused(RouteError),
    Ended,
}

impl<T, E> Watch<T, E> {
    /// Waits for the next item, like `StreamExt::next`.
    ///
    /// # Cancel safety
    ///
    /// Dropping the future loses no item.
    #[expect(
        clippy::should_implement_trait,
        reason = "it is the usual name for a stream"
    )]
    pub fn next(&mut self) -> impl Future<Output = Option<Result<T, AskError<E>>>> + Unpin {
        poll_fn(|cx| Pin::new(&mut *self).poll_next(cx))
    }

    /// Waits for a value that meets `condition`, which may be the current one.
    ///
    /// Values may be skipped, so wait for a condition that stays true: `sold >= 10`, and not `sold == 10`.
    /// The future waits through outages, without a limit unless you set a [`timeout`](Until::timeout).
    ///
    /// # Errors
    ///
    /// Returns the first error of the stream that is not an outage, and `Unavailable` if the system shuts down.
    #[doc(alias = "wait_for")]
    pub fn until<F: FnMut(&T) -> bool>(self, condition: F) -> Until<T, E, F> {
        Until {
            watch: self,
            condition,
            limit: None,
            timer: None,
        }
    }

    fn poll_content(&mut self, cx: &Context<'_>) -> Poll<Option<Result<Content, AskError<E>>>> {
        if let Stage::Open(watcher) = &mut self.stage {
            return watcher.poll(cx).map(|content| content.map(Ok));
        }
        match std::mem::replace(&mut self.stage, Stage::Ended) {
            Stage::New(query) => {
                let watcher = query.and_then(|query| self.source.watches().watch(query));
                self.stage = watcher.map_or_else(Stage::Refused, Stage::Open);
                // A loop that tries again after a refusal or a shutdown must not keep its thread.
                cx.waker().wake_by_ref();
                Poll::Pending
            }
            Stage::Refused(error) => Poll::Ready(Some(Err(self.error(error)))),
            Stage::Open(_) | Stage::Ended => Poll::Ready(None),
        }
    }

    fn error(&self, error: RouteError) -> AskError<E> {
        extend::ask_error(error, self.source.label(), self.message)
    }

    fn item(&self, content: Content) -> Result<T, AskError<E>> {
        let error = match content {
            Content::Reply(bytes) | Content::Part(bytes) => {
                match catch(|| (self.decode)(&bytes).map_err(|error| error.to_string())).flatten() {
                    Ok(reply) => return reply.map_err(AskError::Failed),
                    Err(error) => {
                        RouteError::Encoding(format!("its reply cannot be decoded: {error}"))
                    }
                }
            }
            Content::Rejected(error) => RouteError::Rejected(error),
            Content::Lost(reason) | Content::Refused(reason) => RouteError::Unavailable(reason),
        };
        Err(self.error(error))
    }
}

impl<T, E> Stream for Watch<T, E> {
    type Item = Result<T, AskError<E>>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        Poll::Ready(ready!(self.poll_content(cx)).map(|content| self.item(content?)))
    }
}

/// The future of [`Watch::until`]. [`Watch`] has an example.
#[must_use = "it does nothing unless it is awaited"]
pub struct Until<T, E: 'static, F> {
    watch: Watch<T, E>,
    condition: F,
    limit: Option<Duration>,
    timer: Option<Pin<Box<dyn Future<Output = ()> + Send + Sync>>>,
}

impl<T, E, F> Until<T, E, F> {
    /// Fails with `AskError::Timeout` if no value has met the condition within `limit` of the first poll.
    /// That only ends the wait, and not the work of the actor.
    pub fn timeout(mut self, limit: Duration) -> Self {
        (self.limit, self.timer) = (Some(limit), None);
        self
    }
}

// The condition is never pinned.
impl<T, E, F> Unpin for Until<T, E, F> {}

impl<T, E, F: FnMut(&T) -> bool> Future for Until<T, E, F> {
    type Output = Result<T, AskError<E>>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let Until {
            watch,
            condition,
            limit,
            timer,
        } = self.get_mut();
        if let Poll::Ready(content) = watch.poll_content(cx)? {
            match content {
                Some(Content::Lost(_)) => {}
                Some(content) => match watch.item(content)? {
                    value if condition(&value) => return Poll::Ready(Ok(value)),
                    _ => {}
                },
                None => {
                    let reason = watch.source.watches().publisher.engine.end().to_string();
                    return Poll::Ready(Err(watch.error(RouteError::Unavailable(reason))));
                }
            }
            // A hot key may always have another value, which must not keep the timeout from expiring.
            cx.waker().wake_by_ref();
        }
        let Some(limit) = *limit else {
            return Poll::Pending;
        };
        let timer = timer.get_or_insert_with(|| Box::pin(watch.source.system().sleep(limit)));
        ready!(timer.as_mut().poll(cx));
        let error = extend::timeout_error(watch.source.label(), watch.message, limit);
        Poll::Ready(Err(error))
    }
}

/// No type implements it. It only explains the compile error for a watch of a command.
#[diagnostic::on_unimplemented(
    message = "only a `#[query]` of `{Self}` can be watched",
    label = "this message is a command",
    note = "a watch repeats its message after each change, so the message must change nothing",
    note = "if its handler only reads, add `#[query]` to the variant; to send it once, write `get(key)` in place of `watch(key)`"
)]
pub trait WatchesCommands<'a> {}

/// No type implements it. It only explains the compile error for `.await` on a watch.
#[diagnostic::on_unimplemented(
    message = "a watch is a stream, and cannot be awaited",
    label = "this yields many values of `{Self}`",
    note = "write `.until(|value| …).await` to wait for a condition, or `.next().await` for each value",
    note = "for the current value alone, write `get(key)` in place of `watch(key)`"
)]
pub trait AwaitsWatches {}

#[doc(hidden)]
impl<T: AwaitsWatches, E> Future for Watch<T, E> {
    type Output = Result<T, AskError<E>>;

    fn poll(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Self::Output> {
        unreachable!("no type implements the bound")
    }
}

impl fmt::Debug for WatchedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WatchedKey").finish_non_exhaustive()
    }
}

impl<T, E> fmt::Debug for Watch<T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Watch({})", self.message)
    }
}

impl<T, E, F> fmt::Debug for Until<T, E, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Until({})", self.watch.message)
    }
}
