//! `Protocol::content`, which prints the fields of a message in the traces of simulations.

use proc_macro2::TokenStream;
use quote::quote;

use super::locals::local;
use crate::model::actor::Actor;
use crate::tokens;

/// Returns a method of `impl Protocol` that visits each field which is `Debug`. It is compiled only
/// with the feature `test` of the runtime. The macros may have that feature without the runtime, if
/// a build dependency enables it.
pub(super) fn content(actor: &Actor) -> TokenStream {
    if !cfg!(any(test, feature = "test")) {
        return TokenStream::new();
    }
    let (zp, envelope) = (&actor.names.private, &actor.names.envelope);
    let arguments = actor.generics.arguments();
    let (message, show) = (local("message"), local("show"));
    let mut arms = TokenStream::new();
    for variant in &actor.variants {
        if variant.fields.is_empty() {
            continue;
        }
        let (cfg, ident) = (&variant.cfg, &variant.ident);
        let slots = tokens::each(&variant.fields, |field| {
            let (cfg, slot) = (&field.cfg, &field.slot);
            quote!(#cfg ref #slot,)
        });
        let shown = tokens::each(&variant.fields, |field| {
            let (cfg, slot) = (&field.cfg, &field.slot);
            quote!(#cfg { #show(#zp::Field(#slot).shown()); })
        });
        arms.extend(quote!(#cfg #envelope::#ident { #slots .. } => { #shown }));
    }
    if arms.is_empty() {
        return TokenStream::new();
    }
    quote! {
        #zp::with_tests! {
            fn content(
                #message: &#envelope #arguments,
                #show: &mut dyn #zp::FnMut(#zp::Option<&dyn #zp::Debug>),
            ) {
                use #zp::Hidden as _;
                match *#message { #arms _ => {} }
            }
        }
    }
}
