//! Time limits, processes, gates and conditions for tests.

#![allow(dead_code, unreachable_pub, reason = "each test uses a part of it")]

use std::process::Command;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

/// Longer than a busy machine delays a thread: an operation that takes this long hangs.
pub const HANG: Duration = Duration::from_secs(100);

/// Returns the number of rounds or seeds of a test that has `full` in a long run: a tenth of them,
/// unless `ZCTOR_LONG_TESTS` is set. Its value multiplies them: 1 is a long run, 20 takes a night.
pub fn rounds(full: u64) -> u64 {
    match std::env::var("ZCTOR_LONG_TESTS") {
        Ok(times) => full * times.parse::<u64>().expect("a number"),
        Err(_) => full.div_ceil(10),
    }
}

/// Runs a test that takes less than `seconds` on an idle machine, and panics if it hangs. The limit is
/// much higher than that, so that a busy machine does not fail a test.
pub fn within(seconds: u64, test: impl FnOnce() + Send + 'static) {
    let limit = HANG + Duration::from_secs(rounds(20 * seconds));
    let (done, finished) = mpsc::channel();
    // The thread has the name of the test, which reports of explorations show.
    let name = thread::current().name().unwrap_or("test").to_owned();
    let runner = thread::Builder::new().name(name).spawn(move || {
        test();
        let _ = done.send(());
    });
    let runner = runner.expect("a thread for the test");
    match finished.recv_timeout(limit) {
        Err(mpsc::RecvTimeoutError::Timeout) => panic!("the test hangs: {limit:?} are over"),
        Ok(()) | Err(mpsc::RecvTimeoutError::Disconnected) => {}
    }
    if let Err(panic) = runner.join() {
        std::panic::resume_unwind(panic);
    }
}

/// Runs a test like [`within`], but in a process of its own, so that other tests do not change the
/// allocations or threads that it counts.
pub fn alone(seconds: u64, test: impl FnOnce() + Send + 'static) {
    within(seconds, || {
        let output = child_process(test).output().unwrap();
        let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
        print!("{}", text(&output.stdout));
        eprint!("{}", text(&output.stderr));
        assert!(output.status.success(), "it fails in its own process");
    });
}

/// Returns the command that runs `work` in a process of its own, which ends after `work`. The process is
/// this program with the calling test alone: it calls this function as well, which runs `work` there and
/// does not return. A test can have one such process.
pub fn child_process(work: impl FnOnce()) -> Command {
    const IS_CHILD: &str = "ZCTOR_TEST_CHILD";
    if std::env::var_os(IS_CHILD).is_some() {
        work();
        std::process::exit(0);
    }
    // The thread of a test has the name of the test.
    let test = thread::current().name().unwrap().to_owned();
    let mut command = Command::new(std::env::current_exe().unwrap());
    command
        .args([&test, "--exact", "--include-ignored", "--nocapture"])
        .env(IS_CHILD, "yes");
    command
}

/// A gate that blocks handlers until it is opened.
#[derive(Clone, Default)]
pub struct Gate(std::sync::Arc<(std::sync::Mutex<GateState>, std::sync::Condvar)>);

#[derive(Default)]
struct GateState {
    open: bool,
    arrived: bool,
}

impl Gate {
    pub fn open(&self) {
        self.0.0.lock().unwrap().open = true;
        self.0.1.notify_all();
    }

    /// Blocks the thread until the gate is open.
    ///
    /// The tests that `ZCTOR_TEST_EXECUTOR` moves to tokio hold one actor with it, and expect the other workers to run
    /// the rest. tokio keeps the last task that a worker has woken for that worker, unless it hears of the block.
    pub fn pass(&self) {
        let has_other_workers = tokio::runtime::Handle::try_current()
            .is_ok_and(|runtime| runtime.metrics().num_workers() > 1);
        match has_other_workers && std::env::var_os("ZCTOR_TEST_EXECUTOR").is_some() {
            true => tokio::task::block_in_place(|| self.block()),
            false => self.block(),
        }
    }

    fn block(&self) {
        let mut state = self.0.0.lock().unwrap();
        state.arrived = true;
        self.0.1.notify_all();
        while !state.open {
            state = self.0.1.wait(state).unwrap();
        }
    }

    /// Reports an arrival without waiting.
    pub fn arrive(&self) {
        self.0.0.lock().unwrap().arrived = true;
        self.0.1.notify_all();
    }

    /// Waits until a thread has arrived at the gate.
    pub fn await_arrival(&self) {
        let mut state = self.0.0.lock().unwrap();
        while !state.arrived {
            state = self.0.1.wait(state).unwrap();
        }
    }
}

/// Returns the message of an error with its causes, as a log has it.
pub fn with_causes(error: impl Into<zctor::Failure>) -> String {
    format!("{:#}", error.into())
}

/// Waits until `condition` holds.
pub fn eventually(what: &str, mut condition: impl FnMut() -> bool) {
    for _ in 0..HANG.as_millis() {
        if condition() {
            return;
        }
        thread::sleep(Duration::from_millis(1));
    }
    panic!("not within {HANG:?}: {what}");
}

/// Linux may leave a thread out while others exit, so wait for a count instead of asserting it.
#[cfg(target_os = "linux")]
pub(crate) fn threads_named(prefix: &str) -> usize {
    let tasks = std::fs::read_dir("/proc/self/task").unwrap();
    tasks
        .filter_map(|task| std::fs::read_to_string(task.ok()?.path().join("comm")).ok())
        .filter(|name| name.starts_with(prefix))
        .count()
}
