//! The start arguments of a dynamic child.

use std::any::Any;

use crate::util::catch_panic::Contained;

/// Start arguments, for one start or for each.
#[doc(hidden)]
#[expect(
    missing_debug_implementations,
    reason = "it is passed from macro to runtime"
)]
pub struct Arguments {
    /// None if they are used up.
    value: Option<Contained<Value>>,
    /// Clones the value. None for a child that is started once.
    clone: Option<fn(&Value) -> Option<Value>>,
}

type Value = Box<dyn Any + Send>;

/// A type that can be a start argument of a child that is restarted.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a start argument of a child that may be restarted",
    label = "this must be `Clone + Send + 'static`",
    note = "each restart starts the child with the same arguments, so they are cloned",
    note = "derive `Clone`, share it in an `Arc`, or mark the child `restart = temporary`"
)]
pub trait Repeatable {}

#[diagnostic::do_not_recommend]
impl<T: Clone + Send + 'static> Repeatable for T {}

impl Arguments {
    /// Wraps the arguments of a child that is started once.
    pub fn once<T: Send + 'static>(arguments: T) -> Arguments {
        Arguments {
            value: Some(Contained::new(Box::new(arguments))),
            clone: None,
        }
    }

    /// Wraps the arguments of a child that may be restarted.
    pub fn cloned<T: Clone + Send + 'static>(arguments: T) -> Arguments {
        Arguments {
            clone: Some(|value| Some(Box::new(value.downcast_ref::<T>()?.clone()))),
            ..Arguments::once(arguments)
        }
    }

    /// Returns the arguments for one start, None if they are used up. A clone that panics leaves
    /// them for the next try.
    #[doc(hidden)]
    pub fn give(&mut self) -> Option<Arguments> {
        let value = self.value.as_ref()?;
        let next = self.clone.and_then(|clone| clone(value));
        Some(Arguments {
            value: std::mem::replace(&mut self.value, next.map(Contained::new)),
            clone: None,
        })
    }

    /// Returns the value, to be given back to the caller.
    #[doc(hidden)]
    pub fn into_any(self) -> Option<Value> {
        self.value.map(Contained::into_inner)
    }

    pub fn take<T: 'static>(arguments: Option<Arguments>) -> Option<T> {
        let value = arguments?.into_any()?;
        value.downcast().ok().map(|arguments| *arguments)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_cloned_arguments_are_given_again() {
        let mut once = Arguments::once((1, "a"));
        let first = once.give();
        assert_eq!(Arguments::take::<(i32, &str)>(first), Some((1, "a")));
        assert!(once.give().is_none());
        let mut cloned = Arguments::cloned((String::from("b"),));
        for _ in 0..3 {
            let given = cloned.give();
            assert_eq!(
                Arguments::take::<(String,)>(given),
                Some((String::from("b"),))
            );
        }
        assert_eq!(Arguments::take::<(u8,)>(cloned.give()), None);
    }
}
