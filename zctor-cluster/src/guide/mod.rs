//! The manual, with one topic on each page.

#![allow(
    rustdoc::redundant_explicit_links,
    reason = "the book needs the target of a link whose text names a page"
)]

// The pages are symbolic links into `docs/`, and `cargo package` copies their contents. `links.md` goes
// before each page, because the first definition of a reference wins and the page's own lead to files.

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
#[doc = include_str!("cluster.md")]
pub mod cluster {}

// Its first program is an `rs` block, which the tests of partitions compile and run.
#[doc = include_str!("links.md")]
#[cfg_attr(any(not(doctest), feature = "nats"), doc = include_str!("deploying.md"))]
pub mod deploying {}
