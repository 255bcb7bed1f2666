//! The functions that start an actor with `thread = local`.
//!
//! They are inherent, and so hide the functions of the same names in `Spawn`, `SpawnPool` and `SpawnKeyed`, which
//! require a state that is `Send`. `actor/kinds/local_source.rs` in the runtime converts their arguments.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{format_ident, quote};

use super::locals::{library, local, section, shadowable};
use super::vouch::{Vouching, names_any};
use crate::features::HAS_SUPERVISION;
use crate::model::actor::Actor;
use crate::tokens;

pub(super) fn items(actor: &Actor, vouching: &Vouching<'_>) -> Option<TokenStream> {
    if !actor.is_local() {
        return None;
    }
    let (parameters, protocol) = (actor.generics.parameters(), &actor.generics.actor);
    let clause = vouching.whole_clause();
    let names = ["system", "state", "size", "factory"];
    let shadowable = shadowable(&names.map(|name| Ident::new(name, Span::call_site())));
    let (starts, refusals, double) = (starts(actor), refusals(actor), double(actor, &clause));
    Some(quote! {
        const _: () = {
            #shadowable
            #[allow(clippy::impl_trait_in_params, clippy::same_name_method)]
            impl #parameters #protocol #clause {
                #starts
                #refusals
            }
        };
        #double
    })
}

fn starts(actor: &Actor) -> TokenStream {
    let (zp, vis, arguments) = (library(), visibility(actor), actor.generics.arguments());
    let (handle, interface) = (&actor.names.handle, &actor.names.interface);
    // A parameter must not hide the handle, the trait, or a type in its key.
    let is_taken = |name: &Ident| {
        let name = [name.clone()];
        name.contains(handle)
            || name.contains(interface)
            || actor
                .keyed
                .as_ref()
                .is_some_and(|it| names_any(&it.key, &name))
    };
    let [s, e, k, f] = [
        ["S", "State", "__ZctorS"],
        ["E", "Error", "__ZctorE"],
        ["K", "Kind", "__ZctorK"],
        ["F", "Fut", "__ZctorF"],
    ]
    .map(|names| actor.generics.unused_name(&names, &is_taken));
    let made = quote!(#s: #interface #arguments, #e: #zp::HandlerError + 'static);
    let (of_source, of_factory) = (
        quote!(<#made, #k: 'static>),
        quote!(<#made, #f: #zp::Future<Output = #zp::Result<#s, #e>>>),
    );
    let source = quote!(state: impl #zp::LocalSource<#k, #s, #e> + #zp::LocalSend);
    let factory = quote!(factory: impl #zp::FnMut(#zp::usize) -> #f + #zp::LocalSend + 'static);
    let panics = section("# Panics", "If `size` is zero.");
    let keyed = actor.keyed.as_ref().map(|keyed| {
        let (path, key) = (&keyed.path, &keyed.key);
        let bound = names_any(key, &actor.generics.names).then(|| quote!(where #key: #path::Key));
        quote! {
            /// Makes an actor for each key. `factory` and its future run on the thread of that key.
            #[must_use]
            #vis fn keyed_from #of_factory(
                system: &#zp::System,
                factory: impl #zp::Fn(#key) -> #f + #zp::LocalSend + #zp::LocalSync + 'static,
            ) -> #path::Keyed<Self> #bound {
                <Self as #path::SpawnKeyed>::keyed_from(system, #zp::local_keys(factory))
            }
        }
    });
    let pools = HAS_SUPERVISION.then(|| quote! {
        /// Starts a pool. `factory` and its future run on the thread of each worker.
        #panics
        #[must_use = "the pool stops when its last handle is dropped; `.detach()` lets it live on"]
        #[track_caller]
        #vis fn pool_from #of_factory(system: &#zp::System, size: #zp::usize, #factory) -> #zp::ActorPool<Self> {
            <Self as #zp::SpawnPool>::pool_from(system, size, #zp::local_factory(factory))
        }
        /// Like `pool_from`, but returns a builder for the options of the pool.
        #vis fn pool_builder_from #of_factory(#factory)
            -> #zp::ActorPoolBuilder<Self, #zp::LocalState<Self, #s>, #zp::LocalFactory<Self, #s>>
        {
            <Self as #zp::SpawnPool>::pool_builder_from(#zp::local_factory(factory))
        }
    });
    quote! {
        /// Spawns an actor that makes its state on its own thread. `state` is a `Send` future of a
        /// `Result<State, E>`, or a `Send` closure that returns such a future, which need not be `Send`.
        /// In a browser, the closure need not be `Send` either.
        #[must_use = "the actor stops when its last handle is dropped; `.detach()` lets it live on"]
        #vis fn spawn_from #of_source(system: &#zp::System, #source) -> #handle #arguments {
            <Self as #zp::Spawn>::spawn_from(system, Self::local_state(state))
        }
        /// Like `spawn_from`, but returns a builder for options such as a name.
        #vis fn builder_from #of_source(#source) -> #zp::ActorBuilder<Self, #zp::LocalStart<Self, #s>> {
            <Self as #zp::Spawn>::builder_from(Self::local_state(state))
        }
        /// Like `spawn_from`, but prepares a child. A closure is called for each start.
        #vis fn child_from #of_source(state: impl #zp::LocalChild<#k, #s, #e> + #zp::LocalSend) -> #zp::Child<Self> {
            #zp::LocalChild::child(state)
        }
        #pools
        #keyed
        /// Converts an argument of `spawn_from` for any other function that takes a `Send` future of a state,
        /// such as `Seat::spawn_from`. The state stays on the thread that polls the future.
        #vis fn local_state #of_source(#source) -> #zp::LocalStart<Self, #s> {
            #zp::local_state(state)
        }
    }
}

