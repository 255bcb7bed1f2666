//! Calls of handlers and hooks on the user's state.

use proc_macro2::{Ident, TokenStream};
use quote::quote;

use super::interface::output;
use super::locals::{holds, library, local};
use crate::model::actor::{Actor, Variant};

/// Binds the state through a hidden constant of the trait. If the user has a trait of the same
/// name, only this constant is reported as missing, and not each method as well.
pub(super) fn bind_state(actor: &Actor) -> Option<TokenStream> {
    let state = local("state");
    let (interface, arguments) = (&actor.names.interface, actor.generics.arguments());
    let holds = holds();
    has_method_syntax(actor).then(
        || quote!(let #state = <__ZctorState as #interface #arguments>::#holds.state(#state);),
    )
}

/// Returns true if handlers can be called with method syntax. In a supervisor, the trait of the
/// factories may have methods of the same names, and a local state is inside a wrapper.
pub(super) fn has_method_syntax(actor: &Actor) -> bool {
    actor.supervisor.is_none() && !actor.is_local()
}

/// Returns a call of a method of the main trait.
pub(super) fn call(actor: &Actor, method: &Ident, values: &TokenStream) -> TokenStream {
    call_in(actor, &actor.names.interface, method, values)
}

fn call_in(actor: &Actor, interface: &Ident, method: &Ident, values: &TokenStream) -> TokenStream {
    let (state, arguments) = (local("state"), actor.generics.arguments());
    match has_method_syntax(actor) {
        true => quote!(#state.#method(#values)),
        false => quote!(<__ZctorState as #interface #arguments>::#method(#state, #values)),
    }
}

/// Returns the type of the state as the runtime has it.
pub(super) fn state_type(actor: &Actor) -> TokenStream {
    let (zp, protocol) = (library(), &actor.generics.actor);
    match actor.is_local() {
        true => quote!(#zp::LocalState<#protocol, __ZctorState>),
        false => quote!(__ZctorState),
    }
}

/// Returns the `Send` future of a variant's handler.
pub(super) fn call_handler(actor: &Actor, variant: &Variant, values: &TokenStream) -> TokenStream {
    let call = call_in(actor, actor.trait_of(variant), &variant.method, values);
    sendable(actor, call, || output(actor, variant))
}

/// Returns the `Send` future of a hook.
pub(super) fn call_hook(actor: &Actor, hook: &Ident, values: &TokenStream) -> TokenStream {
    sendable(actor, call(actor, hook, values), || quote!(()))
}

fn sendable(actor: &Actor, call: TokenStream, output: impl FnOnce() -> TokenStream) -> TokenStream {
    if !actor.is_local() {
        return call;
    }
    let (zp, state, context, output) = (library(), local("state"), local("ctx"), output());
    quote!(#zp::LocalState::run(#state, #context, move |#state, #context| #zp::local_handler::<#output>(#call)))
}
