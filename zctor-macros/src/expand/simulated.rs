//! The items of a protocol for simulations: its tap, and `Protocol::content`, which prints the fields of a message.

use proc_macro2::TokenStream;
use quote::quote;

use super::locals::local;
use crate::model::actor::Actor;
use crate::tokens;

/// Returns items of `impl Protocol` that are compiled only with the feature `test` of zctor. The macros may have that
/// feature without zctor, if a build dependency enables it.
pub(super) fn for_simulations(actor: &Actor) -> TokenStream {
    if !cfg!(any(test, feature = "test")) {
        return TokenStream::new();
    }
    let (zp, content) = (&actor.names.private, content(actor));
    quote! {
        #zp::with_tests! {
            const TAP: #zp::Option<&'static dyn #zp::Tap<Self>> = #zp::Some(&#zp::Simulated);
            #content
        }
    }
}

/// Returns the method that visits each field which is `Debug`.
fn content(actor: &Actor) -> TokenStream {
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
        fn content(
            #message: &#envelope #arguments,
            #show: &mut dyn #zp::FnMut(#zp::Option<&dyn #zp::Debug>),
        ) {
            use #zp::Hidden as _;
            match *#message { #arms _ => {} }
        }
    }
}
