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
#[doc = include_str!("replication.md")]
pub mod replication {}

#[doc = include_str!("links.md")]
#[doc = include_str!("replication-operations.md")]
pub mod replication_operations {}

#[doc = include_str!("links.md")]
#[doc = include_str!("coordination.md")]
pub mod coordination {}
