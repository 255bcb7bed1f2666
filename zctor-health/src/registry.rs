//! The registered functions of all systems of the process.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use zctor::System;

use crate::problem::{Check, Problem};
use crate::report::Report;

const REPORTS: Check = Check::new("reports", "Health reports", "a registered function panics");

type Source = Arc<dyn Fn(&mut Report) + Send + Sync>;
type Sources = BTreeMap<u64, (System, Source)>;

fn sources() -> MutexGuard<'static, Sources> {
    static SOURCES: Mutex<Sources> = Mutex::new(BTreeMap::new());
    SOURCES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Keeps a function registered: see [`register`]. Dropping it removes the function's checks, series
/// and rows from later reports.
#[derive(Debug)]
#[must_use = "the function is unregistered when this is dropped"]
pub struct Registration(u64);

/// Registers a function that reports the health of a component of `system`.
///
/// It does not matter whether the inspector starts earlier, later or never. The function is called
/// about once a second, and for Prometheus scrapes and early readiness probes, possibly on several
/// threads at a time. It must not block, so let it read values that the component has stored, and do
/// not let it ask an actor. If the function panics, the panic is reported as a problem.
///
/// The function lives as long as the [`Registration`], and so does each handle that it owns.
pub fn register(
    system: &System,
    report: impl Fn(&mut Report) + Send + Sync + 'static,
) -> Registration {
    add(system, Arc::new(report))
}

fn add(system: &System, source: Source) -> Registration {
    static REGISTERED: AtomicU64 = AtomicU64::new(0);
    let number = REGISTERED.fetch_add(1, Relaxed);
    sources().insert(number, (system.unowned(), source));
    Registration(number)
}

impl Drop for Registration {
    fn drop(&mut self) {
        // The function is dropped without the lock, because it may own another registration.
        let source = sources().remove(&self.0);
        drop(source);
    }
}

/// Calls the registered functions of `system`, in the order of their registration. The inspector
/// does this for you. Call it to test your checks.
#[must_use]
pub fn collect(system: &System) -> Report {
    let own: Vec<Source> = sources()
        .values()
        .filter(|(owner, _)| owner.is_same(system))
        .map(|(_, source)| Arc::clone(source))
        .collect();
    let mut report = Report::default();
    for source in own {
        // The closure owns `source`, which may be the last reference, so its drop is guarded too.
        let call = AssertUnwindSafe(|| {
            let source = source;
            source(&mut report);
        });
        if let Err(panic) = catch_unwind(call) {
            let text = panic.downcast_ref::<String>().map(String::as_str);
            let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
            let problem = Problem::warning("a health check panicked")
                .plural("health checks panicked")
                .detail(text.unwrap_or_default());
            report.problem(REPORTS, problem);
        }
    }
    report
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::series::Series;

    const DISK: Check = Check::new("disk", "Disks", "a disk is full");

    #[test]
    fn function_reports_for_its_system_until_it_is_unregistered() {
        let (system, other) = (System::new().unwrap(), System::new().unwrap());
        let registrations = [(); 2].map(|()| register(&system, |report| report.check(DISK)));
        assert_eq!(collect(&system).checks, [DISK]);
        assert_eq!(collect(&other), Report::default());
        drop(registrations);
        assert_eq!(collect(&system), Report::default());
    }

    #[test]
    fn invalid_label_is_a_problem_and_later_functions_still_report() {
        let system = System::new().unwrap();
        let _first = register(&system, |report| {
            report.sample(Series::gauge("free", ""), &[("a b", "")], 1.0);
        });
        let _second = register(&system, Report::starting);
        let report = collect(&system);
        assert!(report.is_starting && report.samples.is_empty());
        assert_eq!(
            report.problems[0].1.detail,
            "the label \"a b\" of `free` is invalid or repeated"
        );
    }
}
