//! The threads of a system: their start, their names, and their end.

use std::cell::Cell;
use std::io;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use crate::Job;
use crate::tokio_context::TokioContext;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

thread_local! {
    /// The address of the set that this thread belongs to, or 0.
    static SET: Cell<usize> = const { Cell::new(0) };
}

pub(crate) struct ThreadSet {
    name: String,
    /// In bytes. None for the default of the standard library.
    stack_size: Option<usize>,
    pub(crate) context: TokioContext,
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    handles: Vec<JoinHandle<()>>,
    /// The names of the threads that have not ended.
    live: OrderedMap<u64, String>,
    started: u64,
    /// How many of them are blocked, and may never end.
    blocked: usize,
}

impl ThreadSet {
    pub(crate) fn new(name: &str, stack_size: Option<usize>, context: TokioContext) -> ThreadSet {
        ThreadSet {
            name: name.to_owned(),
            stack_size,
            context,
            state: Mutex::default(),
            changed: Condvar::new(),
        }
    }

    /// Starts a thread, named after the system and `role`, that runs `work` in the tokio context.
    pub(crate) fn start(self: &Arc<ThreadSet>, role: &str, work: Job) -> io::Result<()> {
        // The standard library panics if a name has a zero byte.
        let name = format!("{}-{}", self.name, role.replace('\0', "?"));
        let mut state = lock(&self.state);
        // Handles keep the stacks of ended threads, and the new thread may need that memory.
        state.handles.retain(|handle| !handle.is_finished());
        state.started += 1;
        let number = state.started;
        state.live.insert(number, name.clone());
        drop(state);
        // Dropped at the end of the thread, or here if it does not start.
        let live = scopeguard::guard(Arc::clone(self), move |threads| {
            lock(&threads.state).live.remove(&number);
            threads.changed.notify_all();
        });
        let mut builder = thread::Builder::new().name(name);
        if let Some(bytes) = self.stack_size {
            builder = builder.stack_size(bytes);
        }
        let handle = builder.spawn(move || {
            let live = live;
            SET.set(Arc::as_ptr(&live).addr());
            live.context.enter(work);
        })?;
        lock(&self.state).handles.push(handle);
        Ok(())
    }

    pub(crate) fn has_this_thread(&self) -> bool {
        SET.get() == std::ptr::from_ref(self).addr()
    }

    /// Called when a thread is blocked, and [`join`](ThreadSet::join) must not wait for it.
    pub(crate) fn thread_blocked(&self) {
        lock(&self.state).blocked += 1;
        self.changed.notify_all();
    }

    /// Called when a blocked thread is back.
    pub(crate) fn thread_back(&self) {
        lock(&self.state).blocked -= 1;
    }

    /// Waits until all threads but the blocked ones and the caller have ended, for `limit` at
    /// most.
    pub(crate) fn join(&self, limit: Duration) {
        let state = lock(&self.state);
        let caller = thread::current().id();
        let is_caller = |handle: &JoinHandle<()>| handle.thread().id() == caller;
        let stay = usize::from(state.handles.iter().any(is_caller));
        let still_runs = |state: &mut State| state.live.len() > state.blocked + stay;
        let waited = self.changed.wait_timeout_while(state, limit, still_runs);
        let mut state = waited.unwrap_or_else(PoisonError::into_inner).0;
        let all = state.live.is_empty();
        let handles = std::mem::take(&mut state.handles);
        drop(state);
        // Windows lets no thread exit while another destroys its thread-locals, so a join would
        // deadlock if the system is dropped by one of them. The wait above has covered the threads' work.
        if cfg!(windows) {
            return;
        }
        for handle in handles {
            if all || handle.is_finished() {
                // Its result says nothing: every panic is caught.
                let _ = handle.join();
            }
        }
    }

    /// Returns the names of the threads that have not ended.
    #[cfg(feature = "test")]
    pub(crate) fn live(&self) -> Vec<String> {
        lock(&self.state).live.pick(|name| Some(name.clone()))
    }
}
