//! `Context` methods for the arena of a message.
//!
//! The message loop does not use it, so an actor without an arena is neither larger nor slower. The
//! arena owns its memory, so an async handler that has one is still `Send`. It borrows from the
//! context only by its lifetime, so `split_arena` can return both.

use std::any::Any;
use std::sync::Arc;

use zctor_runtime::internals::{Core, Sealed};
use zctor_runtime::{Context, Protocol, not_replicated};

use crate::arena::MessageArena;
use crate::arena::of_message::ArenaSlot;

/// The methods of [`Context`] for the arena of a message. With the feature `arena`, the prelude imports them.
pub trait Arenas<P: Protocol>: Sealed {
    /// Returns an arena: memory for small values that live as long as the handler of this message.
    /// Each message uses the same memory again, so a handler with many small values allocates none.
    ///
    /// The arena borrows the context, whose methods with `&self` can still be called (`now`,
    /// `handle`, `stop`). For methods that change the context, such as `send_after`, use
    /// [`split_arena`](Arenas::split_arena). There is a guide in
    /// [`zctor::arena`](crate::arena); [`MessageArena`] describes the use in async
    /// handlers.
    ///
    /// An actor that never calls this method pays nothing for arenas. A second call in a handler
    /// reuses the same memory if the first arena was already dropped. Otherwise it returns a new
    /// arena, and the memory of the one that is dropped last is kept.
    ///
    /// ```
    /// use zctor::bumpalo::collections::Vec;
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Sorter { #[reply(String)] Sort(String) }
    /// struct SorterState;
    /// #[handlers]
    /// impl SorterActor for SorterState {
    ///     fn sort(&mut self, text: String, ctx: &mut Context<Sorter>) -> String {
    ///         let arena = ctx.arena();
    ///         let mut words = Vec::from_iter_in(text.split(' '), &arena);
    ///         words.sort();
    ///         words.join(" ")
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let sorter = Sorter::spawn(&system, SorterState);
    /// assert_eq!(sorter.sort("one two three".to_owned()).wait()?, "one three two");
    /// # system.shutdown().wait() }
    /// ```
    ///
    /// Values in the arena cannot leave the handler:
    ///
    /// ```compile_fail
    /// # use zctor::prelude::*;
    /// # #[actor] enum Sorter { Keep(String) }
    /// struct SorterState { kept: &'static str }
    /// #[handlers]
    /// impl SorterActor for SorterState {
    ///     fn keep(&mut self, text: String, ctx: &mut Context<Sorter>) {
    ///         let arena = ctx.arena();
    ///         self.kept = arena.alloc_str(&text); // `arena` does not live long enough
    ///     }
    /// }
    /// ```
    fn arena(&self) -> MessageArena<'_>;

    /// Returns the [`arena`](Arenas::arena) together with the context: for handlers that need
    /// both at the same time.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Reminder { Remind(String), #[internal] Ring(usize) }
    /// struct ReminderState;
    /// #[handlers]
    /// impl ReminderActor for ReminderState {
    ///     fn remind(&mut self, text: String, ctx: &mut Context<Reminder>) {
    ///         let (arena, ctx) = ctx.split_arena();
    ///         let loud = arena.alloc_str(&text);
    ///         loud.make_ascii_uppercase();
    ///         ctx.send_after(Duration::from_millis(1), Reminder::Ring(loud.len()));
    ///         assert_eq!(loud, "TEA");
    ///     }
    ///     fn ring(&mut self, letters: usize, ctx: &mut Context<Reminder>) {
    ///         assert_eq!(letters, 3);
    ///         ctx.stop();
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let reminder = Reminder::spawn(&system, ReminderState);
    /// reminder.remind("tea".to_owned())?;
    /// assert!(reminder.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    fn split_arena(&mut self) -> (MessageArena<'_>, &mut Context<P>);

    /// Sets the number of bytes that the arena keeps from one message to the next. The default is
    /// 64 KiB. After a message that needed more, the memory is freed. Memory that the arena
    /// currently keeps is freed immediately if it is more than `bytes`.
    ///
    /// The limit holds until this actor exits or is restarted, so set it in `on_start`. Raise it if
    /// ordinary messages need more than the default, since freed memory has to be allocated again.
    /// (The arena keeps one chunk, which is up to twice as large as its contents.)
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Mill { #[reply(usize)] Grind(usize) }
    /// struct MillState;
    /// #[handlers]
    /// impl MillActor for MillState {
    ///     fn on_start(&mut self, ctx: &mut Context<Mill>) { ctx.set_arena_limit(4096) }
    ///     fn grind(&mut self, bytes: usize, ctx: &mut Context<Mill>) -> usize {
    ///         let arena = ctx.arena();
    ///         let kept = arena.allocated_bytes();
    ///         arena.alloc_slice_fill_copy(bytes, 0_u8);
    ///         kept
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let mill = Mill::spawn(&system, MillState);
    /// assert_eq!(mill.grind(1000).wait()?, 0);
    /// assert!(mill.grind(1_000_000).wait()? >= 1000); // the memory of the first message is kept
    /// assert_eq!(mill.grind(1000).wait()?, 0); // the second message's memory was too large, and is freed
    /// # system.shutdown().wait() }
    /// ```
    fn set_arena_limit(&mut self, bytes: usize);
}

impl<P: Protocol> Arenas<P> for Context<P> {
    fn arena(&self) -> MessageArena<'_> {
        not_replicated!("arena", local);
        MessageArena::open(slot(self.cell()))
    }

    fn split_arena(&mut self) -> (MessageArena<'_>, &mut Context<P>) {
        not_replicated!("split_arena", local);
        (MessageArena::open(slot(self.cell())), self)
    }

    fn set_arena_limit(&mut self, bytes: usize) {
        not_replicated!("set_arena_limit", local);
        slot(self.cell()).set_limit(bytes);
    }
}

#[inline]
fn slot(actor: &Core) -> Arc<ArenaSlot> {
    let slot = Arc::clone(actor.scratch(|| Arc::<ArenaSlot>::default()));
    (slot as Arc<dyn Any + Send + Sync>)
        .downcast()
        .expect("only arenas use the slot")
}
