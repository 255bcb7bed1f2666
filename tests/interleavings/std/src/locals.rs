//! Thread-locals. All threads of a run share one real thread, so the world stores their values.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::rc::Rc;

use checker::world::{Local, with};

#[macro_export]
macro_rules! checked_thread_local {
    ($($(#[$doc:meta])* $vis:vis static $name:ident: $type:ty = $first:expr;)*) => {$(
        $(#[$doc])*
        $vis static $name: $crate::thread::LocalKey<$type> = $crate::thread::LocalKey { first: || $first };
    )*};
}

#[derive(Debug)]
pub struct AccessError;

pub struct LocalKey<T> {
    #[doc(hidden)]
    pub first: fn() -> T,
}

impl<T: 'static> LocalKey<T> {
    pub fn try_with<R>(&'static self, look: impl FnOnce(&T) -> R) -> Result<R, AccessError> {
        let key = std::ptr::from_ref(self).addr();
        let local = find_or_make(
            key,
            std::mem::needs_drop::<T>(),
            &|| Rc::new((self.first)()),
        )?;
        Ok(look(local.downcast_ref().expect("a key has one type")))
    }

    pub fn with<R>(&'static self, look: impl FnOnce(&T) -> R) -> R {
        self.try_with(look).expect("the thread-local is destroyed")
    }
}

fn find_or_make(
    key: usize,
    needs_drop: bool,
    make: &dyn Fn() -> Rc<dyn Any>,
) -> Result<Rc<dyn Any>, AccessError> {
    let found = with(|world| {
        let mut locals = world.current_thread().locals.iter();
        locals.find(|it| it.key == key).map(|it| it.value.clone())
    });
    let value = found.unwrap_or_else(|| {
        let value = Some(make());
        with(|world| {
            world.current_thread().locals.push(Local {
                key,
                value: value.clone(),
                needs_drop,
            })
        });
        value
    });
    value.ok_or(AccessError)
}

impl<T: 'static> LocalKey<Cell<T>> {
    pub fn get(&'static self) -> T
    where
        T: Copy,
    {
        self.with(Cell::get)
    }

    pub fn take(&'static self) -> T
    where
        T: Default,
    {
        self.with(Cell::take)
    }

    pub fn replace(&'static self, value: T) -> T {
        self.with(|cell| cell.replace(value))
    }

    pub fn set(&'static self, value: T) {
        self.replace(value);
    }
}

impl<T: 'static> LocalKey<RefCell<T>> {
    pub fn with_borrow<R>(&'static self, look: impl FnOnce(&T) -> R) -> R {
        self.with(|cell| look(&cell.borrow()))
    }

    pub fn with_borrow_mut<R>(&'static self, change: impl FnOnce(&mut T) -> R) -> R {
        self.with(|cell| change(&mut cell.borrow_mut()))
    }

    pub fn take(&'static self) -> T
    where
        T: Default,
    {
        self.with(RefCell::take)
    }

    pub fn replace(&'static self, value: T) -> T {
        self.with(|cell| cell.replace(value))
    }

    pub fn set(&'static self, value: T) {
        self.replace(value);
    }
}
