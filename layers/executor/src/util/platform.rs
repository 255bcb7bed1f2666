//! The differences of a browser, which here means any WebAssembly without an operating system.

#[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
pub use std::time::Instant;

use crossbeam_utils::sync::Parker;
// In a browser, `std` has no clock.
#[cfg(all(target_family = "wasm", target_os = "unknown"))]
pub use web_time::Instant;

/// True if the program has one thread, which must never block.
pub const IN_BROWSER: bool = cfg!(all(target_family = "wasm", target_os = "unknown"));

/// Parks a thread of the executor until `at`.
pub(crate) fn park_until(parker: &Parker, at: Instant) {
    #[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
    parker.park_deadline(at);
    // A browser starts no such thread, but compiles its code.
    #[cfg(all(target_family = "wasm", target_os = "unknown"))]
    let _ = (parker, at);
}
