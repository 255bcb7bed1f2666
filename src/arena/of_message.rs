//! The arena of a message.
//!
//! It is a value of the handler, and not a part of the context. It owns its memory, so an async handler
//! that has it is `Send`, which a `&Bump` would prevent. It borrows the context only by its lifetime,
//! so `ctx.split_arena()` returns both without `unsafe`. The message loop does not know about it: an
//! actor without an arena pays nothing, and one with an arena two swaps of a pointer and a reference
//! count.

use std::fmt;
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use bumpalo::Bump;
use crossbeam_utils::atomic::AtomicCell;
use zctor_runtime::internals::Scratch;

/// The number of bytes that an arena keeps, unless it is set.
pub(crate) const LIMIT: usize = 64 * 1024;

/// Memory for the duration of a message: a [`Bump`] that belongs to a handler.
///
/// [`Context::arena`](crate::arena::Arenas::arena) and [`Context::split_arena`](crate::arena::Arenas::split_arena)
/// return it. It dereferences to the [`Bump`]; for a parameter of the type `&Bump` pass `&*arena`.
///
/// Data that is allocated in it borrows from this value, and this value from the context of the
/// handler. So the compiler refuses to keep either in the state, to send it, or to reply with it.
/// Dropping this value frees all the data together, and keeps the memory for the next message. That
/// happens at the end of the handler at the latest, even if the handler fails or is cancelled. (If
/// you move the [`Bump`] itself out, by [`std::mem::take`], it is yours, and is not used for
/// further messages.)
///
/// Like any [`Bump`], it frees memory without dropping the values in it: a `String` of the standard
/// library would leak. [`bumpalo::boxed::Box`] and [`bumpalo::collections::Vec`] drop their values.
///
/// # In async handlers
///
/// The arena may live across an `.await`, and so may references to allocated data: `&str`, `&[T]`,
/// `&mut T`. A value with a reference to the [`Bump`] itself may not, since a [`Bump`] cannot be shared
/// among threads, and a handler may continue on another thread. Such values are collections, and
/// `&Bump` as a parameter of an `async fn`. The compiler says "future cannot be sent between threads
/// safely", and shows the value. Turn a collection into a slice before the `.await`
/// ([`into_bump_str`](bumpalo::collections::String::into_bump_str),
/// [`into_bump_slice`](bumpalo::collections::Vec::into_bump_slice)), and pass the arena to an `async
/// fn` as `&mut Bump`.
///
/// ```
/// use zctor::bumpalo;
/// use zctor::prelude::*;
///
/// #[actor] enum Prices { #[reply(u32)] Of(String) }
/// struct PricesState;
/// #[handlers] impl PricesActor for PricesState {
///     fn of(&self, value: String) -> u32 { 3 * value.len() as u32 }
/// }
///
/// #[actor] enum Till { #[reply(String)] Bill(String) }
/// struct TillState { prices: PricesHandle }
/// #[handlers] impl TillActor for TillState {
///     async fn bill(&mut self, names: String, ctx: &mut Context<Till>) -> Result<String, AskError> {
///         let arena = ctx.arena();
///         let mut lines = "";
///         for name in names.split(' ') {
///             let price = self.prices.of(name.to_owned()).await?;
///             lines = bumpalo::format!(in &arena, "{}{}: {}\n", lines, name, price).into_bump_str();
///         }
///         Ok(lines.to_owned())
///     }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let prices = Prices::spawn(&system, PricesState);
/// let till = Till::spawn(&system, TillState { prices });
/// assert_eq!(till.bill("tea bread".to_owned()).wait()?, "tea: 9\nbread: 15\n");
/// # system.shutdown().wait() }
/// ```
#[must_use = "it is reset when it is dropped"]
pub struct MessageArena<'m> {
    /// Taken only by the drop.
    bump: Option<Box<Bump>>,
    slot: Arc<ArenaSlot>,
    /// The context of the handler.
    message: PhantomData<&'m ()>,
}

const TAKEN: &str = "the memory is taken only by the drop";

impl<'m> MessageArena<'m> {
    /// The caller chooses `'m` so that the arena does not outlive the handler.
    pub(crate) fn open(slot: Arc<ArenaSlot>) -> MessageArena<'m> {
        MessageArena {
            bump: Some(slot.take()),
            slot,
            message: PhantomData,
        }
    }
}

