//! Detects if rust-analyzer expands the macro, and not the compiler.

use std::sync::OnceLock;

/// Returns true in the macro server of rust-analyzer. That is a program of its own, and its
/// expansion is never compiled.
pub(crate) fn is_expanding() -> bool {
    #[cfg(test)]
    if let Some(forced) = tests::forced() {
        return forced;
    }
    static EXPANDING: OnceLock<bool> = OnceLock::new();
    *EXPANDING.get_or_init(|| super::runs_in("rust-analyzer"))
}

#[cfg(test)]
pub(crate) mod tests {
    use std::cell::Cell;

    thread_local! {
        static FORCED: Cell<Option<bool>> = const { Cell::new(None) };
    }

    pub(super) fn forced() -> Option<bool> {
        FORCED.get()
    }

    /// Runs `make` as if rust-analyzer expanded the macros.
    pub(crate) fn in_an_editor<T>(make: impl FnOnce() -> T) -> T {
        FORCED.set(Some(true));
        let made = make();
        FORCED.set(None);
        made
    }
}
