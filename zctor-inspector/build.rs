//! Joins the modules in `page/` into one HTML file, which the server includes.

#[path = "src/page/join.rs"]
mod join;

use std::path::Path;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=page");
    let out = env::var_os("OUT_DIR").ok_or_else(|| io::Error::other("OUT_DIR is not set"))?;
    let html = join::folder(Path::new("page"))?;
    fs::write(Path::new(&out).join("page.html"), html)
}
