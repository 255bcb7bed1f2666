//! The topics of a system that have names. They are referred to weakly, so a name is free when
//! its topic is gone.

use std::any::Any;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, Weak};

use zctor_executor::util::lock::lock;

#[derive(Default)]
pub(crate) struct Names(Mutex<HashMap<Arc<str>, Named>>);

struct Named {
    /// The name of the type of its values.
    carries: &'static str,
    topic: Weak<dyn Any + Send + Sync>,
}

/// The name of a topic, which is free when this is dropped.
pub(crate) struct Name {
    text: Arc<str>,
    names: Arc<Names>,
}

impl zctor_runtime::internals::Extension for Names {}

impl Names {
    /// Returns the topic of this name, which `make` makes if there is none.
    ///
    /// # Errors
    /// If there is one of another type: the name of the type that it carries.
    pub(crate) fn find_or_add<S: Any + Send + Sync>(
        self: &Arc<Self>,
        name: &str,
        carries: &'static str,
        make: impl FnOnce(Name) -> S,
    ) -> Result<Arc<S>, &'static str> {
        let mut names = lock(&self.0);
        if let Some(&Named { carries, ref topic }) = names.get(name)
            && let Some(topic) = topic.upgrade()
        {
            // This may be the last reference to the topic.
            drop(names);
            return topic.downcast().map_err(|_| carries);
        }
        let text = Arc::<str>::from(name);
        let made = Arc::new(make(Name {
            text: Arc::clone(&text),
            names: Arc::clone(self),
        }));
        let topic: Weak<dyn Any + Send + Sync> = Arc::<S>::downgrade(&made);
        add(&mut names, text, Named { carries, topic });
        Ok(made)
    }
}

/// Adds a topic, in place of one that is gone. (Not in the caller, which is generic.)
fn add(names: &mut HashMap<Arc<str>, Named>, name: Arc<str>, topic: Named) {
    names.insert(name, topic);
}

impl Name {
    pub(crate) fn text(&self) -> &Arc<str> {
        &self.text
    }
}

impl Drop for Name {
    fn drop(&mut self) {
        let mut names = lock(&self.names.0);
        let named = names.get(&self.text);
        // Another topic may have the name already.
        if named.is_some_and(|named| named.topic.strong_count() == 0) {
            names.remove(&self.text);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Topic<T>(Mutex<Option<Name>>, T);

    fn find<T: Any + Send + Sync>(names: &Arc<Names>, value: T) -> Result<Arc<Topic<T>>, &str> {
        let carries = std::any::type_name::<T>();
        names.find_or_add("a", carries, |name| Topic(Mutex::new(Some(name)), value))
    }

    #[test]
    fn name_is_free_after_its_topic() {
        let names = Arc::<Names>::default();
        let first = find(&names, 1_u8).unwrap();
        let same = find(&names, 2_u8).unwrap();
        assert!(Arc::ptr_eq(&first, &same));
        assert_eq!(find(&names, 'c').err(), Some("u8"));
        drop(first);
        assert_eq!(find(&names, 'c').err(), Some("u8"));
        drop(same);
        assert!(lock(&names.0).is_empty());
        assert_eq!(find(&names, 'c').unwrap().1, 'c');
    }

    #[test]
    fn late_drop_keeps_the_name_of_the_next_topic() {
        let names = Arc::<Names>::default();
        let first = find(&names, 1_u8).unwrap();
        let late = lock(&first.0).take();
        drop(first);
        let second = find(&names, 'c').unwrap();
        drop(late);
        assert!(Arc::ptr_eq(&second, &find(&names, 'd').unwrap()));
    }
}
