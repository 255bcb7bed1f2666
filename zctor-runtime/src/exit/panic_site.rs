//! Carries the location and the backtrace of a panic from the panic hook to its crash.
//!
//! The hook cannot change the payload, so it leaves the site with its thread, where the code that
//! catches the panic finds it by its text.

use std::any::Any;
use std::backtrace::Backtrace;
use std::cell::Cell;

/// The number of sites that a thread keeps: drops may panic while the first panic unwinds.
const KEPT: usize = 4;

type Payload = Box<dyn Any + Send>;

thread_local! {
    /// The last panics of this thread, with their texts.
    static SITES: Cell<Vec<(Option<String>, PanicSite)>> = const { Cell::new(Vec::new()) };
}

pub(crate) struct PanicSite {
    pub(crate) location: String,
    pub(crate) backtrace: Option<Backtrace>,
}

/// The payload of a panic that is resumed on another thread.
struct WithSite(Payload, PanicSite);

/// Returns the text of a panic, if its payload is one.
pub(crate) fn text(payload: &(dyn Any + Send)) -> Option<&str> {
    let text = payload.downcast_ref::<&str>().copied();
    text.or_else(|| payload.downcast_ref::<String>().map(String::as_str))
}

fn take_all() -> Vec<(Option<String>, PanicSite)> {
    SITES.try_with(Cell::take).unwrap_or_default()
}

/// Keeps the site of a panic of this thread. A panic without one discards the earlier sites, so
/// that it is not taken for one of them.
pub(crate) fn keep(payload: &(dyn Any + Send), site: Option<PanicSite>) {
    let mut sites = take_all();
    if let Some(site) = site {
        sites.truncate(KEPT - 1);
        sites.insert(0, (text(payload).map(str::to_owned), site));
        // A thread that ends has no crash to report.
        let _ = SITES.try_with(|kept| kept.set(sites));
    }
}

/// Returns the original payload of a panic that this thread has just caught, and its site.
pub(crate) fn take(payload: Payload) -> (Payload, Option<PanicSite>) {
    match payload.downcast::<WithSite>() {
        Ok(both) => (both.0, Some(both.1)),
        Err(payload) => {
            let mut sites = take_all().into_iter();
            let found = sites.find(|(kept, _)| kept.as_deref() == text(&*payload));
            (payload, found.map(|(_, site)| site))
        }
    }
}

/// Packs the site into the payload, for a panic that the task of an actor is to resume.
pub(crate) fn attach(payload: Payload) -> Payload {
    match take(payload) {
        (payload, Some(site)) => Box::new(WithSite(payload, site)),
        (payload, None) => payload,
    }
}
