//! Joins the modules in `page/` into one HTML file, which the server includes. Also tells
//! `src/guide/mod.rs` whether Git has checked its symbolic links out as files.

#[path = "src/page/join.rs"]
mod join;

use std::path::Path;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rustc-check-cfg=cfg(symlinks_are_files)");
    if fs::read("src/guide/inspector.md").is_ok_and(|page| page.starts_with(b"../")) {
        println!("cargo::rustc-cfg=symlinks_are_files");
    }

    println!("cargo::rerun-if-changed=page");
    let out = env::var_os("OUT_DIR").ok_or_else(|| io::Error::other("OUT_DIR is not set"))?;
    let html = join::folder(Path::new("page"))?;
    fs::write(Path::new(&out).join("page.html"), html)
}
