//! The hidden method through which a worker calls its handlers with `&self`.
//!
//! Each handler is there a second time, with its own attributes and receiver. `actor/kinds/shared_call.rs` in
//! the runtime has the reason.

use proc_macro2::TokenStream;
use quote::{ToTokens, format_ident, quote};

use super::hooks::is_hook;
use super::model::{Handler, Handlers, Item, conditions};
use super::reading::{Role, can_be_separate, separate};
use crate::editor::rust_analyzer;
use crate::expand::{HAS_WORKERS, shared_method};
use crate::model::names::unraw;
use crate::tokens;

/// Returns the method if the impl could be a worker's.
pub(super) fn shared(handlers: &Handlers) -> Option<TokenStream> {
    let zp = &handlers.private;
    if !HAS_WORKERS || !handlers.has_protocol() || rust_analyzer::is_expanding() {
        return None;
    }
    let mut arms = TokenStream::new();
    for item in &handlers.items {
        let Item::Handler(handler) = item else {
            return None;
        };
        arms.extend(arm(handlers, handler)?);
    }
    if arms.is_empty() {
        return None;
    }
    let body = quote! {
        use #zp::{ReturnedFuture as _, ReturnedLocalFuture as _, ReturnedResult as _, ReturnedValue as _};
        match __zctor_method { #arms _ => #zp::None }
    };
    let method = shared_method(zp, &handlers.protocol.to_token_stream(), &body);
    // Clippy checks each handler in its ordinary method. In this copy it would report a future that need not be `Send`.
    Some(quote!(#[cfg(not(clippy))] #method))
}

fn arm(handlers: &Handlers, handler: &Handler) -> Option<TokenStream> {
    let zp = &handlers.private;
    let function = &handler.function;
    let sig = &function.sig;
    let may_be_job = handler.reads.is_some() && handler.reply.is_none() && !is_hook(&sig.ident);
    if !may_be_job || !can_be_separate(function) {
        return None;
    }
    let name = unraw(&sig.ident);
    let (items, path) = separate(
        handlers,
        handler,
        &tokens::concat(&function.attrs),
        Role::Called,
    );
    let mut fields = function.typed();
    fields.truncate(fields.len() - usize::from(handler.takes_context));
    let mut takes = TokenStream::new();
    let mut values = TokenStream::new();
    for (at, field) in fields.iter().enumerate() {
        let cfg = conditions(&field.attrs);
        let value = format_ident!("__zctor_{at}");
        takes.extend(quote!(#cfg let #value = __zctor_arguments.take();));
        values.extend(quote!(#cfg #value,));
    }
    let context = handler
        .takes_context
        .then(|| quote!(#zp::SharedArguments::context(__zctor_ctx)));
    let cfg = conditions(&function.attrs);
    let mut value = quote!(#path(self, #values #context));
    if sig.asyncness.is_some() {
        takes.extend(quote! {
            let __zctor_future = #value;
            let __zctor_future = (&&#zp::ReturnedBy::of(&__zctor_future)).zctor_send(__zctor_future);
        });
        value = quote!(__zctor_future.await);
    }
    Some(quote! {
        #cfg #name => {
            #items
            #takes
            #zp::Some(#zp::Box::pin(async move {
                let __zctor_value = #value;
                (&&#zp::ReturnedBy::of(&__zctor_value)).zctor_wrap(__zctor_value)
            }))
        }
    })
}
