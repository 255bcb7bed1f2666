//! The page of the manual about keyed actors.

// The page is a symbolic link into `docs/`, and `cargo package` copies its contents. `links.md` goes
// before it, because the first definition of a reference wins and the page's own lead to files.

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
#[doc = include_str!("keyed.md")]
pub mod keyed {}
