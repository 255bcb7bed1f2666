//! Support for rust-analyzer.
//!
//! rust-analyzer expands the macros in a process of its own, and looks up the spans of the
//! generated tokens. [`rust_analyzer`] detects that process. Only there, so that the compiler has
//! no additional work and lints see nothing of it, the expansion differs in these points:
//!
//! - **Generated names have the user's spans.** A method or an item that is derived from a variant
//!   or the enum has its span ([`definition_span`]), so that go-to-definition leads there. Names
//!   without a counterpart, such as `actor` or `on_start`, lead to the enum ([`fixed_name`]). For
//!   the compiler, all these names are the macro's own, located at the user's code: errors point
//!   there, but lints for user code skip them. Other tokens with such spans ([`call_site_at`],
//!   [`diagnostic_span`]) are moved to the call site, since the editor would take them for the
//!   user's.
//! - **Completions for attributes** come from modules that declare the valid words: see [`hints`]
//!   and [`words`].
//! - **The trait declares its methods as users write them** (`expand::as_written`), since an editor
//!   completes the methods of an impl from the trait's declarations.
//!
//! [`definition_span`]: crate::model::names::definition_span
//! [`fixed_name`]: crate::model::names::fixed_name
//! [`call_site_at`]: crate::model::names::call_site_at
//! [`diagnostic_span`]: crate::model::names::diagnostic_span

pub(crate) mod hints;
pub(crate) mod rust_analyzer;
pub(crate) mod rustdoc;
pub(crate) mod words;

/// Returns true if the name of the program that has loaded the macros contains `tool`.
fn runs_in(tool: &str) -> bool {
    let program = std::env::current_exe().unwrap_or_default();
    program
        .file_name()
        .is_some_and(|name| name.to_string_lossy().contains(tool))
}
