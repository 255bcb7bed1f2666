//! The items that users name for a supervisor: its factories, the names of its children, and their handles.

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::spanned::Spanned;

use super::locals::{local, section};
use super::supervision::{supervision, values};
use super::vouch::and;
use crate::editor::rust_analyzer;
use crate::model::actor::Actor;
use crate::model::attributes::Attributes;
use crate::model::declared::Restart;
use crate::model::names::{call_site_at, diagnostic_span};
use crate::model::supervisor::{Child, Supervisor};
use crate::tokens;
use crate::wording::traits::Unimplemented;

/// Returns the public items: the trait of the factories, the enum of the children, and the trait by
/// which handlers start dynamic children.
pub(super) fn public_items(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let factories = factories(actor, supervisor);
    let child = child_enum(actor, supervisor);
    let context = context(actor, supervisor);
    quote!(#factories #child #context)
}

/// Returns the impls, and the checks of the options.
pub(super) fn private_items(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let accessors = accessors(actor, supervisor);
    let supervision = supervision(actor, supervisor);
    let names = names_of_children(actor, supervisor);
    let starts = starts_in_handlers(actor, supervisor);
    let variants = removed_variants(actor, supervisor);
    quote!(#supervision #accessors #names #starts #variants)
}

/// Returns hidden functions with the names of the child variants, which are removed from the enum.
/// A derive above the attribute refers to them: thanks to the functions, the compiler reports the
/// trait bound that explains this. rust-analyzer would offer them in completions.
fn removed_variants(actor: &Actor, supervisor: &Supervisor) -> Option<TokenStream> {
    if rust_analyzer::is_expanding() || supervisor.children.is_empty() {
        return None;
    }
    let zp = &actor.names.private;
    let protocol = &actor.generics.actor;
    let parameters = actor.generics.parameters();
    let clause = actor.generics.clause();
    let clause = and(
        clause,
        quote!(for<'__zctor> #protocol: #zp::HasVariantsForChildren),
    );
    let items = tokens::each(&supervisor.children, |child| {
        let cfg = &child.cfg;
        let name = tokens::name_with_span(&child.ident, call_site_at(child.at));
        quote!(#cfg #[doc(hidden)] fn #name() {})
    });
    Some(quote! {
        #[doc(hidden)]
        impl #parameters #protocol #clause {
            #items
        }
    })
}

fn documentation(child: &Child, docs: &Attributes, text: String) -> TokenStream {
    let doc = (!child.documented).then(|| quote!(#[doc = #text]));
    quote!(#docs #doc)
}

/// Returns the type of the child's handle, with the same span.
fn handle(zp: &TokenStream, child: &Child) -> TokenStream {
    let ty = &child.ty;
    let at = diagnostic_span(child.ty.span());
    let of = tokens::with_span(quote!(#zp::HandleOf), at);
    quote_spanned!(at=> #of<#ty>)
}

/// Returns a call of a library function for the child, with the same span.
fn call_for(
    function: &str,
    zp: &TokenStream,
    child: &Child,
    arguments: TokenStream,
) -> TokenStream {
    let ty = &child.ty;
    let at = diagnostic_span(child.ty.span());
    let function = Ident::new(function, at);
    let function = tokens::with_span(quote!(#zp::#function), at);
    let mut given = Group::new(Delimiter::Parenthesis, arguments);
    given.set_span(at);
    quote_spanned!(at=> #function::<_, #ty> #given)
}

fn parameters(child: &Child) -> TokenStream {
    tokens::each(&child.arguments, |(name, ty)| quote!(#name: #ty,))
}

fn factories(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let vis = &actor.vis;
    let cfg = &actor.cfg;
    let names = &actor.names;
    let zp = &names.private;
    let name = &supervisor.factories;
    let text = &names.text;
    let declaration = actor.generics.declaration();
    let clause = actor.generics.clause();
    let handle = &names.handle;
    let arguments = actor.generics.arguments();
    let doc = format!(
        "The factories of the supervisor [`{text}`], which its state implements: one for each child, called at each start of the child."
    );
    let Unimplemented {
        message,
        label,
        note,
    } = crate::wording::traits::factories(&name.to_string(), text);
    let methods = tokens::each(&supervisor.children, |child| {
        let Child {
            cfg,
            deprecated,
            method,
            ty,
            ..
        } = child;
        let docs = documentation(
            child,
            &child.docs,
            format!("Makes the child `{}`.", child.text),
        );
        // The compiler shows the source from the span of the first type to that of the last one.
        // This makes it show the variant.
        let first = call_site_at(child.at);
        let last = call_site_at(ty.span());
        let this = quote_spanned!(first=> &mut self);
        let supervisor = tokens::with_span(quote!(&#handle #arguments), last);
        let index = child
            .count
            .as_ref()
            .map(|_| quote_spanned!(last=> index: #zp::usize,));
        let parameters = parameters(child);
        quote! {
            #cfg #docs #deprecated
            fn #method(#this, supervisor: #supervisor, #index #parameters) -> #zp::Child<#ty>;
        }
    });
    let allow = &actor.allows;
    quote! {
        #[doc = #doc]
        #cfg
        #allow
        #[diagnostic::on_unimplemented(message = #message, label = #label, note = #note)]
        #vis trait #name #declaration: #zp::Sized + #zp::Send + 'static #clause {
            #methods
        }
    }
}

fn child_enum(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let vis = &actor.vis;
    let cfg = &actor.cfg;
    let zp = &actor.names.private;
    let name = &supervisor.child;
    let doc = format!(
        "The names of the children of [`{}`], for `restart_child` and similar methods.",
        actor.names.text
    );
    let variants = tokens::each(&supervisor.children, |child| {
        let Child {
            cfg,
            deprecated,
            ident,
            ..
        } = child;
        let docs = documentation(
            child,
            &child.original_docs,
            format!("The child `{}`.", child.text),
        );
        let fields = match (&child.count, child.dynamic) {
            (Some(_), _) => quote!((#[doc = "Its index, from 0."] #zp::usize)),
            (None, true) => quote!((#[doc = "The id of its actor."] #zp::ActorId)),
            (None, false) => quote!(),
        };
        quote!(#cfg #docs #deprecated #ident #fields,)
    });
    let non_exhaustive = &actor.non_exhaustive;
    let allow = &actor.allows;
    quote! {
        #[doc = #doc]
        #cfg
        #non_exhaustive
        #allow
        #[derive(#zp::Clone, #zp::Copy, #zp::Debug, #zp::PartialEq, #zp::Eq, #zp::Hash)]
        #vis enum #name {
            #variants
        }
    }
}

fn names_of_children(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let zp = &actor.names.private;
    let name = &supervisor.child;
    let [f, value] = ["f", "value"].map(local);
    let arms = tokens::each(&supervisor.children, |child| {
        let Child {
            cfg, ident, text, ..
        } = child;
        let text = match (&child.count, child.dynamic) {
            (Some(_), _) => format!("{text}[{{}}]"),
            (None, true) => format!("{text}{{}}"),
            (None, false) => return quote!(#cfg #name::#ident => #f.write_str(#text),),
        };
        quote!(#cfg #name::#ident(#value) => #zp::write!(#f, #text, #value),)
    });
    let empty = supervisor.children.is_empty();
    let on = if empty { quote!(*self) } else { quote!(self) };
    quote! {
        impl #zp::Display for #name {
            fn fmt(&self, #f: &mut #zp::Formatter<'_>) -> #zp::fmt::Result {
                match #on { #arms }
            }
        }
        impl #zp::From<#name> for #zp::ChildName {
            fn from(#value: #name) -> Self {
                #zp::ChildName::from(#zp::ToString::to_string(&#value))
            }
        }
    }
}

fn given(zp: &TokenStream, child: &Child) -> TokenStream {
    let values = values(child);
    let how = match child.restart {
        Restart::Temporary => quote!(once),
        Restart::Permanent | Restart::Transient => quote!(cloned),
    };
    quote!(#zp::Arguments::#how((#values)))
}

/// Returns the methods of the handle for children.
fn accessors(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let name = &actor.names.handle;
    let (parameters, arguments, clause) = actor.generics.split();
    let methods = tokens::each(&supervisor.children, |child| {
        let one = if child.dynamic { starter } else { accessor }(actor, child);
        let all = plural_accessor(actor, child);
        quote!(#one #all)
    });
    quote!(impl #parameters #name #arguments #clause { #methods })
}

/// Returns the attributes of a child's method: the user's, and then our `doc`.
fn attributes(child: &Child, doc: &str, section: Option<TokenStream>) -> TokenStream {
    let Child {
        cfg,
        docs,
        deprecated,
        ..
    } = child;
    quote!(#cfg #docs #[doc = ""] #[doc = #doc] #section #deprecated)
}

fn starter(actor: &Actor, child: &Child) -> TokenStream {
    let Child {
        ty, text, start, ..
    } = child;
    let vis = &actor.vis;
    let zp = &actor.names.private;
    let doc = format!("Starts a child `{text}`, and returns its handle when it has started.");
    let attrs = attributes(child, &doc, None);
    let parameters = parameters(child);
    let given = given(zp, child);
    let begin = call_for("start_child", zp, child, quote!(&self.actor, #text, #given));
    quote!(#attrs #vis fn #start(&self, #parameters) -> #zp::StartChild<#ty> { #begin })
}

fn accessor(actor: &Actor, child: &Child) -> TokenStream {
    let Child {
        text,
        method,
        count,
        ..
    } = child;
    let vis = &actor.vis;
    let zp = &actor.names.private;
    let doc = format!(
        "Returns the handle of the child `{text}`. It stays valid across restarts. If the actor has ended without a restart, the accessor returns the handle of its successor. The handle does not keep the supervisor alive: that stops with its children when its own last handle is dropped."
    );
    let panics = count
        .as_ref()
        .map(|_| section("# Panics", "If there is no child of that index."));
    let attrs = attributes(child, &doc, panics);
    let parameter = count.as_ref().map(|_| quote!(index: #zp::usize));
    let index = count.as_ref().map_or(quote!(0), |_| quote!(index));
    let handle = handle(zp, child);
    let one = call_for("child", zp, child, quote!(&self.actor, #text, #index));
    quote!(#attrs #[must_use] #vis fn #method(&self, #parameter) -> #handle { #one })
}

fn plural_accessor(actor: &Actor, child: &Child) -> Option<TokenStream> {
    let plural = child.plural.as_ref()?;
    let text = &child.text;
    let vis = &actor.vis;
    let zp = &actor.names.private;
    let which = if child.dynamic { "the current" } else { "all" };
    let attrs = attributes(child, &format!("Returns {which} children `{text}`."), None);
    let handle = handle(zp, child);
    let all = call_for("children", zp, child, quote!(&self.actor, #text));
    Some(quote!(#attrs #[must_use] #vis fn #plural(&self) -> #zp::Vec<#handle> { #all }))
}

/// Returns the names of parameters that the macro chooses.
pub(super) fn parameter_names(supervisor: &Supervisor) -> Vec<Ident> {
    let mut all = Vec::new();
    for child in &supervisor.children {
        if child.dynamic {
            for (name, _) in &child.arguments {
                all.push(name.clone());
            }
        }
        if child.count.is_some() {
            all.push(Ident::new("index", Span::call_site()));
        }
    }
    all
}

fn context(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let dynamic = dynamic(supervisor);
    if dynamic.is_empty() || actor.variants.is_empty() {
        return TokenStream::new();
    }
    let vis = &actor.vis;
    let cfg = &actor.cfg;
    let zp = &actor.names.private;
    let name = &supervisor.context;
    let declaration = actor.generics.declaration();
    let clause = actor.generics.clause();
    let doc = format!(
        "Methods of the context by which handlers of [`{}`] start dynamic children.",
        actor.names.text
    );
    let methods = tokens::each(&dynamic, |child| {
        let Child { cfg, start, .. } = child;
        let parameters = parameters(child);
        let handle = handle(zp, child);
        let deprecated = &child.deprecated;
        let doc = format!(
            "Starts a child `{}` when the handler has returned. Returns its handle at once.",
            child.text
        );
        quote! {
            #cfg #[doc = #doc] #deprecated
            fn #start(&mut self, #parameters) -> #handle;
        }
    });
    let allow = &actor.allows;
    quote! {
        #[doc = #doc]
        #cfg
        #allow
        #vis trait #name #declaration #clause {
            #methods
        }
    }
}

fn starts_in_handlers(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let dynamic = dynamic(supervisor);
    if dynamic.is_empty() || actor.variants.is_empty() {
        return TokenStream::new();
    }
    let zp = &actor.names.private;
    let name = &supervisor.context;
    let protocol = &actor.generics.actor;
    let (declared, arguments, clause) = actor.generics.split();
    let methods = tokens::each(&dynamic, |child| {
        let Child {
            cfg, start, text, ..
        } = child;
        let parameters = parameters(child);
        let given = given(zp, child);
        let begin = call_for("start_child_here", zp, child, quote!(self, #text, #given));
        let handle = handle(zp, child);
        quote! {
            #cfg
            fn #start(&mut self, #parameters) -> #handle {
                #begin
            }
        }
    });
    quote! {
        impl #declared #name #arguments for #zp::Context<#protocol> #clause {
            #methods
        }
    }
}

fn dynamic(supervisor: &Supervisor) -> Vec<&Child> {
    let mut all = Vec::new();
    for child in &supervisor.children {
        if child.dynamic {
            all.push(child);
        }
    }
    all
}
