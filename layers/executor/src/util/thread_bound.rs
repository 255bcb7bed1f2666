//! [`ThreadBound`]: a `Send` owner of a value that must stay on its thread.
//!
//! The value is in a table of the thread, and the owner has only its key. On another thread the key finds
//! nothing, so a mistake is an error and never undefined behavior.

use std::any::Any;
use std::cell::RefCell;
use std::marker::PhantomData;
use std::rc::Rc;
use std::thread::{self, ThreadId};

use crate::util::catch_panic;
use crate::util::ordered_map::OrderedMap;

thread_local! {
    /// It is never borrowed while a value is used or dropped, because that may add or remove another value.
    static TABLE: RefCell<Table> = RefCell::new(Table {
        thread: thread::current().id(),
        values: OrderedMap::new(),
        added: 0,
    });
}

struct Table {
    thread: ThreadId,
    values: OrderedMap<u64, Rc<dyn Any>>,
    added: u64,
}

/// Owns a value of the thread that has made it. If the owner is dropped on another thread, the value stays
/// until `drop_orphans`.
pub struct ThreadBound<T>(Key, PhantomData<fn() -> T>);

impl<T: 'static> ThreadBound<T> {
    pub fn new(value: T) -> ThreadBound<T> {
        ThreadBound(Key::add(Rc::new(RefCell::new(value))), PhantomData)
    }

    /// Returns the value, or `None` on another thread.
    pub fn get(&self) -> Option<Rc<RefCell<T>>> {
        let value = self.0.find(|table, key| table.values.get(key).cloned());
        value?.downcast().ok()
    }
}

struct Key {
    thread: ThreadId,
    number: u64,
}

impl Key {
    fn add(value: Rc<dyn Any>) -> Key {
        TABLE.with_borrow_mut(|table| {
            table.added += 1;
            table.values.insert(table.added, value);
            Key {
                thread: table.thread,
                number: table.added,
            }
        })
    }

    fn find(&self, get: fn(&mut Table, &u64) -> Option<Rc<dyn Any>>) -> Option<Rc<dyn Any>> {
        let found = TABLE.try_with(|table| {
            let table = &mut *table.borrow_mut();
            (table.thread == self.thread).then(|| get(table, &self.number))?
        });
        found.ok()?
    }
}

impl Drop for Key {
    fn drop(&mut self) {
        // A panic here is a panic in the drop of the owner, as with a `Box`.
        drop(self.find(|table, key| table.values.remove(key)));
    }
}

/// Drops the remaining values of a thread that is about to end, the newest first. The table's own destructor
/// would be too late: other thread-locals may be gone by then, and a panic there aborts the process.
pub(crate) fn drop_orphans() {
    let orphans = TABLE.with_borrow_mut(|table| table.values.take_all());
    catch_panic::drop_each(orphans.into_iter().rev());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn owner_dropped_on_another_thread_leaves_the_value_to_its_thread() {
        let value = Rc::new(());
        let bound = ThreadBound::new(Rc::clone(&value));
        let elsewhere = thread::spawn(move || {
            let same_number = ThreadBound::new(Rc::new(()));
            assert!(bound.get().is_none());
            drop(bound);
            assert!(same_number.get().is_some());
        });
        elsewhere.join().unwrap();
        assert_eq!(Rc::strong_count(&value), 2);
        drop_orphans();
        assert_eq!(Rc::strong_count(&value), 1);
    }
}
