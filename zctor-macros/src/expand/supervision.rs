//! The table of a supervisor's children and the calls of their factories, which only the runtime reads.

use proc_macro2::{Ident, TokenStream};
use quote::{quote, quote_spanned};
use syn::spanned::Spanned;

use super::durations::{duration, optional};
use super::locals::{local, panic_at};
use crate::model::actor::Actor;
use crate::model::declared::{AutoShutdown, MaxRestarts, Patience, Restart, Strategy};
use crate::model::names::{call_site_at, diagnostic_span};
use crate::model::supervisor::{Child, Supervisor};
use crate::tokens;
use crate::wording::supervisor as say;

fn patience(zp: &TokenStream, patience: &Patience) -> TokenStream {
    match patience {
        Patience::Brutal => quote!(#zp::Patience::Brutal),
        Patience::Infinity => quote!(#zp::Patience::Infinity),
        Patience::Within(limit) => {
            let limit = duration(zp, limit);
            quote!(#zp::Patience::Within(#limit))
        }
    }
}

/// Returns `impl Supervisor` with the tables that the runtime reads, and the checks of timeouts
/// and capacities.
pub(super) fn supervision(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let zp = &actor.names.private;
    let protocol = &actor.generics.actor;
    let declared = actor.generics.parameters();
    let clause = actor.generics.clause();
    let strategy = match supervisor.strategy {
        Strategy::OneForOne => quote!(OneForOne),
        Strategy::OneForAll => quote!(OneForAll),
        Strategy::RestForOne => quote!(RestForOne),
    };
    let auto_shutdown = match supervisor.auto_shutdown {
        AutoShutdown::Never => quote!(Never),
        AutoShutdown::AnySignificant => quote!(AnySignificant),
        AutoShutdown::AllSignificant => quote!(AllSignificant),
    };
    let most = match &supervisor.max_restarts {
        MaxRestarts::Number(most) => most.clone(),
        MaxRestarts::Unlimited => quote!(#zp::Supervision::UNLIMITED),
    };
    let within = duration(zp, &supervisor.within);
    let backoff = supervisor.backoff.as_ref().map(|backoff| {
        let min = optional(zp, backoff.min.as_ref());
        let max = optional(zp, backoff.max.as_ref());
        quote!(.declared_backoff(#min, #max))
    });
    let specs = tokens::with_commas(&supervisor.children, |child| spec(zp, child));
    let limits = tokens::each(&supervisor.children, |child| stop_time_check(actor, child));
    let mailboxes = tokens::each(&supervisor.children, |child| mailbox_check(actor, child));
    quote! {
        impl #declared #zp::Supervisor for #protocol #clause {
            const CHILDREN: &'static [#zp::ChildSpec] = &[#specs];
            const SUPERVISION: #zp::Supervision = #zp::Supervision::new(
                #zp::Strategy::#strategy,
                #most,
                #within,
                #zp::AutoShutdown::#auto_shutdown,
                Self::CHILDREN,
            )#backoff;
        }
        #limits
        #mailboxes
    }
}

fn spec(zp: &TokenStream, child: &Child) -> TokenStream {
    let Child { cfg, ty, text, .. } = child;
    let restart = match child.restart {
        Restart::Permanent => quote!(),
        Restart::Transient => quote!(.restart(#zp::Restart::Transient)),
        Restart::Temporary => quote!(.restart(#zp::Restart::Temporary)),
    };
    let shutdown = child.shutdown.as_ref().map(|(_, limit)| {
        let limit = patience(zp, limit);
        quote!(.shutdown(#limit))
    });
    let significant = child.significant.then(|| quote!(.significant()));
    let dynamic = child.dynamic.then(|| quote!(.dynamic()));
    let retry = child.retries_start.then(|| quote!(.retry_start()));
    let count = child.count.as_ref().map(|count| quote!(.count(#count)));
    let at = call_site_at(ty.span());
    let protocol = associated_item("NAME", zp, child);
    let path = tokens::with_span(zp.clone(), at);
    let name = local("name");
    let of =
        quote_spanned!(at=> { let #name = #protocol; #path::ChildSpec::of::<#ty>(#name, #text) });
    let mailbox = child
        .mailbox
        .as_ref()
        .map(|capacity| quote!(.mailbox(#capacity)));
    quote!(#cfg #of #restart #shutdown #significant #dynamic #retry #count #mailbox)
}

/// Returns the time that all children together may take to stop.
pub(super) fn stop_time(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let zp = &actor.names.private;
    let times = tokens::with_commas(&supervisor.children, |child| {
        let cfg = &child.cfg;
        let given = match &child.shutdown {
            Some((_, limit)) => {
                let limit = patience(zp, limit);
                quote!(#zp::Some(#limit))
            }
            None => quote!(#zp::None),
        };
        let count = child.count.clone().unwrap_or_else(|| quote!(1));
        if child.dynamic {
            return quote!(#cfg #zp::dynamic_stop_time(#given));
        }
        let supervises = associated_item("SUPERVISES", zp, child);
        let needs = associated_item("STOP_TIME", zp, child);
        quote!(#cfg #zp::stop_time(#supervises, #needs, #given, #count))
    });
    quote!(#zp::StopTime::all(&[#times]))
}

/// Returns a check that a supervisor with a time limit can stop its own children within it.
fn stop_time_check(actor: &Actor, child: &Child) -> Option<TokenStream> {
    let (at, Patience::Within(limit)) = child.shutdown.clone()? else {
        return None;
    };
    if child.dynamic || !actor.generics.names.is_empty() {
        return None;
    }
    let zp = &actor.names.private;
    let at = call_site_at(at);
    let cfg = &child.cfg;
    let written = limit
        .known()
        .map_or("time".to_owned(), |it| format!("{it:?}"));
    let message = say::slower_than_allowed(&child.variant, &written);
    let panic = panic_at(zp, &message, at);
    let limit = duration(zp, &limit);
    let needs = associated_item("STOP_TIME", zp, child);
    Some(quote! {
        #cfg
        const _: () = if !#needs.is_within(#limit) { #panic };
    })
}

/// Returns a check that a child with a capacity receives messages, and that the capacity is not
/// zero.
fn mailbox_check(actor: &Actor, child: &Child) -> Option<TokenStream> {
    let capacity = child.mailbox.as_ref()?;
    if !actor.generics.names.is_empty() {
        return None;
    }
    let at = capacity.clone().into_iter().next()?.span();
    let zp = &actor.names.private;
    let at = call_site_at(at);
    let cfg = &child.cfg;
    let useless = panic_at(zp, &say::mailbox_without_messages(&child.variant), at);
    let zero = panic_at(zp, &say::zero_mailbox().to_string(), at);
    let variants = associated_item("VARIANTS", zp, child);
    let is_pool = associated_item("IS_POOL", zp, child);
    Some(quote! {
        #cfg
        const _: () = if !#zp::gets_messages(#variants, #is_pool) {
            #useless
        } else if #capacity == 0 {
            #zero
        };
    })
}

/// Returns probes for the start arguments, which must be `Send`.
pub(super) fn probes(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let generic = !actor.generics.names.is_empty();
    tokens::each(&supervisor.children, |child| {
        let cfg = &child.cfg;
        let what = match child.restart {
            Restart::Temporary => "Payload",
            Restart::Permanent | Restart::Transient => "Repeatable",
        };
        let arguments = tokens::each(&child.arguments, |(_, ty)| {
            let probe = super::probes::probe(&actor.names.private, ty, what, generic);
            quote!({ #probe })
        });
        quote!(#cfg { #arguments })
    })
}

/// Returns the function by which the runtime calls the factories.
pub(super) fn child_function(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let zp = &actor.names.private;
    let handle = &actor.names.handle;
    let arguments = actor.generics.arguments();
    let factories = &supervisor.factories;
    let [state, boss, name, index, given] =
        ["state", "supervisor", "name", "index", "arguments"].map(local);
    let arms = tokens::each(&supervisor.children, |child| {
        let Child {
            cfg, text, method, ..
        } = child;
        let values = values(child);
        let types = tokens::each(&child.arguments, |(_, ty)| quote!(#ty,));
        let at = child.count.as_ref().map(|_| quote!(#index,));
        let call = quote! {
            #zp::AnyChild::of(<__ZctorState as #factories #arguments>::#method(#state, #boss, #at #values))
        };
        if child.dynamic {
            quote! {
                #cfg #text => match #zp::Arguments::take::<(#types)>(#given) {
                    #zp::Some((#values)) => #call,
                    #zp::None => #zp::AnyChild::none(),
                },
            }
        } else {
            quote!(#cfg #text => #call,)
        }
    });
    quote! {
        fn child(
            #state: &mut __ZctorState,
            #boss: &#zp::Handle<Self>,
            #name: &'static #zp::str,
            #index: #zp::usize,
            #given: #zp::Option<#zp::Arguments>,
        ) -> #zp::AnyChild {
            let #boss = &<#handle #arguments as #zp::From<#zp::Handle<Self>>>::from(#zp::Clone::clone(#boss));
            match #name {
                #arms
                _ => #zp::AnyChild::none(),
            }
        }
    }
}

/// Returns an associated item of the child's protocol, with the span of the child's type. If that
/// type is no actor, the errors at all uses are equal, and the compiler shows only one.
/// For this to work, `Child<P>` and `StartChild<P>` accept any `P`.
fn associated_item(item: &str, zp: &TokenStream, child: &Child) -> TokenStream {
    let ty = &child.ty;
    let at = diagnostic_span(child.ty.span());
    let protocol = tokens::with_span(quote!(#zp::Protocol), call_site_at(at));
    let item = Ident::new(item, at);
    quote_spanned!(at=> <#ty as #protocol>::#item)
}

/// Returns the names of the start arguments, each followed by a comma.
pub(super) fn values(child: &Child) -> TokenStream {
    tokens::each(&child.arguments, |(name, _)| quote!(#name,))
}
