//! Validation of a keyed actor: its options, and the type of its key.

use quote::quote;

use crate::diag::Report;
use crate::model::actor::{Keyed, Remote};
use crate::model::declared::Options;
use crate::model::generics::Generics;
use crate::wording::keyed as say;

/// Returns the facts of a keyed actor, and `None` for any other.
pub(super) fn keyed(
    options: &Options,
    remote: Option<&Remote>,
    generics: &Generics,
    report: &mut Report,
) -> Option<Keyed> {
    let own = &options.keying;
    let Some(key) = &own.key else {
        let idle = own.idle.as_ref().map(|given| (given.at, "idle"));
        let max_active = own.max_active.as_ref().map(|it| (it.at, "max_active"));
        // An unknown option may be a misspelled `key`.
        if let Some((at, name)) = idle.or(max_active).filter(|_| !options.uncertain) {
            report.at(at, say::without_key(name));
        }
        return None;
    };
    if options.replicated.is_some() {
        report.at(key.at, say::on_other_nodes("replicated"));
    } else if options.remote.is_some() {
        report.at(key.at, say::on_other_nodes("remote"));
    }
    let path = if options.durable.is_some() {
        let durable = &remote?.codec;
        quote!(#durable::__private::keyed)
    } else {
        crate::features::KEYED.path(None, key.at, report)?
    };
    Some(Keyed {
        path,
        key: generics.resolve_self(key.value.as_ref()?),
        idle: own.idle.as_ref().and_then(|given| given.value.clone()),
        max_active: own.max_active.as_ref().and_then(|it| it.value.clone()),
    })
}
