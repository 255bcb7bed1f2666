//! Validation of `#[part]` and `on_error`.

use proc_macro2::Ident;

use crate::diag::Report;
use crate::model::actor::Names;
use crate::model::declared::{Marks, OnError, Options};
use crate::wording::handling as say;

/// Returns the names of the parts. A name that is taken is reported, and its variant gets no part.
pub(super) fn parts(marks: &mut [Marks], names: &Names, report: &mut Report) -> Vec<Ident> {
    let taken = [&names.actor, &names.interface, &names.handle, &names.kind];
    let mut parts = Vec::new();
    for given in marks.iter_mut().filter_map(|marks| marks.part.as_mut()) {
        if let Some(name) = given.value.take_if(|name| taken.contains(&&*name)) {
            report.at(name.span(), say::part_has_taken_name(&name.to_string()));
        }
        parts.extend(given.value.clone().filter(|name| !parts.contains(name)));
    }
    parts
}

/// Reports `on_error` in an actor whose handlers are transactions or commands of a log.
pub(super) fn check_on_error(options: &Options, marks: &[Marks], report: &mut Report) {
    let kind = match (&options.durable, &options.replicated) {
        (Some(_), _) => "durable",
        (None, Some(_)) => "replicated",
        (None, None) => return,
    };
    let of_variants = marks.iter().filter_map(|marks| marks.on_error.as_ref());
    for given in options.on_error.iter().chain(of_variants) {
        report.at(given.at, say::cannot_resume(kind));
    }
}

pub(super) fn resumes(marks: &Marks, options: &Options) -> bool {
    let given = marks.on_error.as_ref().or(options.on_error.as_ref());
    given.is_some_and(|given| given.value == Some(OnError::Resume))
}
