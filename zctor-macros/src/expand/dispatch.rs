//! `impl HandledBy<S> for Counter`: calls the handler for an envelope.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;

use super::calls::{bind_state, call, call_hook, has_method_syntax, state_type};
use super::handler_match::handler_match;
use super::locals::{holds, library, local};
use super::vouch::Vouching;
use crate::model::actor::{Actor, Names};
use crate::model::generics::Generics;
use crate::model::names::unraw;
use crate::model::supervisor::Supervisor;
use crate::tokens;

pub(super) fn handled_by(actor: &Actor, vouching: &Vouching<'_>) -> TokenStream {
    let Names {
        interface,
        envelope: name,
        ..
    } = &actor.names;
    let Generics {
        bounded,
        actor: protocol,
        ..
    } = &actor.generics;
    let zp = library();
    let arguments = actor.generics.arguments();
    let clause = vouching.whole_clause();
    let [state, context, envelope, counters, running] =
        ["state", "ctx", "envelope", "counters", "running"].map(local);
    let bind_state = bind_state(actor);
    let state_type = state_type(actor);
    let supervisor = actor.supervisor.as_ref();
    let child = supervisor.map(|supervisor| super::supervision::child_function(actor, supervisor));
    let factories = supervisor.map(|Supervisor { factories, .. }| quote!(#factories #arguments +));
    let handles = actor.has_handlers().then(|| quote!(#interface #arguments));
    let hooks = actor.has_handlers().then(|| hooks(actor));
    let batches = super::batches::dispatch(actor);
    let handled = handler_match(actor, &actor.variants);
    quote! {
        #[doc(hidden)]
        impl<#(#bounded,)* __ZctorState: #factories #handles> #zp::HandledBy<#state_type> for #protocol #clause {
            #hooks
            #child
            #batches
            // A call would copy the largest future of all handlers, for each message.
            #[inline(always)]
            fn call_handler<'a>(
                #state: &'a mut #state_type,
                #envelope: #name #arguments,
                #context: &'a mut #zp::Context<Self>,
                #counters: #zp::Counters<'a>,
            ) -> impl #zp::Running {
                #bind_state
                // The bounds of the result are proved once, when all its types are known.
                let #running = #handled;
                #running
            }
        }
    }
}

fn hooks(actor: &Actor) -> TokenStream {
    let zp = library();
    let [state, context, previous] = ["state", "ctx", "previous"].map(local);
    let bind_state = bind_state(actor);
    let state_type = state_type(actor);
    let hook = |name: &str, previous: Option<&Ident>| {
        let name = Ident::new(name, Span::call_site());
        let previous = previous.as_slice();
        let call = call_hook(actor, &name, &quote!(#(#previous,)* #context));
        quote! {
            fn #name<'a>(#state: &'a mut #state_type, #(#previous: #zp::Exit,)* #context: &'a mut #zp::Context<Self>) -> impl #zp::Running {
                #bind_state
                #zp::Hook { given: #call }
            }
        }
    };
    tokens::concat([
        ready(actor),
        hook("on_start", None),
        hook("on_restart", Some(&previous)),
        hook("on_stop", None),
    ])
}

/// Returns the hook `ready`, and the constant that tells whether to call it.
fn ready(actor: &Actor) -> TokenStream {
    let Names {
        interface, kind, ..
    } = &actor.names;
    let zp = library();
    let arguments = actor.generics.arguments();
    let state_type = state_type(actor);
    let [state, next, text] = ["state", "next", "text"].map(local);
    let holds = holds();
    let holds = quote!(<__ZctorState as #interface #arguments>::#holds);
    let seen = has_method_syntax(actor).then(|| quote!(let #state = #holds.seen(#state);));
    let parts = facts_of_parts(actor);
    let mut facts = quote!(#holds #parts);
    let mut asked = call(
        actor,
        &Ident::new("ready", Span::call_site()),
        &quote!(#next),
    );
    if actor.is_local() {
        asked = quote!(#zp::LocalState::ready(#state, |#state| #asked));
        facts =
            quote!(#facts.wrapped(|#state, #text| #zp::LocalState::inspect(#state, #facts, #text)));
    }
    quote! {
        const HOLDS: #zp::Holds<#state_type> = #facts;
        fn ready(#state: &#state_type, #next: #kind) -> #zp::bool {
            #seen
            #asked
        }
    }
}

/// Returns the call that adds the handlers of each part to the `Holds` of the main `impl`.
fn facts_of_parts(actor: &Actor) -> Option<TokenStream> {
    let arguments = actor.generics.arguments();
    let holds = holds();
    let parts = tokens::with_commas(&actor.parts, |part| {
        let variants = actor.variants_of(Some(part));
        let names = variants.iter().map(|variant| unraw(&variant.method));
        quote!((&[#(#names),*], <__ZctorState as #part #arguments>::#holds.handlers()))
    });
    (!parts.is_empty()).then(|| quote!(.with_parts(const { &[#parts] })))
}
