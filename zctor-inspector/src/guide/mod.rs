//! The manual, with one topic on each page.

// The pages are symbolic links into `docs/`, and `cargo package` copies their contents. `links.md` goes
// before each page, because the first definition of a reference wins and the page's own lead to files.

#[doc = include_str!("links.md")]
#[doc = include_str!("inspector.md")]
pub mod inspector {}

#[doc = include_str!("links.md")]
#[doc = include_str!("inspector-checks.md")]
pub mod inspector_checks {}

#[doc = include_str!("links.md")]
#[doc = include_str!("health.md")]
pub mod health {}

#[doc = include_str!("links.md")]
#[doc = include_str!("inspector-access.md")]
pub mod inspector_access {}

#[doc = include_str!("links.md")]
#[doc = include_str!("inspector-api.md")]
pub mod inspector_api {}

#[doc = include_str!("links.md")]
#[cfg_attr(any(not(doctest), feature = "metrics"), doc = include_str!("prometheus.md"))]
pub mod prometheus {}
