//! The parts of a request that decide its answer.

use hyper::Method;
use hyper::header::ACCEPT_ENCODING;
use hyper::http::request::Parts;

use super::gzip;
use crate::settings::Settings;

pub(super) struct Target {
    pub(super) method: Method,
    /// Begins with one slash, and has no prefix.
    pub(super) path: String,
    pub(super) query: String,
    pub(super) accepts_gzip: bool,
}

impl Target {
    pub(super) fn of(settings: &Settings, request: &Parts) -> Target {
        let mut encodings = request.headers.get_all(ACCEPT_ENCODING).iter();
        Target {
            method: request.method.clone(),
            path: own_path(request.uri.path(), &settings.path_prefix),
            query: request.uri.query().unwrap_or_default().to_owned(),
            accepts_gzip: encodings.any(|list| list.to_str().is_ok_and(gzip::is_accepted)),
        }
    }

    pub(super) fn is_page(&self) -> bool {
        self.path == "/"
    }
}

/// Removes the prefix, and the second slash that nginx leaves for `location /inspector`.
///
/// A prefix is never guessed. A proxy that passes on only `/metrics…` would otherwise expose
/// `/metrics/api/live`.
fn own_path(path: &str, prefix: &str) -> String {
    let rest = path.strip_prefix(prefix.trim_end_matches('/'));
    let rest = rest.filter(|rest| rest.is_empty() || rest.starts_with('/'));
    format!("/{}", rest.unwrap_or(path).trim_start_matches('/'))
}
