//! The manual, with one topic on each page.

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

#[doc = include_str!("links.md")]
#[doc = include_str!("cluster-messages.md")]
pub mod cluster_messages {}

#[doc = include_str!("links.md")]
#[cfg_attr(any(not(doctest), feature = "nats"), doc = include_str!("cluster-links.md"))]
pub mod cluster_links {}

// Its program is compiled and run by the tests of partitions.
#[doc = include_str!("links.md")]
#[cfg_attr(not(doctest), doc = include_str!("deploying.md"))]
pub mod deploying {}

// An earlier release had this page, and links to it must keep working.
/// Moved to [Clusters](crate::guide::cluster#joining-and-leaving).
pub mod cluster_protocol {}
