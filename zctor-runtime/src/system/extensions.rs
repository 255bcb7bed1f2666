//! [`Extensions`]: the state that layers keep for a whole system.

use std::any::Any;
use std::sync::{Arc, Mutex};

use crate::util::lock::lock;

/// At most one value of each type. A look-up takes a lock, so it is not for the path of a message.
#[derive(Debug, Default)]
pub struct Extensions(Mutex<Vec<Arc<dyn Any + Send + Sync>>>);

impl Extensions {
    /// Returns the value of this type, which the first call makes.
    pub fn get<T: Any + Default + Send + Sync>(&self) -> Arc<T> {
        let mut all = lock(&self.0);
        if let Some(Ok(found)) = all
            .iter()
            .find(|it| it.is::<T>())
            .map(|it| Arc::clone(it).downcast())
        {
            return found;
        }
        let made = Arc::<T>::default();
        all.push(Arc::clone(&made) as _);
        made
    }
}
