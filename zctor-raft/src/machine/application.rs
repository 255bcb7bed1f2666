//! The user's protocol and state without their types. No function here panics.

use std::io::{self, Read, Seek, Write};
use std::time::SystemTime;

use zctor_codec::Vocabulary;

use super::format::Outcome;
use super::halt::HaltKind;

/// The values of the context for one message.
#[derive(Clone, Copy)]
pub(crate) struct Stamp {
    /// The index of the log entry. None for a query.
    pub(crate) entry: Option<u64>,
    pub(crate) time: SystemTime,
    pub(crate) seed: u64,
}

/// The data of a snapshot.
pub(crate) trait Input: Read + Seek {}

impl<T: Read + Seek> Input for T {}

/// A function that writes a state as it was at an earlier time. It returns the state's seal, which
/// follows the state in a snapshot: see `read_back.rs` of zctor-codec.
pub(crate) type Saver = Box<dyn FnOnce(&mut dyn Write) -> io::Result<Vec<u8>> + Send>;

/// A function that reads a saved state, and makes a `T` of it.
pub(crate) type Loader<T> = Box<dyn FnOnce(&mut dyn Input) -> io::Result<T> + Send>;

/// A state with its handlers.
pub(crate) trait Application: Send {
    /// Applies a command. After an error the state must not be used.
    fn command(&mut self, message: &[u8], stamp: Stamp) -> Result<Outcome, (HaltKind, String)>;

    fn query(&mut self, message: &[u8], stamp: Stamp) -> Outcome;

    fn save(&self) -> io::Result<Saver>;

    /// Like `save`, but needs no copy of the state, because no command can follow.
    fn into_saver(self: Box<Self>) -> io::Result<Saver> {
        self.save()
    }

    /// Replaces the state. After an error it is unchanged.
    fn load(&mut self, input: &mut dyn Input) -> io::Result<()>;

    /// Returns the loader of a second application, which shares no state with this one.
    fn loader(&self) -> Loader<Box<dyn Application>>;
}

/// The part of an application that needs no state.
#[derive(Clone)]
pub(crate) struct Decoders {
    /// The tag of the enum.
    pub(crate) protocol: String,
    pub(crate) vocabulary: fn() -> Vocabulary,
    /// Decodes a message, and drops it.
    pub(crate) message: fn(&[u8]) -> Result<(), String>,
    /// Decodes a state, and drops it.
    pub(crate) state: fn(&mut dyn Input) -> io::Result<()>,
}
