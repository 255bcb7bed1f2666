//! The manual of `zctor-top` is a part of the inspector's.

// An earlier release had this page, and links to it must keep working.
/// Moved to [The inspector](https://docs.rs/zctor-inspector/latest/zctor_inspector/guide/inspector/index.html#zctor-top).
pub mod top {}
