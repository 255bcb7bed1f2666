//! Tells `src/guide/mod.rs` whether Git has checked its symbolic links out as files.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(symlinks_are_files)");
    if std::fs::read("src/guide/durable.md").is_ok_and(|page| page.starts_with(b"../")) {
        println!("cargo::rustc-cfg=symlinks_are_files");
    }
}
