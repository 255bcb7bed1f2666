//! The report of a message that was sent to many actors.

use std::fmt;

use crate::messaging::handle::Handle;
use crate::messaging::tell_error::TellError;
use crate::protocol::Protocol;

/// The report of a message that was sent to many actors: see
/// `ActorPool::broadcast` and
/// [`System::broadcast`](crate::System::broadcast).
///
/// The copy of each actor that refused the message is returned in the report.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor(mailbox = 2, overflow = reject)]
/// #[derive(Clone)]
/// enum Lamp { Dim(u8) }
/// struct LampState;
/// #[handlers] impl LampActor for LampState { fn dim(&mut self, _value: u8) {} }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let (hall, attic) = (Lamp::spawn(&system, LampState), Lamp::spawn(&system, LampState));
/// attic.stop();
/// attic.stopped().wait()?;
/// let lamps = Lamp::pool(&system, 3, |_index| LampState);
/// lamps.started().wait()?;
///
/// let report = system.broadcast(Lamp::Dim(7))?;
/// assert!(report.is_complete());
/// assert_eq!(report.to_string(), "delivered to 4");
/// for error in report.into_refused() {
///     println!("{error}");
///     let Lamp::Dim(_level) = error.into_message();
/// }
/// # drop(hall);
/// # system.shutdown().wait() }
/// ```
#[must_use = "it says who did not take the message"]
pub struct Broadcast<P> {
    delivered: usize,
    refused: Vec<TellError<P>>,
}

impl<P: Protocol> Broadcast<P> {
    /// Sends a clone of the message to each actor, and the message itself to the last.
    #[doc(hidden)]
    pub fn to(actors: &[Handle<P>], message: P) -> Broadcast<P>
    where
        P: Clone,
    {
        let (mut delivered, mut refused) = (0, Vec::new());
        let mut tell = |actor: &Handle<P>, message| match actor.tell(message) {
            Ok(()) => delivered += 1,
            Err(error) => refused.push(error),
        };
        if let Some((last, others)) = actors.split_last() {
            for actor in others {
                tell(actor, message.clone());
            }
            tell(last, message);
        }
        Broadcast { delivered, refused }
    }
}

impl<P> Broadcast<P> {
    /// Returns the number of actors that accepted the message.
    #[must_use]
    pub fn delivered(&self) -> usize {
        self.delivered
    }

    /// Returns an error for each actor that refused the message.
    #[must_use]
    pub fn refused(&self) -> &[TellError<P>] {
        &self.refused
    }

    /// Returns the errors by value, to take the messages out.
    #[must_use]
    pub fn into_refused(self) -> Vec<TellError<P>> {
        self.refused
    }

    /// Returns true if all actors accepted the message.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.refused.is_empty()
    }
}

/// Writes `delivered to 3, refused by 1`.
impl<P> fmt::Display for Broadcast<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "delivered to {}", self.delivered)?;
        match self.refused.len() {
            0 => Ok(()),
            refused => write!(f, ", refused by {refused}"),
        }
    }
}

impl<P> fmt::Debug for Broadcast<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Broadcast")
            .field("delivered", &self.delivered)
            .field("refused", &self.refused)
            .finish()
    }
}
