//! Detects rustdoc. With `#[cfg(doc)]`, each compilation would build and parse the code for it.

use std::sync::OnceLock;

/// Returns true if the macro runs in rustdoc.
pub(crate) fn is_expanding() -> bool {
    static EXPANDING: OnceLock<bool> = OnceLock::new();
    *EXPANDING.get_or_init(|| super::runs_in("rustdoc"))
}