/// Returns functions that cannot be called, for the ones that take a finished state or the context. Their bound explains why.
fn refusals(actor: &Actor) -> TokenStream {
    let (zp, vis) = (library(), visibility(actor));
    let system = quote!(_: &#zp::System,);
    let keyed = actor.keyed.as_ref().map(|keyed| &keyed.path);
    let mut all = vec![
        (quote!(spawn), system.clone(), quote!(#zp::HandleOf<Self>)),
        (
            quote!(builder),
            quote!(),
            quote!(#zp::ActorBuilder<Self, ()>),
        ),
        (quote!(child), quote!(), quote!(#zp::Child<Self>)),
        (quote!(child_with), quote!(), quote!(#zp::Child<Self>)),
    ];
    if HAS_SUPERVISION {
        all.extend([
            (
                quote!(pool),
                quote!(#system _: #zp::usize,),
                quote!(#zp::ActorPool<Self>),
            ),
            (
                quote!(pool_builder),
                quote!(),
                quote!(#zp::ActorPoolBuilder<Self, (), ()>),
            ),
        ]);
    }
    all.extend(keyed.map(|path| {
        (
            quote!(keyed),
            system,
            quote!(#path::Keyed<Self> where for<'__zctor> Self: #path::KeyedActor),
        )
    }));
    let finished = tokens::each(&all, |(name, before, output)| {
        quote! {
            #[doc(hidden)]
            #vis fn #name(#before state: impl #zp::MadeOnItsThread) -> #output {
                #zp::MadeOnItsThread::unreachable(state)
            }
        }
    });
    // These have the signatures of `spawn`, `builder` and `child`.
    // Without the first bound, the compiler would only ask for the type of the closure's parameter.
    let with_context = tokens::each(
        all.get(..3).unwrap_or_default(),
        |(name, before, output)| {
            let name = format_ident!("{name}_with_context");
            quote! {
                #[doc(hidden)]
                #vis fn #name<ZctorState>(
                    #before
                    state: impl #zp::AsyncFnOnce(&mut #zp::Context<Self>) -> #zp::Result<ZctorState, #zp::Failure> + #zp::MadeWithoutContext,
                ) -> #output {
                    #zp::MadeWithoutContext::unreachable(state)
                }
            }
        },
    );
    quote!(#finished #with_context)
}

/// Returns the enum's visibility with the macro's span, so that no lint reports the functions that are unused.
fn visibility(actor: &Actor) -> TokenStream {
    let vis = &actor.vis;
    tokens::with_span(quote!(#vis), Span::call_site())
}

/// Returns the dispatch for the state of a double, which is `Send`.
fn double(actor: &Actor, clause: &TokenStream) -> Option<TokenStream> {
    actor.names.double.as_ref()?;
    let (zp, generics, name) = (library(), &actor.generics, &actor.names.envelope);
    let (parameters, arguments, protocol) =
        (generics.parameters(), generics.arguments(), &generics.actor);
    let (state, envelope, context) = (local("state"), local("envelope"), local("ctx"));
    Some(quote! {
        #[doc(hidden)]
        impl #parameters #zp::HandledBy<#zp::Script<Self>> for #protocol #clause {
            fn call_handler<'a>(
                #state: &'a mut #zp::Script<Self>,
                #envelope: #name #arguments,
                #context: &'a mut #zp::Context<Self>,
                _: #zp::Counters<'a>,
            ) -> impl #zp::Running {
                #zp::Script::call_locally(#state, #envelope, #context)
            }
        }
    })
}
