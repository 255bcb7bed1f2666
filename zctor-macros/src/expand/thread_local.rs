//! The functions that start an actor with `thread = local`.
//!
//! They are inherent, and so hide the functions of the same names in `Spawn`, `SpawnPool` and `SpawnKeyed`, which
//! require a state that is `Send`. `actor/kinds/local_source.rs` in the runtime converts their arguments.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{format_ident, quote};

use super::locals::{library, local, section, shadowable};
use super::vouch::{Vouching, names_any};
use crate::features::HAS_SUPERVISION;
use crate::model::actor::{Actor, Keyed, Names};
use crate::tokens;

pub(super) fn items(actor: &Actor, vouching: &Vouching<'_>) -> Option<TokenStream> {
    if !actor.is_local() {
        return None;
    }
    let parameters = actor.generics.parameters();
    let protocol = &actor.generics.actor;
    let clause = vouching.whole_clause();
    let names = ["system", "state", "size", "factory"];
    let shadowable = shadowable(&names.map(|name| Ident::new(name, Span::call_site())));
    let own = Parameters::new(actor);
    let spawns = spawns(actor, &own);
    let pools = HAS_SUPERVISION.then(|| pools(actor, &own));
    let keyed = keyed(actor, &own);
    let refusals = refusals(actor);
    let double = double(actor, &clause);
    Some(quote! {
        const _: () = {
            #shadowable
            #[allow(clippy::impl_trait_in_params, clippy::same_name_method)]
            impl #parameters #protocol #clause {
                #spawns
                #pools
                #keyed
                #refusals
            }
        };
        #double
    })
}

/// The type parameters of the functions: the state, its error, the kind of its source, and its future.
struct Parameters {
    s: Ident,
    e: Ident,
    k: Ident,
    f: Ident,
    of_source: TokenStream,
    of_factory: TokenStream,
}

impl Parameters {
    fn new(actor: &Actor) -> Self {
        let Names {
            handle, interface, ..
        } = &actor.names;
        let zp = library();
        let arguments = actor.generics.arguments();
        // A parameter must not hide the handle, the trait, or a type in its key.
        let is_taken = |name: &Ident| {
            let is_in = |keyed: &Keyed| names_any(&keyed.key, std::slice::from_ref(name));
            name == handle || name == interface || actor.keyed.as_ref().is_some_and(is_in)
        };
        let [s, e, k, f] = [
            ["S", "State", "__ZctorS"],
            ["E", "Error", "__ZctorE"],
            ["K", "Kind", "__ZctorK"],
            ["F", "Fut", "__ZctorF"],
        ]
        .map(|names| actor.generics.unused_name(&names, &is_taken));
        let made = quote!(#s: #interface #arguments, #e: #zp::HandlerError + 'static);
        Parameters {
            of_source: quote!(<#made, #k: 'static>),
            of_factory: quote!(<#made, #f: #zp::Future<Output = #zp::Result<#s, #e>>>),
            s,
            e,
            k,
            f,
        }
    }
}

fn spawns(
    actor: &Actor,
    Parameters {
        s, e, k, of_source, ..
    }: &Parameters,
) -> TokenStream {
    let zp = library();
    let vis = visibility(actor);
    let handle = &actor.names.handle;
    let arguments = actor.generics.arguments();
    let source = quote!(state: impl #zp::LocalSource<#k, #s, #e> + #zp::LocalSend);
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
        /// Converts an argument of `spawn_from` for any other function that takes a `Send` future of a state,
        /// such as `Seat::spawn_from`. The state stays on the thread that polls the future.
        #vis fn local_state #of_source(#source) -> #zp::LocalStart<Self, #s> {
            #zp::local_state(state)
        }
    }
}

fn pools(
    actor: &Actor,
    Parameters {
        s, f, of_factory, ..
    }: &Parameters,
) -> TokenStream {
    let zp = library();
    let vis = visibility(actor);
    let factory = quote!(factory: impl #zp::FnMut(#zp::usize) -> #f + #zp::LocalSend + 'static);
    let panics = section("# Panics", "If `size` is zero.");
    quote! {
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
    }
}

fn keyed(actor: &Actor, Parameters { f, of_factory, .. }: &Parameters) -> Option<TokenStream> {
    let Keyed { path, key, .. } = actor.keyed.as_ref()?;
    let zp = library();
    let vis = visibility(actor);
    let bound = names_any(key, &actor.generics.names).then(|| quote!(where #key: #path::Key));
    Some(quote! {
        /// Makes an actor for each key. `factory` and its future run on the thread of that key.
        #[must_use]
        #vis fn keyed_from #of_factory(
            system: &#zp::System,
            factory: impl #zp::Fn(#key) -> #f + #zp::LocalSend + #zp::LocalSync + 'static,
        ) -> #path::Keyed<Self> #bound {
            <Self as #path::SpawnKeyed>::keyed_from(system, #zp::local_keys(factory))
        }
    })
}

/// Returns functions that cannot be called, for the ones that take a finished state or the context. Their bound explains why.
fn refusals(actor: &Actor) -> TokenStream {
    let zp = library();
    let vis = visibility(actor);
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
    let zp = library();
    let generics = &actor.generics;
    let name = &actor.names.envelope;
    let parameters = generics.parameters();
    let arguments = generics.arguments();
    let protocol = &generics.actor;
    let [state, envelope, context] = ["state", "envelope", "ctx"].map(local);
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
