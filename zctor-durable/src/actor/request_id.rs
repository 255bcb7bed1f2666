//! `.id(…)` on an ask.

use std::fmt::Display;

use zctor::protocols::Protocol;
use zctor::{Ask, extend};

use super::input::Input;
use super::traits::DurableActor;

/// The method that the asks of a durable actor gain.
///
/// Import this trait, but do not implement it, because it may gain methods.
///
/// # Examples
///
/// With the `Wallet` of the [crate's example](crate):
///
/// ```
#[doc = include_str!("../hidden_wallet.txt")]
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let wallets = Wallet::durable(&Store::memory(&system), |_| WalletState::default()).await?;
/// let alice = wallets.get("alice");
/// assert_eq!(alice.deposit(100).id("request-1").await?, 100);
/// assert_eq!(alice.deposit(50).id("request-2").await?, 150);
///
/// // A repetition gets the first reply, and changes nothing.
/// assert_eq!(alice.deposit(100).id("request-1").await?, 100);
/// assert_eq!(alice.balance().await?, 150);
///
/// let reused = alice.deposit(7).id("request-1").await;
/// assert!(matches!(reused, Err(AskError::Rejected { .. })));
/// # system.shutdown().await
/// # }
/// ```
pub trait DurableAsk<P>: Sized {
    /// Gives the request an ID, so that it is applied at most once, however often it is repeated.
    ///
    /// A repetition, from any process, gets the first reply for 24 hours
    /// ([`keep_receipts`](crate::DurableBuilder::keep_receipts)), even if the key was deleted
    /// meanwhile. So after a timeout, or any other error, it is safe to send the request again. A
    /// declared error is a reply too, and is repeated. A request whose handler failed leaves no
    /// receipt, and is handled again.
    ///
    /// An ID is a text of 1 to 255 bytes, such as a UUID or the `Idempotency-Key` of an HTTP
    /// request. Each key has its own IDs. The same ID with another message fails with
    /// `AskError::Rejected`. A field that only one of two releases has makes no difference while it
    /// has its default. A query ignores its ID.
    #[doc(alias = "idempotency_key")]
    #[must_use = "it does nothing unless it is awaited"]
    fn id(self, id: impl Display) -> Self
    where
        P: DurableActor;
}

impl<P: Protocol, T, E> DurableAsk<P> for Ask<P, T, E> {
    fn id(mut self, id: impl Display) -> Self
    where
        P: DurableActor,
    {
        if let Some(envelope) = extend::unsent(&mut self) {
            Input::Direct(Some(id.to_string().into())).attach::<P>(envelope);
        }
        self
    }
}