impl Deref for MessageArena<'_> {
    type Target = Bump;

    #[inline]
    fn deref(&self) -> &Bump {
        self.bump.as_deref().expect(TAKEN)
    }
}

impl DerefMut for MessageArena<'_> {
    #[inline]
    fn deref_mut(&mut self) -> &mut Bump {
        self.bump.as_deref_mut().expect(TAKEN)
    }
}

impl Drop for MessageArena<'_> {
    #[inline]
    fn drop(&mut self) {
        if let Some(bump) = self.bump.take() {
            self.slot.put_back(bump);
        }
    }
}

impl fmt::Debug for MessageArena<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MessageArena")
            .field("allocated_bytes", &self.allocated_bytes())
            .finish()
    }
}

/// The memory of an actor between two messages. Only the actor uses it, but its handlers may continue
/// on other threads, so it is atomic.
pub(crate) struct ArenaSlot {
    /// It is reset, and not larger than the limit.
    kept: AtomicCell<Option<Box<Bump>>>,
    /// The number of bytes that are kept at most.
    limit: AtomicUsize,
}

impl Default for ArenaSlot {
    fn default() -> ArenaSlot {
        ArenaSlot {
            kept: AtomicCell::new(None),
            limit: AtomicUsize::new(LIMIT),
        }
    }
}

impl ArenaSlot {
    /// Sets the limit, and frees the kept memory if it is larger.
    pub(crate) fn set_limit(&self, bytes: usize) {
        self.limit.store(bytes, Relaxed);
        if let Some(kept) = self.kept.take() {
            self.put_back(kept);
        }
    }

    /// Takes the kept memory, or makes an empty arena.
    #[inline]
    pub(crate) fn take(&self) -> Box<Bump> {
        self.kept.take().unwrap_or_default()
    }

    /// Resets the memory, and keeps it unless it is larger than the limit.
    #[inline]
    pub(crate) fn put_back(&self, mut bump: Box<Bump>) {
        bump.set_allocation_limit(None);
        bump.reset();
        if bump.allocated_bytes() <= self.limit.load(Relaxed) {
            drop(self.kept.swap(Some(bump)));
        }
    }
}

impl Scratch for ArenaSlot {
    /// Frees the memory, and resets the limit.
    fn empty(&self) {
        drop(self.kept.take());
        self.set_limit(LIMIT);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slot_is_lock_free() {
        assert!(AtomicCell::<Option<Box<Bump>>>::is_lock_free());
    }

    #[test]
    fn last_arena_within_the_limit_is_kept() {
        let slot = ArenaSlot::default();
        let (first, second) = (slot.take(), slot.take());
        first.alloc([0_u8; 10_000]);
        let large = first.allocated_bytes();
        second.alloc(1_u8);
        slot.put_back(second);
        slot.put_back(first);
        let kept = slot.take();
        assert_eq!(kept.allocated_bytes(), large);
        slot.set_limit(large - 1);
        slot.put_back(kept);
        assert_eq!(slot.take().allocated_bytes(), 0);
    }

    #[test]
    fn lower_limit_frees_the_kept_memory() {
        let slot = ArenaSlot::default();
        let bump = slot.take();
        bump.alloc([0_u8; 10_000]);
        let large = bump.allocated_bytes();
        slot.put_back(bump);
        slot.set_limit(large);
        let kept = slot.take();
        assert_eq!(kept.allocated_bytes(), large);
        slot.put_back(kept);
        slot.set_limit(large - 1);
        assert_eq!(slot.take().allocated_bytes(), 0);
    }

    #[test]
    fn emptied_slot_has_no_memory_and_the_default_limit() {
        let slot = ArenaSlot::default();
        slot.set_limit(0);
        slot.empty();
        let bump = slot.take();
        bump.set_allocation_limit(Some(LIMIT));
        bump.alloc([0_u8; 100]);
        slot.put_back(bump);
        let bump = slot.take();
        assert!(bump.allocated_bytes() >= 100, "the limit is the default");
        assert_eq!(bump.allocation_limit(), None);
        slot.put_back(bump);
        slot.empty();
        assert_eq!(slot.take().allocated_bytes(), 0);
    }
}
