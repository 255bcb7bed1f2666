//! The time that a thread spent on a processor, and waiting for one. Only Linux counts it for each
//! thread.

use std::path::PathBuf;
use std::sync::OnceLock;
use std::time::Duration;

/// The folder of a thread's counters in `/proc`, set when the thread has begun.
#[derive(Debug, Default)]
pub(crate) struct CpuTimeReader(OnceLock<Option<PathBuf>>);

/// The counters of a thread since it began.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct CpuTime {
    /// The time on a processor.
    pub(crate) running: Duration,
    /// The time that it was ready to run, but had no processor. A wait counts when it is over.
    pub(crate) waiting: Duration,
    /// The thread runs or is ready to run: it does not sleep.
    pub(crate) runnable: bool,
}

impl CpuTimeReader {
    /// Finds the counters. Called by the thread itself.
    pub(crate) fn begin(&self) {
        self.0.get_or_init(|| {
            if !cfg!(target_os = "linux") {
                return None;
            }
            let thread = std::fs::read_link("/proc/thread-self").ok()?;
            Some(PathBuf::from("/proc").join(thread))
        });
    }

    pub(crate) fn read(&self) -> Option<CpuTime> {
        let thread = self.0.get()?.as_ref()?;
        let times = std::fs::read_to_string(thread.join("schedstat")).ok()?;
        let mut times = times.split_whitespace();
        let mut next = || Some(Duration::from_nanos(times.next()?.parse().ok()?));
        let (running, waiting) = (next()?, next()?);
        // It follows the name, which is in parentheses and may contain some.
        let status = std::fs::read_to_string(thread.join("stat")).ok()?;
        let (_, state) = status.rsplit_once(") ")?;
        let runnable = state.starts_with('R');
        Some(CpuTime {
            running,
            waiting,
            runnable,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc;

    #[test]
    fn sleeping_thread_is_not_runnable() {
        let (begun, seen) = mpsc::channel();
        let (let_go, held) = mpsc::channel::<()>();
        let thread = std::thread::Builder::new().name("a) R (b".to_owned());
        let thread = thread.spawn(move || {
            let times = CpuTimeReader::default();
            assert_eq!(times.read(), None, "it has not begun");
            times.begin();
            let awake = times.read().is_none_or(|time| time.runnable);
            let _ = begun.send((times, awake));
            held.recv()
        });
        let (times, awake) = seen.recv().unwrap();
        assert!(awake);
        for _ in 0..5_000 {
            if times.read().is_none_or(|time| !time.runnable) {
                break;
            }
            std::thread::sleep(Duration::from_millis(1));
        }
        assert!(times.read().is_none_or(|time| !time.runnable));
        drop(let_go);
        assert!(thread.unwrap().join().unwrap().is_err());
    }
}
