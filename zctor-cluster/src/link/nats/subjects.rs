//! The subjects of a cluster.
//!
//! A node is asked for lanes at `PREFIX.NODE.open`. Each end of a lane receives at
//! `PREFIX.NODE.ID`, with a random ID, and gives that as the reply subject of its messages.
//! The ID ends in [`WITH_BUDGET`], because the last release keeps to a budget only then.
//! Nodes that start under one name find each other at `PREFIX.NODE.claim`.

use async_nats::Subject;

use crate::link::typed::{common_mistake, masked};
use crate::link::{LinkError, LinkErrorKind};

/// Two subjects with a prefix and a name of this length fit the server's line of 4096 bytes.
const MAX_LENGTH: usize = 255;

/// The mark of a lane's end that acknowledges often enough for its peer to keep to a budget.
pub(super) const WITH_BUDGET: &str = "-b";

pub(super) struct Subjects {
    prefix: String,
}

impl Subjects {
    pub(super) fn new(prefix: &str) -> Result<Self, LinkError> {
        let is_token = |token: &str| !token.is_empty() && token.bytes().all(is_plain);
        if prefix.len() > MAX_LENGTH || !prefix.split('.').all(is_token) {
            let message = format!(
                "`{prefix:.300}` is not a prefix for subjects: use up to {MAX_LENGTH} letters, \
                 digits, `-` and `_`, with single dots between them"
            );
            return Err(LinkError::new(LinkErrorKind::Config, message));
        }
        Ok(Self {
            prefix: prefix.to_owned(),
        })
    }

    /// Returns `PREFIX.node.last`, in which the name of the node is one token without wildcards.
    pub(super) fn of(&self, node: &str, last: &str) -> Result<Subject, LinkError> {
        if !(1..=MAX_LENGTH).contains(&node.len()) || node.contains("://") {
            let message =
                format!("over NATS a seed is the name of a node, of 1 to {MAX_LENGTH} bytes");
            return Err(LinkError::new(LinkErrorKind::Config, message));
        }
        let escape = |byte| match is_plain(byte) {
            true => char::from(byte).to_string(),
            false => format!("%{byte:02X}"),
        };
        let token: String = node.bytes().map(escape).collect();
        Ok(format!("{}.{token}.{last}", self.prefix).into())
    }

    /// Returns the escaped name of the node, if `subject` is that of a lane of this cluster.
    pub(super) fn owner<'a>(&self, subject: &'a str) -> Option<&'a str> {
        let (node, id) = subject
            .strip_prefix(&self.prefix)?
            .strip_prefix('.')?
            .split_once('.')?;
        let is_token = |token: &str| {
            (1..=3 * MAX_LENGTH).contains(&token.len())
                && token.bytes().all(|byte| is_plain(byte) || byte == b'%')
        };
        (is_token(node) && is_token(id) && id != "open").then_some(node)
    }

    pub(super) fn all(&self) -> String {
        format!("{}.>", self.prefix)
    }
}

/// Refuses a seed that no node can have as its name, since it would never answer.
pub(super) fn check_seed(seed: &str) -> Result<(), LinkError> {
    if seed.bytes().all(|byte| is_plain(byte) || byte == b'.') {
        return Ok(());
    }
    let cause = common_mistake(seed).unwrap_or(match seed.contains(':') {
        true => "it is an address or a URL, and servers are for `Nats::new`",
        false => "it has characters other than ASCII letters, digits, `-`, `_` and `.`",
    });
    let message = format!(
        "over NATS a seed is the name of a node, and `{:.300}` is not, because {cause}",
        masked(seed)
    );
    Err(LinkError::new(LinkErrorKind::Config, message))
}

fn is_plain(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_'
}
