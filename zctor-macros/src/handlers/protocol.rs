//! Finds the actor's enum, which the impl names only through its trait.

use syn::{ItemImpl, Path, PathSegment, Type, parse_quote};

use super::context::last_name;
use super::model::Arguments;
use crate::diag::Report;
use crate::model::names::{identifier, unraw};
use crate::tokens::compact;
use crate::wording::handlers as say;

/// Returns true for the factories of a supervisor, which need no attribute, and reports it.
pub(crate) fn makes_children(head: &ItemImpl, arguments: &Arguments, report: &mut Report) -> bool {
    let Some((path, _)) = &head.trait_ else {
        return false;
    };
    let Some(last) = path
        .segments
        .last()
        .filter(|_| arguments.protocol.is_none())
    else {
        return false;
    };
    let name = unraw(&last.ident);
    let children = name.len() > "Children".len() && name.ends_with("Children");
    if children {
        report.at(last.ident.span(), say::factories(&name));
    }
    children
}

/// Returns the enum that was given as an argument, or else the path of the trait without `Actor`.
pub(super) fn protocol(head: &mut ItemImpl, arguments: &Arguments, report: &mut Report) -> Type {
    if let Some(given) = &arguments.protocol {
        return given.clone();
    }
    let state = compact(&head.self_ty);
    let Some((written, _)) = &mut head.trait_ else {
        return parse_quote!(());
    };
    let mut path = written.clone();
    let Some(last) = path.segments.last_mut() else {
        return parse_quote!(());
    };
    let name = unraw(&last.ident);
    let actor = name
        .strip_suffix("Actor")
        .and_then(|rest| identifier(rest, last.ident.span()));
    match actor {
        Some(actor) => last.ident = actor,
        None => {
            report.at(last.ident.span(), say::not_an_actor_trait(&name, &state));
            // The name is most likely that of the enum.
            let meant = identifier(&format!("{name}Actor"), last.ident.span());
            match (written.segments.last_mut(), meant) {
                (Some(written), Some(meant)) if !is_of_a_trait(&name) => written.ident = meant,
                _ => return report.latest_error_type(),
            }
        }
    }
    Type::Path(syn::TypePath {
        attrs: Vec::new(),
        qself: None,
        path,
    })
}

/// Reports an argument that names the impl's own trait, and replaces it by a type that reports the error.
pub(super) fn refuse_own_trait(head: &ItemImpl, protocol: &mut Type, report: &mut Report) {
    let Some(last) = own_trait(head, protocol) else {
        return;
    };
    let written = compact(last);
    let generics = written.trim_start_matches(|letter| letter != '<');
    let message = say::trait_as_protocol(&unraw(&last.ident), generics, &last_name(&head.self_ty));
    report.on(&*protocol, message);
    *protocol = report.latest_error_type();
}

/// Returns the last segment of the impl's trait if `protocol` has the same path, because one path cannot name both
/// an enum and a trait. The last name alone proves nothing: the enum `a::Peers` may have the part `b::Peers`.
fn own_trait<'a>(head: &'a ItemImpl, protocol: &Type) -> Option<&'a PathSegment> {
    let (Some((of_trait, _)), Type::Path(given)) = (&head.trait_, protocol) else {
        return None;
    };
    let names = |path: &Path| Vec::from_iter(path.segments.iter().map(|it| unraw(&it.ident)));
    let written = names(of_trait);
    let is_same = given.qself.is_none()
        && given.path.leading_colon.is_some() == of_trait.leading_colon.is_some()
        && names(&given.path) == written
        // Each `$crate` may stand for another crate.
        && !written.iter().any(|name| name == "$crate");
    of_trait.segments.last().filter(|_| is_same)
}

/// Returns true if a name looks like that of a trait, and not like that of an actor.
fn is_of_a_trait(name: &str) -> bool {
    ["ing", "able", "Trait", "Handler", "Handlers", "Methods"]
        .iter()
        .any(|end| name.ends_with(end))
}
