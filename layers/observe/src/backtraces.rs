//! The panic hook that captures backtraces for the systems that ask for them.
//!
//! Only a hook runs before the stack is unwound. A process has one, so the list of these systems is
//! global.

use std::backtrace::Backtrace;
use std::collections::HashMap;
use std::panic::{self, PanicHookInfo};
use std::sync::{Arc, Mutex, Once, Weak};
use std::time::Duration;
use std::{fmt, thread};

use zctor_executor::Executor;
use zctor_executor::util::lock::lock;
use zctor_executor::util::platform::Instant;
use zctor_runtime::System;
use zctor_runtime::internals::{PanicSite, keep_site};

/// The least time between two backtraces of one location.
const INTERVAL: Duration = Duration::from_secs(1);

static CAPTURES: Mutex<Vec<Weak<Capture>>> = Mutex::new(Vec::new());

/// The state that the guards of one system share.
struct Capture {
    executor: Arc<dyn Executor>,
    /// The time of the last backtrace by location, of which a program has a fixed number.
    last: Mutex<HashMap<String, Instant>>,
}

/// A guard that enables backtraces for the panics of actors, until it is dropped. See
/// [`System::capture_backtraces`](crate::Observe::capture_backtraces).
#[must_use = "backtraces are captured until it is dropped"]
pub struct Backtraces {
    _capture: Arc<Capture>,
}

pub(crate) fn capture_backtraces(system: &System) -> Backtraces {
    install_hook();
    let executor = &system.inner().executor;
    let mut captures = lock(&CAPTURES);
    captures.retain(|capture| capture.strong_count() > 0);
    let live = upgrade(&captures);
    let known = live
        .iter()
        .find(|capture| Arc::ptr_eq(&capture.executor, executor));
    let capture = known.cloned().unwrap_or_else(|| {
        let capture = Arc::new(Capture {
            executor: Arc::clone(executor),
            last: Mutex::default(),
        });
        captures.push(Arc::downgrade(&capture));
        capture
    });
    // `live` may be the last owner of an executor, and is dropped without the lock.
    drop(captures);
    Backtraces { _capture: capture }
}

fn upgrade(captures: &[Weak<Capture>]) -> Vec<Arc<Capture>> {
    captures.iter().filter_map(Weak::upgrade).collect()
}

fn install_hook() {
    static INSTALLED: Once = Once::new();
    // `set_hook` would panic, and so abort the process. A later guard installs the hook.
    if thread::panicking() {
        return;
    }
    INSTALLED.call_once(|| {
        let earlier = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            keep_site(info.payload(), site_of(info));
            earlier(info);
        }));
    });
}

/// Returns the site of a panic, if this thread belongs to a system with a guard.
fn site_of(info: &PanicHookInfo<'_>) -> Option<PanicSite> {
    let live = upgrade(&lock(&CAPTURES));
    // The others are dropped now. A capture is slow, and they must not outlive their guards meanwhile.
    let capture = live
        .into_iter()
        .find(|capture| capture.executor.runs_this_thread())?;
    let location = info.location()?.to_string();
    let backtrace = capture.admit(&location).then(Backtrace::force_capture);
    Some(PanicSite {
        location,
        backtrace,
    })
}

impl Capture {
    /// Returns true, and stores the time, if a location may have a backtrace now.
    fn admit(&self, location: &str) -> bool {
        let now = self.executor.now();
        let mut last = lock(&self.last);
        let is_old = |then: &Instant| now.saturating_duration_since(*then) >= INTERVAL;
        let admitted = last.get(location).is_none_or(is_old);
        if admitted {
            last.insert(location.to_owned(), now);
        }
        admitted
    }
}

impl fmt::Debug for Backtraces {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Backtraces")
    }
}
