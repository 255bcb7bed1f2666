//! Threads of the checker's world.

use std::io;
use std::num::NonZero;
use std::sync::{Arc, Mutex};
pub use std::thread::Result;
use std::time::Duration;

use checker::elapsed as now;
use checker::world::{self, Event, Wait, give_way, step, wait, wake, with};

pub use crate::locals::{AccessError, LocalKey};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ThreadId(usize);

#[derive(Clone, Debug)]
pub struct Thread {
    index: usize,
    name: Arc<str>,
}

impl Thread {
    fn at(index: usize) -> Thread {
        Thread {
            index,
            name: with(|world| world.threads[index].name.as_str().into()),
        }
    }

    pub fn id(&self) -> ThreadId {
        ThreadId(self.index)
    }

    pub fn name(&self) -> Option<&str> {
        Some(&self.name)
    }

    #[track_caller]
    pub fn unpark(&self) {
        step();
        with(|world| world.threads[self.index].is_unparked = true);
        wake(Event::Unpark(self.index), 1);
    }
}

pub fn current() -> Thread {
    Thread::at(with(|world| world.current))
}

pub fn panicking() -> bool {
    std::thread::panicking() && with(|world| world.unwinding.is_none_or(|it| it == world.current))
}

pub fn available_parallelism() -> io::Result<NonZero<usize>> {
    Ok(NonZero::<usize>::MIN.saturating_add(1))
}

#[track_caller]
pub fn yield_now() {
    give_way();
}

#[track_caller]
pub fn sleep(time: Duration) {
    wait(Wait::until(now().saturating_add(time)));
}

#[track_caller]
pub fn park() {
    park_timeout(Duration::MAX);
}

#[track_caller]
pub fn park_timeout(limit: Duration) {
    step();
    let take_token = || with(|world| std::mem::take(&mut world.current_thread().is_unparked));
    if !take_token() {
        let unpark = Event::Unpark(with(|world| world.current));
        wait(Wait::for_event(unpark, Some(now().saturating_add(limit))));
        take_token();
    }
}

#[derive(Debug, Default)]
pub struct Builder {
    name: Option<String>,
}

impl Builder {
    pub fn new() -> Builder {
        Builder::default()
    }

    pub fn name(self, name: String) -> Builder {
        Builder { name: Some(name) }
    }

    pub fn stack_size(self, _: usize) -> Builder {
        self
    }

    pub fn spawn<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<JoinHandle<T>> {
        let result = Arc::new(Mutex::new(None));
        let shared = Arc::clone(&result);
        let work = move || {
            let value = work();
            *shared.lock().expect("it is never poisoned") = Some(value);
        };
        let thread = Thread::at(world::spawn(self.name, Box::new(work)));
        Ok(JoinHandle { thread, result })
    }
}

pub fn spawn<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    Builder::new().spawn(work).expect("it always starts")
}

#[derive(Debug)]
pub struct JoinHandle<T> {
    thread: Thread,
    result: Arc<Mutex<Option<T>>>,
}

impl<T> JoinHandle<T> {
    pub fn thread(&self) -> &Thread {
        &self.thread
    }

    #[track_caller]
    pub fn is_finished(&self) -> bool {
        step();
        with(|world| world.threads[self.thread.index].has_ended)
    }

    #[track_caller]
    pub fn join(self) -> Result<T> {
        if !self.is_finished() {
            wait(Wait::for_event(Event::Exit(self.thread.index), None));
        }
        let result = self.result.lock().expect("it is never poisoned").take();
        Ok(result.expect("the thread has ended"))
    }
}
