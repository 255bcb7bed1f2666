//! [`Snapshot`]: a state as bytes.

use std::io::{self, Cursor, Read, Seek, Write};

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor_codec::{Unchecked, read_stored, write_stored};

/// The state of a replicated actor, which can be saved as a Raft snapshot and loaded again. Every
/// type that is `Serialize + DeserializeOwned` implements this trait.
///
/// A serde state is encoded in memory while commands wait. For a large state, implement this trait
/// instead of serde's traits, with a cheap [`fork`](Snapshot::fork). The state is then streamed to
/// disk while commands continue.
///
/// ```
/// use std::io::{self, Read, Write};
/// use std::sync::Arc;
/// use zctor_raft::Snapshot;
///
/// /// Handlers change a page with `Arc::make_mut`.
/// #[derive(Clone, Debug, PartialEq)]
/// struct Pages(Vec<Arc<[u8; 4096]>>);
///
/// impl Snapshot for Pages {
///     fn save(&self, out: &mut dyn Write) -> io::Result<()> {
///         out.write_all(&(self.0.len() as u64).to_le_bytes())?;
///         self.0.iter().try_for_each(|page| out.write_all(&**page))
///     }
///
///     fn load(input: &mut dyn Read) -> io::Result<Pages> {
///         let (mut count, mut page, mut pages) = ([0; 8], [0; 4096], Vec::new());
///         input.read_exact(&mut count)?;
///         for _ in 0..u64::from_le_bytes(count) {
///             input.read_exact(&mut page)?;
///             pages.push(Arc::new(page));
///         }
///         Ok(Pages(pages))
///     }
///
///     fn fork(&self) -> Option<Pages> {
///         Some(self.clone())
///     }
/// }
///
/// let (pages, mut bytes) = (Pages(vec![Arc::new([7; 4096])]), Vec::new());
/// pages.save(&mut bytes)?;
/// assert_eq!(Pages::load(&mut &bytes[..])?, pages);
/// # Ok::<(), io::Error>(())
/// ```
#[doc(alias = "Persist")]
#[doc(alias = "SaveState")]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the state of a replicated actor",
    label = "replicas must be able to save and load this state",
    note = "add `#[derive(serde::Serialize, serde::Deserialize)]` to `{Self}`",
    note = "for a large state, implement `zctor_raft::Snapshot` instead"
)]
pub trait Snapshot: Sized + Send + 'static {
    /// Writes the whole state. Later versions of your program must be able to load the output.
    ///
    /// # Errors
    ///
    /// After an error or a panic there is no new snapshot, and the log is kept.
    fn save(&self, out: &mut dyn Write) -> io::Result<()>;

    /// Reads a saved state. This function must have no side effects, because the replica also calls
    /// it to check each new snapshot.
    ///
    /// If you call this function for a serde type, it reads all of `input` into memory first.
    ///
    /// # Errors
    ///
    /// An error or a panic discards a new snapshot, and stops a replica that needs the state.
    fn load(input: &mut dyn Read) -> io::Result<Self>;

    /// Like [`load`](Snapshot::load). The replica calls this function, because a serde state can be
    /// decoded from a stream only if the stream can be read a second time.
    #[doc(hidden)]
    fn load_seekable(input: &mut (impl Read + Seek)) -> io::Result<Self> {
        Self::load(input)
    }

    /// Replaces [`save`](Snapshot::save) for a serde state that must be read back, because it has
    /// `tag`, `untagged` or `flatten` in it.
    #[doc(hidden)]
    fn save_unchecked(&self) -> io::Result<Option<Unchecked>> {
        Ok(None)
    }

    /// Returns a copy that later commands do not change, so that another thread can save the copy.
    /// The default returns `None`, and the state is then saved to memory first.
    fn fork(&self) -> Option<Self> {
        None
    }
}

#[diagnostic::do_not_recommend]
impl<S: Serialize + DeserializeOwned + Send + 'static> Snapshot for S {
    fn save(&self, out: &mut dyn Write) -> io::Result<()> {
        write_stored(self, out)
    }

    fn load(input: &mut dyn Read) -> io::Result<S> {
        let mut bytes = Vec::new();
        input.read_to_end(&mut bytes)?;
        read_stored(&mut Cursor::new(bytes))
    }

    fn save_unchecked(&self) -> io::Result<Option<Unchecked>> {
        Unchecked::of(self).map_err(io::Error::other)
    }

    fn load_seekable(input: &mut (impl Read + Seek)) -> io::Result<S> {
        read_stored(input)
    }
}
