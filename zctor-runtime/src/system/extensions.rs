//! [`Extensions`]: the state that layers keep for a whole system.

use std::any::Any;
use std::sync::{Arc, Mutex};

use crate::util::lock::lock;

/// The state of one layer.
pub trait Extension: Any + Send + Sync {
    /// Wakes the senders that wait outside of mailboxes, because inactive keys refuse messages from now on.
    fn interrupt_senders(&self) {}
}

/// At most one value of each type. A look-up takes a lock, so it is not for the path of a message.
#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct Extensions(Mutex<Vec<Arc<dyn Extension>>>);

impl Extensions {
    /// Returns the value of this type, which the first call makes.
    pub fn get<T: Extension + Default>(&self) -> Arc<T> {
        let mut all = lock(&self.0);
        let downcast = |it: &Arc<dyn Extension>| {
            (Arc::clone(it) as Arc<dyn Any + Send + Sync>)
                .downcast()
                .ok()
        };
        if let Some(found) = all.iter().find_map(downcast) {
            return found;
        }
        let made = Arc::<T>::default();
        all.push(Arc::clone(&made) as _);
        made
    }

    pub(crate) fn interrupt_senders(&self) {
        let all = lock(&self.0).clone();
        all.iter().for_each(|it| it.interrupt_senders());
    }
}
