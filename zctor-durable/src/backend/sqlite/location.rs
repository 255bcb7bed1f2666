//! The path of a file, from the text that people type or put into an environment variable.

use std::ffi::OsStr;
use std::fs;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use zctor::extend::guard::plain;

use crate::backend::debris;
use crate::base::error::StoreError;
use crate::base::percent;

pub(crate) const SCHEMES: [&str; 3] = ["sqlite", "sqlite3", "file"];

const EXTENSIONS: [&str; 4] = [".db", ".db3", ".sqlite", ".sqlite3"];

/// The beginnings of what the consoles of providers offer beside a URL. The last is `postgres` in
/// base64, as in a Kubernetes secret.
const NOT_FILES: &[&str] = &[
    "psql ",
    "pgcli ",
    "gcloud ",
    "heroku ",
    "fly ",
    "flyctl ",
    "railway ",
    "jdbc:",
    "postgres:",
    "postgresql:",
    "arn:",
    "{\"",
    "@microsoft.",
    "cg9zdgdyz",
];

/// The ends of the host names of databases.
const DOMAINS: &[&str] = &[
    ".com",
    ".net",
    ".io",
    ".co",
    ".tech",
    ".internal",
    ".flycast",
    ".svc",
    ".cluster.local",
];

pub(crate) fn path_of(location: &OsStr) -> Result<PathBuf, StoreError> {
    let Some(text) = location.to_str() else {
        return Ok(location.into());
    };
    let mut text = text.trim_start_matches('\u{feff}').trim();
    for quote in ['"', '\''] {
        let inside = text
            .strip_prefix(quote)
            .and_then(|rest| rest.strip_suffix(quote));
        text = inside.unwrap_or(text);
    }
    let url = text.split_once(':').filter(|(scheme, _)| {
        SCHEMES
            .iter()
            .any(|known| scheme.eq_ignore_ascii_case(known))
    });
    let path = match (url, text.split_once("://")) {
        (Some((_, rest)), _) => {
            // Options such as sqlx's `?mode=rwc` say nothing that applies here.
            let path = rest.split('?').next().unwrap_or_default();
            percent::unescape(path.strip_prefix("//").unwrap_or(path))
        }
        // The rest of the URL may have a password, so it is not shown.
        (None, Some((scheme, _))) => {
            return Err(StoreError::configuration(format_args!(
                "a store cannot be a `{}://` URL; give the path of a file, `sqlite://PATH` or \
                 a `postgres://` URL",
                plain(scheme)
            )));
        }
        (None, None) => text.to_owned(),
    };
    match path.as_str() {
        "" => Err(StoreError::configuration(
            "the path of the store is empty; give a file, such as `actors.db`",
        )),
        ":memory:" => Err(StoreError::configuration(
            "for a store in memory, call `Store::memory`",
        )),
        // No shell expands it after `sqlite://` or in quotes.
        _ => match (path.strip_prefix("~/"), std::env::home_dir()) {
            (Some(rest), Some(home)) => Ok(home.join(rest)),
            _ => Ok(path.into()),
        },
    }
}

/// Fails if the file does not exist, and its name looks like a mistake. Errors do not show the name,
/// because it may be a connection string with a password.
pub(crate) fn check_new_name(path: &Path) -> Result<(), StoreError> {
    let name = path.file_name().and_then(OsStr::to_str);
    let Some(name) = name.filter(|_| path.symlink_metadata().is_err()) else {
        return Ok(());
    };
    let whole = path.to_string_lossy();
    let cause = if is_for_a_server(debris::cleaned(&whole)) {
        "its name looks like a host or a command, and not like a file or a `postgres://` URL".into()
    } else if is_assignment(&whole) {
        "its name begins with the name of a setting and `=`".into()
    } else if let Some(mistake) = debris::mistake(name, cleaned(name)) {
        format!("its name has {mistake}")
    } else if let Some(similar) = similar_file(path, name) {
        format!("the file {similar:?} has nearly the same name")
    } else {
        return Ok(());
    };
    Err(StoreError::configuration(format_args!(
        "the store's file does not exist, and was not created because {cause}; correct the \
         location, or if you do want this name, create an empty file with it"
    )))
}

