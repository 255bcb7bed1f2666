//! The default features of zctor, and the crates that some options need.
//!
//! Each of these turns on a feature of the macros, so that they can say what is missing.
//! `ui-tests/` has the default features, so `missing_feature_is_named` in `.ci/checks.sh` checks that error.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, quote};
use syn::Path;

use crate::diag::{Message, Report};
use crate::model::declared::Given;
use crate::model::names::diagnostic_span;
use crate::tokens;
use crate::wording::shared;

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

/// A crate that the code for an option names.
pub(crate) struct Companion {
    option: &'static str,
    package: &'static str,
    pub(crate) is_built: bool,
}

pub(crate) const KEYED: Companion = Companion {
    option: "key",
    package: "zctor-keyed",
    is_built: cfg!(any(test, feature = "keyed")),
};
pub(crate) const CLUSTER: Companion = Companion {
    option: "remote",
    package: "zctor-cluster",
    is_built: cfg!(any(test, feature = "remote")),
};
pub(crate) const RAFT: Companion = Companion {
    option: "replicated",
    package: "zctor-raft",
    is_built: cfg!(any(test, feature = "replicated")),
};
pub(crate) const DURABLE: Companion = Companion {
    option: "durable",
    package: "zctor-durable",
    is_built: cfg!(any(test, feature = "durable")),
};

impl Companion {
    /// Returns the `given` path to the crate, or else its name. The name is located at the option, where the
    /// compiler reports it if only another package of the build depends on the crate.
    pub(crate) fn path(
        &self,
        given: Option<&Given<Path>>,
        at: Span,
        report: &mut Report,
    ) -> Option<TokenStream> {
        if let Some(path) = given.and_then(|given| given.value.as_ref()) {
            return Some(path.to_token_stream());
        }
        if !self.is_built {
            report.at(at, shared::no_dependency(self.option, self.package));
            return None;
        }
        let name = Ident::new(&self.package.replace('-', "_"), Span::call_site());
        Some(tokens::located_at(quote!(::#name), diagnostic_span(at)))
    }
}
