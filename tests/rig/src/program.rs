//! Finds the programs of PostgreSQL and its poolers.

use std::path::{Path, PathBuf};
use std::{env, fs};

/// Finds a program on `PATH`, or where Debian puts it.
///
/// If `ZCTOR_POSTGRES` is set, PostgreSQL's own programs come only from that folder, so that a wrong
/// value cannot test another version unnoticed.
pub fn program(name: &str) -> PathBuf {
    let is_of_postgres = matches!(name, "initdb" | "postgres" | "psql") || name.starts_with("pg_");
    if is_of_postgres && let Some(folder) = env::var_os("ZCTOR_POSTGRES") {
        let file = Path::new(&folder).join(name);
        assert!(
            file.is_absolute() && file.is_file(),
            "ZCTOR_POSTGRES is {folder:?}, but must be the absolute path of a folder with `{name}`"
        );
        return file;
    }
    let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten();
    let mut debian = Vec::from_iter(versions.flatten().map(|entry| entry.path().join("bin")));
    debian.sort_by(|a, b| b.cmp(a));
    let path = env::var_os("PATH").unwrap_or_default();
    let mut folders: Vec<_> = env::split_paths(&path).chain(debian).collect();
    folders.push("/usr/sbin".into());
    // The server's own programs come first: Debian's `psql` on `PATH` is a slow wrapper.
    folders.sort_by_key(|folder| !folder.join("initdb").is_file());
    let mut files = folders.iter().map(|folder| folder.join(name));
    (files.find(|file| file.is_file()))
        .unwrap_or_else(|| panic!("`{name}` is missing: install postgresql, pgbouncer and pgpool2"))
}
