//! [`Holder`]: keeps an actor of any protocol alive, as a handle does.

use std::sync::Arc;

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
