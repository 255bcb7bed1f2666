//! `impl Replicated for Ledger`, and the functions that start a replica or connect to a group.

use proc_macro2::TokenStream;
use quote::quote;

use crate::model::actor::Actor;

pub(super) fn replicated(actor: &Actor, raft: &TokenStream, clause: &TokenStream) -> TokenStream {
    let (vis, names, protocol) = (&actor.vis, &actor.names, &actor.generics.actor);
    let (zp, handle) = (&names.private, &names.handle);
    let (parameters, arguments) = (actor.generics.parameters(), actor.generics.arguments());
    let group = quote!(cluster: &#raft::__cluster::Cluster, name: &#zp::str);
    let inputs = quote! {
        #group, config: #raft::Config, state: impl #raft::__StateOf<Self>
    };
    let replica = quote!(#raft::Pending<#raft::Replica<Self>>);
    quote! {
        impl #parameters #raft::Replicated for #protocol #clause {}
        impl #parameters #protocol #clause {
            /// Starts this node's replica of the group `name`. `state` is the state before the
            /// first command, and must be equal on all first voters. It needs the handlers of this enum,
            /// and `Snapshot`. See `zctor_raft::replicate`.
            #vis fn replicate(#inputs) -> #replica {
                #raft::__StateOf::start(state, cluster, name, config, #zp::None)
            }
            /// Like `replicate`, but applies each command to a copy too, and stops the replica if
            /// the two differ. It is slow, and meant for tests.
            #vis fn replicate_checked(#inputs + #zp::PartialEq) -> #replica {
                #raft::__StateOf::start(state, cluster, name, config, #zp::Some(#zp::PartialEq::eq))
            }
            /// Returns a handle of the group `name`, also on a node without a replica.
            #[must_use]
            #vis fn connect(#group) -> #handle #arguments {
                #raft::connect::<Self>(cluster, name)
            }
        }
    }
}
