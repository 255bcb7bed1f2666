//! The pages of the manual about durable actors.

#![allow(
    rustdoc::redundant_explicit_links,
    reason = "the book needs the target of a link whose text names a page"
)]

// The pages are symbolic links into `docs/`, and `cargo package` copies their contents. `links.md`
// goes before each, because the first definition of a reference wins and a page's own lead to files.

// On Windows, Git checks a symbolic link out as a file that contains the path of its target.
#[cfg(symlinks_are_files)]
macro_rules! include_str {
    ("links.md") => {
        std::include_str!("links.md")
    };
    ($link:literal) => {
        std::include_str!(std::include_str!($link))
    };
}

#[doc = include_str!("links.md")]
#[doc = include_str!("durable.md")]
pub mod durable {}

#[doc = include_str!("links.md")]
#[doc = include_str!("durable-timers.md")]
pub mod durable_timers {}

#[doc = include_str!("links.md")]
#[doc = include_str!("jobs.md")]
pub mod jobs {}

#[doc = include_str!("links.md")]
#[doc = include_str!("workflows.md")]
pub mod workflows {}

#[doc = include_str!("links.md")]
#[doc = include_str!("watches.md")]
pub mod watches {}

#[doc = include_str!("links.md")]
#[doc = include_str!("rows.md")]
pub mod rows {}

#[doc = include_str!("links.md")]
#[doc = include_str!("recipes.md")]
pub mod recipes {}

#[doc = include_str!("links.md")]
#[doc = include_str!("durable-nodes.md")]
pub mod durable_nodes {}

#[doc = include_str!("links.md")]
#[doc = include_str!("durable-postgres.md")]
pub mod durable_postgres {}

#[doc = include_str!("links.md")]
#[doc = include_str!("durable-storage.md")]
pub mod durable_storage {}

#[doc = include_str!("links.md")]
#[doc = include_str!("durable-testing.md")]
pub mod durable_testing {}

#[doc = include_str!("links.md")]
#[doc = include_str!("durable-changes.md")]
pub mod durable_changes {}

#[doc = include_str!("links.md")]
#[doc = include_str!("durable-support.md")]
pub mod durable_support {}

#[doc = include_str!("links.md")]
#[doc = include_str!("durable-production.md")]
pub mod durable_production {}

// This page is not in the book, so it is a file and no symbolic link.
#[doc = include_str!("links.md")]
#[doc = std::include_str!("durable-reference.md")]
pub mod durable_reference {}
