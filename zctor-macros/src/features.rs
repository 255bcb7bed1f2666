//! The default features of zctor, and the error for one that is off.
//!
//! `ui-tests/` is built with all of them, so `missing_feature_is_named` in `.ci/checks.sh` checks this error.

use crate::diag::Message;

/// Generated code may name supervisors and pools.
pub(crate) const HAS_SUPERVISION: bool = cfg!(any(test, feature = "supervision"));
/// Generated code may name guards and retries.
pub(crate) const HAS_FLOW_CONTROL: bool = cfg!(any(test, feature = "flow-control"));

pub(crate) fn needs_feature(attribute: &str, feature: &str) -> Message {
    Message::new(format!(
        "`#[{attribute}]` needs the feature `{feature}` of zctor"
    ))
    .help(format!(
        "`default-features = false` turns it off: add `features = [\"{feature}\"]`"
    ))
}
