//! Ways to keep an actor of any protocol alive, as a handle does: a [`Holder`], and the *pin* of a name or of `detach`.

use std::sync::Arc;
use std::sync::atomic::Ordering::AcqRel;

use crate::cell::core::Core;
use crate::cell::flags::PINNED;
use crate::system::registry::AnyActor;

pub struct Holder(Arc<dyn AnyActor>);

impl Holder {
    pub fn new(actor: Arc<dyn AnyActor>) -> Holder {
        actor.add_holder();
        Holder(actor)
    }

    pub(crate) fn actor(&self) -> &Arc<dyn AnyActor> {
        &self.0
    }
}

impl Clone for Holder {
    fn clone(&self) -> Holder {
        Holder::new(Arc::clone(&self.0))
    }
}

impl Drop for Holder {
    fn drop(&mut self) {
        self.0.release();
    }
}

impl Core {
    /// Lets the actor live without handles.
    pub(crate) fn pin(&self) {
        if self.flags.fetch_or(PINNED, AcqRel) & PINNED == 0 {
            self.add_holder();
        }
    }

    #[inline]
    pub(crate) fn unpin(&self) {
        if self.has_flag(PINNED) && self.flags.fetch_and(!PINNED, AcqRel) & PINNED != 0 {
            self.release();
        }
    }
}
