//! `impl HandledBy<S> for Counter`: calls the handler for an envelope.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{format_ident, quote};

use super::calls::{bind_state, call, has_method_syntax};
use super::envelope::port_name;
use super::interface::output;
use super::locals::{PREFIX, holds, local, slots};
use super::vouch::Vouching;
use crate::model::actor::{Actor, Ask, Variant};
use crate::tokens;

/// The number of messages that one future handles. The compiler tracks the borrows of all handlers
/// through each state of the future, so its time grows with the square of this number.
const PART: usize = 32;

pub(super) fn handled_by(actor: &Actor, vouching: &Vouching<'_>) -> TokenStream {
    let names = &actor.names;
    let (zp, interface, protocol) = (&names.private, &names.interface, &actor.generics.actor);
    let bounded = &actor.generics.bounded;
    let arguments = actor.generics.arguments();
    let clause = vouching.whole_clause();
    let name = &names.envelope;
    let (state, context, envelope) = (local("state"), local("ctx"), local("envelope"));
    let future = quote!(impl #zp::Future<Output = #zp::Result<(), #zp::Failure>> + #zp::Send + 'a);
    let bind_state = bind_state(actor);
    let hook = |name: &str| {
        let name = Ident::new(name, Span::call_site());
        let call = call(actor, &name, &quote!(#context));
        quote! {
            fn #name<'a>(#state: &'a mut __ZctorState, #context: &'a mut #zp::Context<Self>) -> #future {
                #bind_state
                #zp::hook(#call)
            }
        }
    };
    let (start, stop) = (hook("on_start"), hook("on_stop"));
    let previous = local("previous");
    let restarted = Ident::new("on_restart", Span::call_site());
    let restarted = call(actor, &restarted, &quote!(#previous, #context));
    let restart = quote! {
        fn on_restart<'a>(#state: &'a mut __ZctorState, #previous: #zp::Exit, #context: &'a mut #zp::Context<Self>) -> #future {
            #bind_state
            #zp::hook(#restarted)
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
    let asked = call(
        actor,
        &Ident::new("ready", Span::call_site()),
        &quote!(#next),
    );
    let hooks = handled.then(|| {
        quote! {
            const HOLDS: #zp::bool = <__ZctorState as #interface #arguments>::#holds.ever();
            const INSPECT: #zp::Option<#zp::Inspect<__ZctorState>> = <__ZctorState as #interface #arguments>::#holds.inspector();
            fn ready(#state: &__ZctorState, #next: #kind) -> #zp::bool {
                #seen
                #asked
            }
            #start
            #restart
            #stop
        }
    });
    let (parts, handled) = match actor.variants.len() > PART {
        true => in_parts(actor, &quote!(#factories #handles), &clause),
        false => {
            let arms = tokens::each(&actor.variants, |variant| arm(actor, variant));
            let phantom = super::locals::phantom_arm(actor, &quote!(#name));
            (
                TokenStream::new(),
                quote!(match #envelope { #arms #phantom }),
            )
        }
    };
    let handled = async_block(actor, &handled);
    let batches = super::batches::dispatch(actor, &future);
    quote! {
        #[doc(hidden)]
        impl<#(#bounded,)* __ZctorState: #factories #handles> #zp::HandledBy<__ZctorState> for #protocol #clause {
            #hooks
            #child
            #batches
            fn dispatch<'a>(
                #state: &'a mut __ZctorState,
                #envelope: #name #arguments,
                #context: &'a mut #zp::Context<Self>,
            ) -> #future {
                #parts
                #bind_state
                #handled
            }
        }
    }
}

/// Returns an async block that holds the context in an opaque type, which is cheap to check for
/// `Send`. After an `.await`, `body` takes the context from `lent` again.
fn async_block(actor: &Actor, body: &TokenStream) -> TokenStream {
    let (zp, context, lent) = (&actor.names.private, local("ctx"), local("lent"));
    quote! {
        let mut #lent = #zp::lend(#context);
        async move {
            let #context = #zp::Lent::context(&mut #lent);
            #body
        }
    }
}

/// Splits a large match into functions that handle [`PART`] messages each, and a match that selects
/// the function.
fn in_parts(
    actor: &Actor,
    handles: &TokenStream,
    clause: &TokenStream,
) -> (TokenStream, TokenStream) {
    let names = &actor.names;
    let (zp, name, protocol) = (&names.private, &names.envelope, &actor.generics.actor);
    let (bounded, arguments) = (&actor.generics.bounded, actor.generics.arguments());
    let bind_state = bind_state(actor);
    let (state, context, envelope) = (local("state"), local("ctx"), local("envelope"));
    let (mut functions, mut numbers, mut calls) =
        (TokenStream::new(), TokenStream::new(), TokenStream::new());
    for (number, variants) in actor.variants.chunks(PART).enumerate() {
        let function = format_ident!("{}part_{}", PREFIX, number);
        let arms = tokens::each(variants, |variant| arm(actor, variant));
        let handled = async_block(actor, &quote!(match #envelope { #arms _ => loop {}, }));
        functions.extend(quote! {
            // The user's bounds may have a `for<'a>`.
            fn #function<'__zctor_part, #(#bounded,)* __ZctorState: #handles>(
                #state: &'__zctor_part mut __ZctorState,
                #envelope: #name #arguments,
                #context: &'__zctor_part mut #zp::Context<#protocol>,
            ) -> impl #zp::Future<Output = #zp::Result<(), #zp::Failure>> + #zp::Send + '__zctor_part #clause {
                #bind_state
                #handled
            }
        });
        numbers.extend(tokens::each(variants, |variant| {
            let (cfg, ident) = (&variant.cfg, &variant.ident);
            quote!(#cfg #name::#ident { .. } => #number,)
        }));
        calls.extend(quote!(#number => #function(#state, #envelope, #context).await,));
    }
    let phantom = super::locals::phantom_arm(actor, &quote!(#name));
    let handled = quote! {
        match match #envelope { #numbers #phantom } { #calls _ => loop {}, }
    };
    (functions, handled)
}

fn arm(actor: &Actor, variant: &Variant) -> TokenStream {
    if variant.batch.is_some() {
        return super::batches::arm(actor, variant);
    }
    let names = &actor.names;
    let (zp, envelope) = (&names.private, &names.envelope);
    let (context, port, result) = (local("ctx"), local("port"), local("result"));
    let (cfg, ident, method) = (&variant.cfg, &variant.ident, &variant.method);
    let fields = slots(&variant.fields, |field| &field.slot);
    let rest = super::hidden_fields::rest(actor, variant);
    let values = tokens::each(&variant.fields, |field| {
        let (cfg, slot) = (&field.cfg, &field.slot);
        quote!(#cfg #slot,)
    });
    let deferred = variant
        .ask
        .as_ref()
        .is_some_and(|ask| ask.deferred.is_some());
    let reply = deferred.then(|| quote!(#zp::DeferredPort::defer(#port),));
    let call = call(actor, method, &quote!(#values #reply #context));
    let call = quote!(#call.await);
    let Some(ask) = &variant.ask else {
        return quote!(#cfg #envelope::#ident { #fields #rest } => #zp::Output::<()>::into_result(#call),);
    };
    let ty = output(actor, variant);
    let handled = quote!(#zp::Output::<#ty>::into_result(#call));
    let answered = match ask {
        Ask {
            deferred: Some(_), ..
        } => handled,
        Ask { error: Some(_), .. } => {
            let lent = local("lent");
            let context = quote!(#zp::Lent::context(&mut #lent));
            quote!({ let #result = #handled; #zp::Port::answer_result(#port, #result, #context) })
        }
        Ask { error: None, .. } => {
            quote!({ let #result = #handled; #zp::Port::answer(#port, #result) })
        }
    };
    let kind = port_name(ask);
    quote! {
        #cfg #envelope::#ident { #fields #port #rest } => if #zp::#kind::claim(&#port, #context) {
            #answered
        } else {
            #zp::Ok(())
        },
    }
}
