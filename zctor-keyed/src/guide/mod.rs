//! The page of the manual about keyed actors.

// The page is a symbolic link into `docs/`, and `cargo package` copies its contents. `links.md` goes
// before it, because the first definition of a reference wins and the page's own lead to files.

#[doc = include_str!("links.md")]
#[doc = include_str!("keyed.md")]
pub mod keyed {}
