//! Settings as people type them: with spaces and quotes around them, or with a password in them.

use std::fmt;
use std::net::Ipv6Addr;
use std::ops::{Deref, DerefMut};

/// Returns true for characters that surround a value in a list, a file or a `.env` line.
pub(super) fn is_padding(letter: char) -> bool {
    letter.is_whitespace() || "\"'\u{feff}\u{200b}".contains(letter)
}

/// Returns a name or an address without the padding around it.
pub(crate) fn trimmed(text: &str) -> &str {
    text.trim_matches(is_padding)
}

/// Returns a name or an address with `***` in place of each part that may be a password.
///
/// It changes no valid name and no `host:port`, and makes no invalid one valid.
pub(crate) fn masked(text: &str) -> String {
    let is_scheme = |it: &str| it.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let scheme = text.split_once("://").filter(|(it, _)| is_scheme(it));
    let (scheme, rest) = text.split_at(scheme.map_or(0, |(it, _)| it.len() + 3));
    let query = rest.find(['?', '#', '=']);
    let (user, rest) = match rest.rfind('@') {
        // Either the password has a `?`, or the query has an `@`.
        Some(at) if query.is_some_and(|query| query < at) => return format!("{scheme}***"),
        Some(at) => ("***@", &rest[at + 1..]),
        None => ("", rest),
    };
    let (host, query) = match rest.find(['?', '#', '=']) {
        Some(at) => (&rest[..at], format!("{}***", &rest[at..=at])),
        None => (rest, String::new()),
    };
    // A list that was split at a comma in a password leaves `nats://user:pass`.
    let is_port =
        |it: &str| it.trim().trim_end_matches('/').parse::<u32>().is_ok() || it.is_empty();
    let has_port = host.rsplit_once(':').is_some_and(|(_, it)| is_port(it));
    let is_ipv6 = host.trim_matches(['[', ']']).parse::<Ipv6Addr>().is_ok();
    match host.split_once(':') {
        Some((name, _)) if !has_port && !is_ipv6 => format!("{scheme}{user}{name}:***"),
        _ => format!("{scheme}{user}{host}{query}"),
    }
}

/// Returns the form in which a name is kept.
pub(crate) fn setting(text: impl Into<String>) -> String {
    masked(trimmed(&text.into()))
}

/// Returns the cause for which `text` is not one name or address, if it is a common one.
pub(super) fn common_mistake(text: &str) -> Option<&'static str> {
    Some(if text.is_empty() {
        "it is empty"
    } else if text.contains(['$', '{']) {
        "it has a variable that was not replaced"
    } else if text.contains([',', ';']) {
        "it is a list, which `Config::seeds` takes item by item"
    } else if text.contains(is_padding) {
        "it has a space, a line break or a quote in it"
    } else {
        return None;
    })
}

/// A trimmed address whose `Debug` shows no password. It is kept whole for the search of mistakes.
#[derive(Clone)]
pub(super) struct OwnAddress(pub(super) String);

impl OwnAddress {
    pub(super) fn new(text: impl Into<String>) -> Self {
        Self(trimmed(&text.into()).to_owned())
    }
}

impl fmt::Debug for OwnAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        masked(&self.0).fmt(f)
    }
}

/// Addresses whose `Debug` shows no password. They are kept whole, because the address of a
/// user's own link may well have an `@`.
#[derive(Clone, Default)]
pub(crate) struct Addresses(Vec<String>);

impl Deref for Addresses {
    type Target = Vec<String>;

    fn deref(&self) -> &Vec<String> {
        &self.0
    }
}

impl DerefMut for Addresses {
    fn deref_mut(&mut self) -> &mut Vec<String> {
        &mut self.0
    }
}

impl fmt::Debug for Addresses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list()
            .entries(self.iter().map(|it| masked(it)))
            .finish()
    }
}

#[cfg(test)]
mod tests {
    use super::masked;

    #[test]
    fn passwords_are_masked_and_hosts_are_kept() {
        for (text, shown) in [
            ("nats://me:secret@host:4222", "nats://***@host:4222"),
            ("secret@host", "***@host"),
            ("me:se://cr@et@host:1", "***@host:1"),
            ("tls://me:se?cret@host", "tls://***"),
            ("nats://a:secret@one,nats://b:secret@two", "nats://***@two"),
            (
                "nats://a:secret@one,nats://b:secret",
                "nats://***@one,nats:***",
            ),
            ("nats://me:secret", "nats://me:***"),
            ("nats://host:1/?token=secret", "nats://host:1/?***"),
            ("host?password=secret@home", "***"),
        ] {
            assert_eq!(masked(text), shown);
        }
    }

    #[test]
    fn text_without_a_password_is_unchanged() {
        for text in [
            "",
            "pod-0.shop",
            "host:7400",
            "[::1]:7400",
            "fe80::a",
            "[::1]",
            "a:1,b:2",
            "tcp://host:1/",
            "host:",
            "ü",
        ] {
            assert_eq!(masked(text), text);
        }
    }
}
