//! Locations and backtraces of panics, while a guard lives.

use std::panic;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use zctor::ExitReason;
use zctor::prelude::*;
use zctor::stopping::Crash;

use crate::house::quiet;
use crate::support::{alone, within};

#[actor(thread = dedicated)]
enum Fuse {
    Run(fn()),
    Pipe,
    /// Panics, and then the drop of the state does.
    Twice,
    Fail,
}

struct Wire(bool);

#[handlers]
impl FuseActor for Wire {
    fn run(&mut self, work: fn()) {
        work();
    }
    fn pipe(&mut self, ctx: &mut Context<Fuse>) {
        ctx.pipe(async { blow() }, |()| Fuse::Fail);
    }
    fn twice(&mut self) {
        self.0 = true;
        blow();
    }
    fn fail(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("blown"))
    }
}

impl Drop for Wire {
    fn drop(&mut self) {
        assert!(!self.0);
    }
}

const LINE_OF_BLOW: u32 = line!() + 3;
#[inline(never)]
fn blow() {
    panic!("blown");
}

fn crash(system: &System, message: Fuse) -> Crash {
    let fuse = Fuse::spawn(system, Wire(false));
    assert!(fuse.tell(message).is_ok());
    match fuse.stopped().wait().unwrap() {
        ExitReason::Crashed(crash) => crash,
        other => panic!("{other}"),
    }
}

fn threads() -> System {
    System::builder().quiet().build().unwrap()
}

#[test]
fn panic_has_its_own_location_and_frames() {
    within(30, || {
        for message in [Fuse::Run(blow), Fuse::Pipe, Fuse::Twice] {
            let system = threads();
            let _guard = system.capture_backtraces();
            let crash = crash(&system, message);
            assert_eq!(crash.cause(), "blown");
            assert_eq!(
                crash.location().unwrap(),
                format!("{}:{LINE_OF_BLOW}:5", file!())
            );
            let frames = crash.backtrace().unwrap().to_string();
            assert!(frames.contains("blow"), "{frames}");
        }
    });
}

#[test]
fn only_a_system_with_a_guard_captures() {
    within(30, || {
        let (system, other) = (threads(), threads());
        let captures = |system| crash(system, Fuse::Run(blow)).location().is_some();
        assert!(!captures(&system));
        let [first, second] = [(); 2].map(|()| system.capture_backtraces());
        drop(first);
        assert!(captures(&system) && !captures(&other));
        drop(second);
        assert!(!captures(&system));
    });
}

#[test]
fn location_gets_one_backtrace_a_second() {
    within(30, || {
        let sim = quiet(1);
        let _guards = [(); 2].map(|()| sim.system().capture_backtraces());
        let has_backtrace = |work: fn()| {
            let crash = crash(sim.system(), Fuse::Run(work));
            assert!(crash.location().is_some());
            crash.backtrace().is_some()
        };
        assert!(has_backtrace(blow));
        sim.advance(Duration::from_millis(999));
        assert!(!has_backtrace(blow));
        assert!(has_backtrace(|| panic::panic_any(7)));
        sim.advance(Duration::from_millis(1));
        assert!(has_backtrace(blow));
    });
}

#[test]
fn error_or_resumed_panic_gets_no_site_of_another_panic() {
    within(30, || {
        let sim = quiet(1);
        let _guard = sim.system().capture_backtraces();
        let resume = || {
            let _ = panic::catch_unwind(blow);
            panic::resume_unwind(Box::new("another"));
        };
        assert_eq!(crash(sim.system(), Fuse::Run(resume)).location(), None);
        assert_eq!(crash(sim.system(), Fuse::Fail).location(), None);
    });
}

#[test]
fn earlier_hook_is_called_once_for_each_panic() {
    alone(30, || {
        static CALLS: AtomicU32 = AtomicU32::new(0);
        panic::set_hook(Box::new(|_| {
            CALLS.fetch_add(1, SeqCst);
        }));
        let system = threads();
        let guards = [(); 2].map(|()| system.capture_backtraces());
        assert!(crash(&system, Fuse::Run(blow)).backtrace().is_some());
        panic::catch_unwind(blow).unwrap_err();
        drop(guards);
        crash(&system, Fuse::Run(blow));
        assert_eq!(CALLS.load(SeqCst), 3);
    });
}
