//! The path of a file, from the text that people type or put into an environment variable.

use std::ffi::OsStr;
use std::path::PathBuf;

use zctor::extend::guard::plain;

use crate::error::StoreError;

pub(crate) const SCHEMES: [&str; 3] = ["sqlite", "sqlite3", "file"];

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
            percent_decoded(path.strip_prefix("//").unwrap_or(path))
        }
        // The rest of the URL may have a password, so it is not shown.
        (None, Some((scheme, _))) => {
            return Err(StoreError::new(format_args!(
                "a store cannot be a `{}://` URL; give the path of a file, `sqlite://PATH` or \
                 a `postgres://` URL",
                plain(scheme)
            )));
        }
        (None, None) => text.to_owned(),
    };
    match path.as_str() {
        "" => Err(StoreError::new(
            "the path of the store is empty; give a file, such as `actors.db`",
        )),
        ":memory:" => Err(StoreError::new(
            "for a store in memory, call `Store::memory`",
        )),
        // No shell expands it after `sqlite://` or in quotes.
        _ => match (path.strip_prefix("~/"), std::env::home_dir()) {
            (Some(rest), Some(home)) => Ok(home.join(rest)),
            _ => Ok(path.into()),
        },
    }
}

/// A `%` without two hexadecimal digits stays as it is.
pub(crate) fn percent_decoded(text: &str) -> String {
    let mut pieces = text.split('%');
    let mut bytes = Vec::from(pieces.next().unwrap_or_default());
    for piece in pieces {
        let digits = piece.get(..2).filter(|digits| !digits.starts_with('+'));
        match digits.and_then(|digits| u8::from_str_radix(digits, 16).ok()) {
            Some(byte) => bytes.extend([byte].iter().chain(&piece.as_bytes()[2..])),
            None => bytes.extend(b"%".iter().chain(piece.as_bytes())),
        }
    }
    String::from_utf8(bytes).unwrap_or_else(|_| text.to_owned())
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
