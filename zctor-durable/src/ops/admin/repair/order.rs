//! The requests to a key's owner. Nodes of different releases exchange these types, so add variants and
//! optional fields only.

use serde::{Deserialize, Serialize};

use crate::base::ids::MessageId;
use crate::ops::admin::report::{Locator, Purged};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Repair {
    /// Ends the wait of a message for its next attempt.
    Retry(Locator),
    /// Removes a message, and gives its asker an outcome.
    Discard(Locator),
    /// Removes a request whose asker was purged, unless it is a running job.
    Withdraw(Locator),
    /// Like `Withdraw`, even for a running job. Its attempt continues, because it may be the one that purges.
    /// Only a node of the last release sends it.
    Abandon(Locator),
    Purge {
        keeps_state: bool,
    },
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Repaired {
    /// False if the message was gone.
    pub(crate) is_done: bool,
    /// A message of the key with a higher ID follows its purge.
    pub(crate) last_id: MessageId,
    pub(crate) purged: Purged,
    /// True if nothing was changed, because the message is a running job.
    pub(crate) is_running: bool,
    /// The error of a purge that must be repeated. Its `purged` counts all the same.
    pub(crate) interruption: Option<String>,
}