/// Also removes what follows the extension, as in `a.db?mode=rwc` and `a.db;Cache=Shared`.
fn cleaned(name: &str) -> &str {
    let mut ends = name
        .match_indices(['#', ';', ',', '?', '&'])
        .map(|(at, _)| at);
    let end = ends.find(|at| has_extension(debris::cleaned(&name[..*at])));
    let clean = debris::cleaned(&name[..end.unwrap_or(name.len())]);
    // As in `room #3.db`.
    if has_extension(name) && !has_extension(clean) {
        return name;
    }
    clean
}

fn has_extension(name: &str) -> bool {
    EXTENSIONS.iter().any(|extension| name.ends_with(extension))
}

/// Returns true for `psql -h db`, `db.example.com`, `db:5432` and `project:region:instance`.
fn is_for_a_server(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    let is_bare = !text.contains(['/', '\\']) && !has_extension(&text);
    let parts = Vec::from_iter(text.split(':'));
    let is_port = |port: &str| port.parse::<u16>().is_ok_and(|port| port >= 1024);
    NOT_FILES.iter().any(|start| text.starts_with(start))
        || is_bare
            && (DOMAINS.iter().any(|domain| text.ends_with(domain))
                || text.parse::<IpAddr>().is_ok()
                || text == "localhost"
                || matches!(parts[..], [_, port] if is_port(port))
                || matches!(parts[..], [_, region, _] if region.contains('-')))
}

/// Returns true for `DATABASE_URL=a.db`, `DATABASE_URL: a.db` and `Data Source=a.db`.
fn is_assignment(text: &str) -> bool {
    let name = text.split_once('=').or(text.split_once(": "));
    let name = name.map_or("", |(name, _)| name.trim_start_matches("export ").trim());
    let is_variable = |letter: char| letter.is_ascii_uppercase() || letter == '_';
    let settings = [
        "data source",
        "datasource",
        "filename",
        "database_url",
        "url",
    ];
    (name.len() > 1 && name.chars().all(is_variable))
        || settings
            .iter()
            .any(|setting| name.eq_ignore_ascii_case(setting))
}

/// Returns a database in the same folder whose name differs only by case or by debris.
fn similar_file(path: &Path, name: &str) -> Option<PathBuf> {
    let (folder, name) = (Path::new(".").join(path.parent()?), name.to_lowercase());
    let similar = fs::read_dir(folder).ok()?.flatten().find(|entry| {
        let other = entry.file_name().to_string_lossy().to_lowercase();
        cleaned(&other) == name && entry.metadata().is_ok_and(|file| is_database(&file))
    });
    Some(path.with_file_name(similar?.file_name()))
}

/// A database consists of pages. Reading its header would drop the locks of a store that this process
/// has open on it.
fn is_database(file: &fs::Metadata) -> bool {
    file.is_file() && file.len() > 0 && file.len().is_multiple_of(512)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_read_as_people_type_them() {
        for (typed, meant) in [
            ("wallets.db", "wallets.db"),
            (" my data/a%20b.db\r\n", "my data/a%20b.db"),
            ("\"sqlite://data/a.db\"", "data/a.db"),
            ("sqlite:///var/lib/a%20b.db?mode=rwc", "/var/lib/a b.db"),
            ("SQLite:100%.db", "100%.db"),
            ("file:a.db", "a.db"),
            (r"C:\data\a.db", r"C:\data\a.db"),
        ] {
            assert_eq!(path_of(typed.as_ref()).unwrap(), PathBuf::from(meant));
        }
    }

    #[test]
    fn other_urls_are_refused_without_their_password() {
        for typed in ["", "sqlite::memory:", "mysql://ada:secret@host/db"] {
            let error = path_of(typed.as_ref()).unwrap_err().to_string();
            assert!(!error.contains("secret"), "{error}");
        }
    }
}
