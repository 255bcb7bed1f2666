//! A `OnceLock` whose initialization other threads can interrupt.

use std::sync as real;

use checker::buffers;
use checker::world::step;

use crate::locks::Mutex;

#[derive(Debug)]
pub struct OnceLock<T> {
    value: real::OnceLock<T>,
    /// Held by the thread that makes the value, which may be interrupted.
    making: Mutex<()>,
}

impl<T> OnceLock<T> {
    pub const fn new() -> Self {
        OnceLock {
            value: real::OnceLock::new(),
            making: Mutex::new(()),
        }
    }

    #[track_caller]
    pub fn get(&self) -> Option<&T> {
        // Once it is set, the order of the threads makes no difference.
        if self.value.get().is_none() {
            step();
        }
        self.value.get()
    }

    #[track_caller]
    pub fn get_or_init(&self, make: impl FnOnce() -> T) -> &T {
        if self.value.get().is_none() {
            let _making = self.making.lock();
            if self.value.get().is_none() {
                let value = make();
                step();
                buffers::flush();
                return self.value.get_or_init(|| value);
            }
        }
        self.value.get().expect("it is set")
    }

    #[track_caller]
    pub fn set(&self, value: T) -> Result<(), T> {
        let mut value = Some(value);
        self.get_or_init(|| value.take().expect("it is called once"));
        value.map_or(Ok(()), Err)
    }

    pub fn get_mut(&mut self) -> Option<&mut T> {
        self.value.get_mut()
    }

    pub fn take(&mut self) -> Option<T> {
        self.value.take()
    }
}

impl<T> Default for OnceLock<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T> From<T> for OnceLock<T> {
    fn from(value: T) -> Self {
        OnceLock {
            value: value.into(),
            making: Mutex::new(()),
        }
    }
}
