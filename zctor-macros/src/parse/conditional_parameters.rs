//! Generic parameters with `#[cfg]`.
//!
//! Generated code uses the parameters as arguments, which cannot have a condition. So the enum is emitted twice, with the
//! parameter and without it, and the compiler expands the one whose condition holds.

use proc_macro2::TokenStream;
use quote::quote;
use syn::{Attribute, GenericParam, ItemEnum, Meta};

/// Returns both forms of the enum, each under `attribute`, for its first parameter with a condition.
pub(crate) fn both_forms(
    item: &ItemEnum,
    attribute: impl FnOnce() -> TokenStream,
) -> Option<TokenStream> {
    let is_cfg = |attr: &Attribute| matches!(&attr.meta, Meta::List(it) if it.path.is_ident("cfg"));
    let mut parameters = Vec::from_iter(item.generics.params.clone());
    let place = parameters
        .iter_mut()
        .position(|it| attrs(it).iter().any(is_cfg))?;
    let cfg = attrs(parameters.get_mut(place)?)
        .extract_if(.., |attr| is_cfg(attr))
        .next()?;
    let condition = &cfg.meta.require_list().ok()?.tokens;

    let (mut with, mut without, attribute) = (item.clone(), item.clone(), attribute());
    with.generics.params = parameters.iter().cloned().collect();
    parameters.remove(place);
    without.generics.params = parameters.into_iter().collect();
    Some(quote! {
        #[cfg(all(#condition))] #attribute #with
        #[cfg(not(all(#condition)))] #attribute #without
    })
}

fn attrs(parameter: &mut GenericParam) -> &mut Vec<Attribute> {
    match parameter {
        GenericParam::Lifetime(it) => &mut it.attrs,
        GenericParam::Type(it) => &mut it.attrs,
        GenericParam::Const(it) => &mut it.attrs,
    }
}
