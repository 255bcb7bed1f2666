//! The manual, with one topic on each page.

// The pages are symbolic links into `docs/`, and `cargo package` copies their contents. `links.md` goes
// before each page, because the first definition of a reference wins and the page's own lead to files.

#[doc = include_str!("links.md")]
#[doc = include_str!("top.md")]
pub mod top {}
