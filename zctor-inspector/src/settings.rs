//! The settings of an inspector, and their limits.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;

use crate::error::ServeError;

#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub(crate) token: Option<Token>,
    pub(crate) hosts: Vec<String>,
    pub(crate) path_prefix: String,
    pub(crate) controls: bool,
    pub(crate) show_data: bool,
    pub(crate) interval: Duration,
    pub(crate) stuck_after: Duration,
    pub(crate) history_bytes: usize,
    pub(crate) client_timeout: Duration,
    pub(crate) declared: Declarations,
}

/// The delays and failures that are ordinary. Messages are given by protocol and variant.
#[derive(Clone, Debug, Default)]
pub(crate) struct Declarations {
    pub(crate) long_polls: BTreeMap<(&'static str, &'static str), Duration>,
    pub(crate) expected_failures: BTreeSet<(&'static str, &'static str)>,
    pub(crate) strict_errors: BTreeSet<(&'static str, &'static str)>,
    /// The number of actors up to which each protocol may grow.
    pub(crate) expected_actors: BTreeMap<&'static str, u64>,
    pub(crate) optional_roots: BTreeSet<&'static str>,
    /// One of those has no children, so that the declaration would have no effect.
    pub(crate) has_plain_root: bool,
}

impl Default for Settings {
    fn default() -> Settings {
        Settings {
            token: None,
            hosts: Vec::new(),
            path_prefix: "/".to_owned(),
            controls: false,
            show_data: false,
            interval: Duration::from_secs(1),
            stuck_after: Duration::from_secs(5),
            history_bytes: 16 << 20,
            client_timeout: Duration::from_secs(15),
            declared: Declarations::default(),
        }
    }
}

impl Settings {
    pub(crate) fn validate(&self) -> Result<(), ServeError> {
        let times = Duration::from_millis(10)..=Duration::from_secs(3600);
        let is_host = |host: &String| !host.is_empty() && is_made_of(host, b".-_");
        let rules = [
            (
                self.token.as_ref().is_none_or(|token| token.is_valid),
                "token",
                "16 to 256 letters, digits or `._~-`, such as the output of `openssl rand -hex 16`",
            ),
            (
                self.hosts.iter().all(is_host),
                "allow_host",
                "a host name without scheme, port or wildcard",
            ),
            (
                self.path_prefix.starts_with('/') && is_made_of(&self.path_prefix, b"/._~-%"),
                "path_prefix",
                "a path such as \"/inspector\"",
            ),
            (
                times.contains(&self.interval),
                "interval",
                "10 ms to an hour",
            ),
            (
                times.contains(&self.stuck_after),
                "stuck_after",
                "10 ms to an hour",
            ),
            (
                times.contains(&self.client_timeout),
                "client_timeout",
                "10 ms to an hour",
            ),
            (
                self.history_bytes >= 4 << 20,
                "history_bytes",
                "at least 4 MiB",
            ),
            (
                self.declared
                    .strict_errors
                    .is_disjoint(&self.declared.expected_failures),
                "strict_errors",
                "a message that is not given to `expect_failures` too",
            ),
            (
                !self.declared.has_plain_root,
                "optional_root",
                "a supervisor or a pool",
            ),
        ];
        match rules.into_iter().find(|(holds, ..)| !holds) {
            Some((_, setting, expected)) => Err(ServeError::InvalidSetting { setting, expected }),
            None => Ok(()),
        }
    }

    /// Returns the time for which a measurement goes on after the last request for it.
    pub(crate) fn lease(&self) -> Duration {
        Duration::from_secs(10).max(self.interval * 3)
    }
}

/// The digest of a token. Digests have one length, so a comparison does not tell that of the token.
#[derive(Clone)]
pub(crate) struct Token {
    digest: [u8; 32],
    is_valid: bool,
}

impl Token {
    pub(crate) fn new(text: &str) -> Token {
        Token {
            digest: Sha256::digest(text).into(),
            is_valid: (16..=256).contains(&text.len()) && is_made_of(text, b"._~-"),
        }
    }

    /// Compares in constant time.
    pub(crate) fn matches(&self, text: &str) -> bool {
        self.digest.ct_eq(&Token::new(text).digest).into()
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Token").finish_non_exhaustive()
    }
}

fn is_made_of(text: &str, signs: &[u8]) -> bool {
    text.bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || signs.contains(&byte))
}
