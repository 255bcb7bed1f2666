//! `impl HandledBy<S> for Counter`: calls the handler for an envelope.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;

use super::calls::{bind_state, call, call_hook, has_method_syntax, state_type};
use super::handler_match::handler_match;
use super::locals::{holds, library, local};
use super::vouch::Vouching;
use crate::model::actor::Actor;
use crate::model::names::unraw;
use crate::tokens;

pub(super) fn handled_by(actor: &Actor, vouching: &Vouching<'_>) -> TokenStream {
    let names = &actor.names;
    let (zp, interface, protocol) = (library(), &names.interface, &actor.generics.actor);
    let bounded = &actor.generics.bounded;
    let arguments = actor.generics.arguments();
    let clause = vouching.whole_clause();
    let name = &names.envelope;
    let (state, context, envelope) = (local("state"), local("ctx"), local("envelope"));
    let (bind_state, state_type) = (bind_state(actor), state_type(actor));
    let hook = |name: &str| {
        let name = Ident::new(name, Span::call_site());
        let call = call_hook(actor, &name, &quote!(#context));
        quote! {
            fn #name<'a>(#state: &'a mut #state_type, #context: &'a mut #zp::Context<Self>) -> impl #zp::Running {
                #bind_state
                #zp::Hook { given: #call }
            }
        }
    };
    let (start, stop) = (hook("on_start"), hook("on_stop"));
    let previous = local("previous");
    let restarted = Ident::new("on_restart", Span::call_site());
    let restarted = call_hook(actor, &restarted, &quote!(#previous, #context));
    let restart = quote! {
        fn on_restart<'a>(#state: &'a mut #state_type, #previous: #zp::Exit, #context: &'a mut #zp::Context<Self>) -> impl #zp::Running {
            #bind_state
            #zp::Hook { given: #restarted }
        }
    };
    let (kind, next) = (&names.kind, local("next"));
    let holds = holds();
    let seen = has_method_syntax(actor).then(
        || quote!(let #state = <__ZctorState as #interface #arguments>::#holds.seen(#state);),
    );
    let supervisor = actor.supervisor.as_ref();
    let child = supervisor.map(|supervisor| super::supervisor::child_function(actor, supervisor));
    let factories = supervisor.map(|supervisor| {
        let factories = &supervisor.factories;
        quote!(#factories #arguments +)
    });
    // A supervisor without messages has no trait for handlers, and no hooks.
    let handled = supervisor.is_none() || !actor.variants.is_empty();
    let handles = handled.then(|| quote!(#interface #arguments));
    let mut asked = call(
        actor,
        &Ident::new("ready", Span::call_site()),
        &quote!(#next),
    );
    let mut facts = quote!(<__ZctorState as #interface #arguments>::#holds);
    facts.extend(facts_of_parts(actor));
    if actor.is_local() {
        let text = local("text");
        asked = quote!(#zp::LocalState::ready(#state, |#state| #asked));
        facts =
            quote!(#facts.wrapped(|#state, #text| #zp::LocalState::inspect(#state, #facts, #text)));
    }
    let hooks = handled.then(|| {
        quote! {
            const HOLDS: #zp::Holds<#state_type> = #facts;
            fn ready(#state: &#state_type, #next: #kind) -> #zp::bool {
                #seen
                #asked
            }
            #start
            #restart
            #stop
        }
    });
    let (handled, counters) = (handler_match(actor, &actor.variants), local("counters"));
    let running = local("running");
    let batches = super::batches::dispatch(actor);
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

/// Returns the call that adds the handlers of each part to the `Holds` of the main `impl`.
fn facts_of_parts(actor: &Actor) -> Option<TokenStream> {
    let (arguments, holds) = (actor.generics.arguments(), holds());
    let parts = tokens::with_commas(&actor.parts, |part| {
        let variants = actor.variants_of(Some(part));
        let names = variants.iter().map(|variant| unraw(&variant.method));
        quote!((&[#(#names),*], <__ZctorState as #part #arguments>::#holds.handlers()))
    });
    (!parts.is_empty()).then(|| quote!(.with_parts(const { &[#parts] })))
}
