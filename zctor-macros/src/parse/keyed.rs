//! The options of keyed actors: `key`, `idle` and `max_active`.

use proc_macro2::TokenStream;
use syn::{Lit, Type};

use super::list::Named;
use super::value::{self, DurationErrors};
use crate::diag::{Message, Report};
use crate::model::declared::Keying;
use crate::model::time::Time;
use crate::tokens::compact;
use crate::wording::{keyed as say, values};

pub(super) fn option(it: Named<'_>, options: &mut Keying, report: &mut Report) {
    match it.key.to_string().as_str() {
        "key" => {
            it.assign(&mut options.key, report, key);
            // The enum stays keyed, so that its uses cause no further errors.
            if let Some(given) = &mut options.key {
                given
                    .value
                    .get_or_insert_with(|| report.latest_error_type());
            }
        }
        "idle" => it.assign(&mut options.idle, report, idle),
        _ => it.assign(&mut options.max_active, report, max_active),
    }
}

fn key(tokens: &TokenStream, report: &mut Report) -> Option<Type> {
    let paste = |ty: &str| format!("key = {}", if ty == "T" { "String" } else { ty });
    let ty = value::ty(tokens, &paste, report)?;
    match invalid_part(&ty) {
        Some((part, message)) => {
            report.on(part, message);
            None
        }
        None => Some(ty),
    }
}

/// Finds a float or a borrow. Arguments are left to the compiler, since `OrderedFloat<f64>` is a key.
fn invalid_part(ty: &Type) -> Option<(&Type, Message)> {
    let borrowed = |target: &Type| {
        let owned = match target {
            Type::Path(path) if path.path.is_ident("str") => "String".to_owned(),
            Type::Slice(slice) => format!("Vec<{}>", compact(&slice.elem)),
            other => compact(other),
        };
        Some((ty, say::borrowed_key(&compact(ty), &owned)))
    };
    match ty {
        Type::Paren(paren) => invalid_part(&paren.elem),
        Type::Array(array) => invalid_part(&array.elem),
        Type::Tuple(tuple) => tuple.elems.iter().find_map(invalid_part),
        Type::Reference(reference) => match &reference.lifetime {
            Some(lifetime) if lifetime.ident == "static" => None,
            _ => borrowed(&reference.elem),
        },
        Type::Slice(_) => borrowed(ty),
        Type::Path(path) => match path.path.get_ident()?.to_string().as_str() {
            "str" => borrowed(ty),
            float @ ("f32" | "f64") => Some((ty, say::float_key(float))),
            _ => None,
        },
        _ => None,
    }
}

fn idle(tokens: &TokenStream, report: &mut Report) -> Option<Time> {
    let errors = DurationErrors {
        usual: "2m",
        zero: &say::zero_idle,
        too_long: &values::too_long,
    };
    let paste = |value: &str| format!("idle = \"{value}\"");
    value::read_duration(tokens, &errors, &paste, report)
}

/// Reads a positive number. Any other expression is left to the compiler.
fn max_active(tokens: &TokenStream, report: &mut Report) -> Option<TokenStream> {
    let message = match syn::parse2::<Lit>(tokens.clone()) {
        Ok(Lit::Int(number)) if matches!(number.suffix(), "" | "usize") => {
            match number.base10_parse::<u64>() {
                Ok(0) => say::zero_max_active(),
                Ok(_) => return Some(tokens.clone()),
                Err(_) => say::not_a_max_active(&compact(tokens)),
            }
        }
        Ok(_) => say::not_a_max_active(&compact(tokens)),
        Err(_) => match value::expression(tokens) {
            Some(expression) => return Some(quote::quote!(#expression)),
            None => say::not_a_max_active(&compact(tokens)),
        },
    };
    report.on(tokens, message);
    None
}
