//! The method names of variants, and their conflicts.

use proc_macro2::Ident;
use syn::ItemEnum;

use super::attributes;
use crate::diag::Report;
use crate::model::declared::Marks;
use crate::model::names::{definition_span, identifier, snake_case, unraw};
use crate::tokens;
use crate::wording::checks::{self as say, Owner};

const HANDLE: &[&str] = &["tell", "stop", "kill", "actor", "clone"];
const HOOKS: &[&str] = &["on_start", "on_stop", "on_restart", "ready"];

/// The prefixes of the two additional methods for a batched message.
pub(super) const BATCH_VERBS: &[&str] = &["flush", "configure"];

pub(super) struct Method {
    pub(super) ident: Ident,
    /// False if the handle cannot have it: it is internal, or its name is taken there.
    pub(super) on_handle: bool,
}

struct Taken {
    variant: String,
    method: String,
    conditional: bool,
}

/// Returns the method of each variant, or `None` if it has a conflict.
pub(super) fn methods(
    item: &ItemEnum,
    marks: &[Marks],
    report: &mut Report,
) -> Vec<Option<Method>> {
    let mut taken: Vec<Taken> = Vec::new();
    let mut methods = Vec::new();
    for (variant, marks) in item.variants.iter().zip(marks) {
        let name = unraw(&variant.ident);
        let given = marks.method.as_ref().and_then(|given| given.value.clone());
        let at = given.as_ref().map_or(variant.ident.span(), Ident::span);
        let Some(ident) = given.clone().or_else(|| identifier(&snake_case(&name), at)) else {
            // The error for an invalid `#[method]` is enough.
            if marks.method.is_none() {
                report.at(at, say::no_method_name(&name, &snake_case(&name)));
            }
            methods.push(None);
            continue;
        };
        let method = unraw(&ident);
        let internal = marks.internal.is_some();
        let owner = match method.as_str() {
            name if HOOKS.contains(&name) => Some(Owner::Hook),
            name if HANDLE.contains(&name) && !internal => Some(Owner::Handle),
            _ => None,
        };
        if let Some(owner) = owner {
            report.at(at, say::reserved(&name, &method, owner, given.is_some()));
        }
        let conditional = !attributes::cfg(&variant.attrs).is_empty();
        let twin = taken
            .iter()
            .find(|other| other.method == method && !(conditional || other.conditional));
        let double = twin.is_some();
        // The compiler reports two variants with the same name.
        if let Some(twin) = twin.filter(|twin| twin.variant != name) {
            report.at(at, say::same_method(&name, &twin.variant, &method));
        }
        let left_out = double || matches!(owner, Some(Owner::Hook));
        methods.push((!left_out).then(|| Method {
            ident: tokens::name_with_span(&ident, definition_span(at)),
            on_handle: !internal && owner.is_none(),
        }));
        taken.push(Taken {
            variant: name,
            method,
            conditional,
        });
    }
    batches(item, marks, &mut methods, report);
    methods
}

/// Reports variants whose method is one that `#[batch]` generates for another variant.
fn batches(item: &ItemEnum, marks: &[Marks], methods: &mut [Option<Method>], report: &mut Report) {
    // Two variants with conditions may never exist together.
    let always = |variant: &syn::Variant| attributes::cfg(&variant.attrs).is_empty();
    let mut made: Vec<(String, String)> = Vec::new();
    for ((variant, marks), method) in item.variants.iter().zip(marks).zip(methods.iter()) {
        if let Some(method) = method
            && method.on_handle
            && marks.batch.is_some()
            && always(variant)
        {
            let method = unraw(&method.ident);
            for verb in BATCH_VERBS {
                made.push((format!("{verb}_{method}"), unraw(&variant.ident)));
            }
        }
    }
    for (variant, method) in item.variants.iter().zip(methods) {
        let Some(method) = method else {
            continue;
        };
        if !method.on_handle || !always(variant) {
            continue;
        }
        let name = unraw(&method.ident);
        if let Some((_, batched)) = made.iter().find(|(made, _)| *made == name) {
            let at = variant.ident.span();
            report.at(
                at,
                crate::wording::flow::method_of_a_batch(&unraw(&variant.ident), &name, batched),
            );
            method.on_handle = false;
        }
    }
}
