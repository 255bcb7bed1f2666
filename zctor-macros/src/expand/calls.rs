//! Calls of handlers and hooks on the user's state.

use proc_macro2::{Ident, TokenStream};
use quote::quote;

use super::locals::{holds, local};
use crate::model::actor::Actor;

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
/// factories may have methods of the same names.
pub(super) fn has_method_syntax(actor: &Actor) -> bool {
    actor.supervisor.is_none()
}

/// Returns a call of a trait method.
pub(super) fn call(actor: &Actor, method: &Ident, values: &TokenStream) -> TokenStream {
    let state = local("state");
    let (interface, arguments) = (&actor.names.interface, actor.generics.arguments());
    match has_method_syntax(actor) {
        true => quote!(#state.#method(#values)),
        false => quote!(<__ZctorState as #interface #arguments>::#method(#state, #values)),
    }
}
