//! [`BlockingWork`]: tracks the `spawn_blocking` calls of a future, whose threads continue if it is dropped.

use std::cell::RefCell;
use std::sync::Arc;

/// Each blocking closure holds a clone, so the channel closes when the last closure has ended.
pub(crate) type Token = Arc<oneshot::Sender<()>>;

thread_local! {
    /// Set while this thread is inside [`BlockingWork::track`].
    static CURRENT: RefCell<Option<BlockingWork>> = const { RefCell::new(None) };
}

/// The blocking work that some code has started. It allocates only if there is such work.
#[derive(Debug, Default)]
pub struct BlockingWork(Option<(Token, oneshot::AsyncReceiver<()>)>);

impl BlockingWork {
    /// Calls `poll`, and adds the work that it starts on this thread.
    pub fn track<T>(&mut self, poll: impl FnOnce() -> T) -> T {
        let outer = CURRENT.replace(Some(std::mem::take(self)));
        let _restore = scopeguard::guard(outer, |outer| {
            *self = CURRENT.replace(outer).unwrap_or_default();
        });
        poll()
    }

    /// Returns a future that is ready when all the work has ended, or None if it has ended already.
    pub fn unfinished(self) -> Option<impl Future<Output = ()> + Send> {
        let (_, ended) = self.0.filter(|(token, _)| Arc::strong_count(token) > 1)?;
        Some(async { _ = ended.await })
    }
}

/// Returns the token for work that starts now, if the calling code is tracked.
pub(crate) fn token() -> Option<Token> {
    // The destructor of another thread-local may start work after ours is gone.
    let token = CURRENT.try_with(|current| {
        let mut current = current.borrow_mut();
        let (token, _) = current.as_mut()?.0.get_or_insert_with(|| {
            let (sender, ended) = oneshot::async_channel();
            (Arc::new(sender), ended)
        });
        Some(Arc::clone(token))
    });
    token.ok()?
}
