//! Runs a port, and compares it with its original.

use zctor::prelude::*;

use crate::counter::{Counter, CounterHandle, CounterState};
use crate::scenario::Log;

/// One run of a scenario on zctor.
pub struct Port {
    pub system: System,
    pub log: Log,
    /// True if the port has the line that restores the behaviour of the original.
    pub is_restored: bool,
}

impl Port {
    pub fn state(&self) -> CounterState {
        CounterState::new(self.log.clone())
    }

    pub fn spawn(&self) -> CounterHandle {
        Counter::spawn(&self.system, self.state())
    }
}

/// The outcomes that a row describes.
pub struct Expected {
    pub original: &'static str,
    pub ported: &'static str,
}

/// Asserts both outcomes, and that the restored port behaves exactly as the original.
pub async fn assert_restorable(
    original: String,
    port: impl AsyncFn(&Port) -> String,
    expected: Expected,
) {
    assert_differs(original.clone(), &port, expected).await;
    assert_eq!(run(port, true).await, original, "the restored port");
}

/// Asserts both outcomes, for a row that has no restoring line.
pub async fn assert_differs(
    original: String,
    port: impl AsyncFn(&Port) -> String,
    expected: Expected,
) {
    assert_ne!(
        expected.original, expected.ported,
        "the row is no difference"
    );
    let ported = run(port, false).await;
    assert_eq!(
        (&*original, &*ported),
        (expected.original, expected.ported),
        "the original and the port"
    );
}

/// Asserts that the original and the plain port have the same outcome.
pub async fn assert_agrees(original: String, port: impl AsyncFn(&Port) -> String, expected: &str) {
    let ported = run(port, false).await;
    assert_eq!((&*original, &*ported), (expected, expected));
}

async fn run(scenario: impl AsyncFn(&Port) -> String, is_restored: bool) -> String {
    let system = System::builder().on_tokio().quiet().build().unwrap();
    let port = Port {
        system,
        log: Log::default(),
        is_restored,
    };
    let outcome = scenario(&port).await;
    // Some scenarios leave a busy actor behind, which the shutdown has to kill.
    let _ = port.system.shutdown().await;
    outcome
}
