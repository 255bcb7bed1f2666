//! Names, attributes and fragments that generated items share. Local names have a prefix, so that
//! they cannot be names of the user's.

use proc_macro2::{Delimiter, Group, Ident, Punct, Spacing, Span, TokenStream};
use quote::{ToTokens, TokenStreamExt, quote, quote_spanned};
use syn::{Attribute, Meta};

use crate::model::actor::{Actor, Field, Style, Variant};
use crate::model::names::{identifier, unraw};
use crate::tokens;

/// Returns the name of the trait constant that tells if the hook `ready` must be called.
pub(crate) fn holds() -> Ident {
    Ident::new("__ZCTOR_HOLDS", Span::call_site())
}

/// The prefix of local names.
pub(super) const PREFIX: &str = "__zctor_";

pub(crate) fn local(name: &str) -> Ident {
    Ident::new(&format!("{PREFIX}{name}"), Span::mixed_site())
}

/// Returns the short name of `::zctor::__private` in the constant that has the impls. A name costs the
/// macro and the compiler much less than a path.
pub(super) fn library() -> Ident {
    Ident::new("__zctor", Span::call_site())
}

/// Returns an associated constant that is true, if `holds`. The trait's default is false.
pub(super) fn flag(name: &str, holds: bool) -> Option<TokenStream> {
    let zp = library();
    let name = Ident::new(name, Span::call_site());
    holds.then(|| quote!(const #name: #zp::bool = true;))
}

/// Declares functions with these names, in the scope where they are parameters. A parameter may
/// shadow a function, but not a constant or a unit struct in the user's scope.
pub(super) fn shadowable(names: &[Ident]) -> TokenStream {
    let mut sorted: Vec<String> = Vec::new();
    for name in names {
        let name = unraw(name);
        if let Err(place) = sorted.binary_search(&name) {
            sorted.insert(place, name);
        }
    }
    tokens::each(&sorted, |name| {
        let name = identifier(name, Span::call_site())?;
        Some(quote!(fn #name() {} const _: fn() = #name;))
    })
}

/// The hidden variant that uses the type parameters of an enum.
pub(crate) const GENERICS: &str = "__ZctorGenerics";

/// Returns the match arm of the hidden variant, if the enum has it.
pub(super) fn phantom_arm(actor: &Actor, of: &TokenStream) -> Option<TokenStream> {
    actor.phantom.as_ref()?;
    let variant = Ident::new(GENERICS, Span::call_site());
    Some(quote!(#of::#variant(..) => loop {},))
}

/// Returns the fields as `name: binding`, for a pattern or a value of the envelope.
pub(super) fn slots(fields: &[Field], binding: fn(&Field) -> &Ident) -> TokenStream {
    tokens::each(fields, |field| {
        let (cfg, slot, binding) = (&field.cfg, &field.slot, binding(field));
        quote!(#cfg #slot: #binding,)
    })
}

/// Returns the names of the fields in the envelope, each followed by a comma: for a pattern, a value
/// or a call.
pub(super) fn bindings(variant: &Variant) -> TokenStream {
    let mut all = TokenStream::new();
    for field in &variant.fields {
        field.cfg.to_tokens(&mut all);
        field.slot.to_tokens(&mut all);
        all.append(Punct::new(',', Spacing::Alone));
    }
    all
}

/// Returns the fields as parameters, each followed by a comma.
pub(super) fn parameters(variant: &Variant) -> TokenStream {
    tokens::each(&variant.fields, |field| {
        let (cfg, parameter, ty) = (&field.cfg, &field.parameter, &field.ty);
        quote!(#cfg #parameter: #ty,)
    })
}

/// Returns a documentation link to the variant.
pub(super) fn link(actor: &Actor, variant: &Variant) -> String {
    format!("[`{}::{}`]", actor.names.text, variant.text)
}

/// Returns the user's documentation of the fields, as a list of parameters. Its examples are tested on the enum.
pub(super) fn list(variant: &Variant) -> TokenStream {
    let mut begun = false;
    tokens::each(&variant.fields, |field| {
        let text = field.docs.as_ref()?;
        let item = format!("- `{}`: {text}", unraw(&field.parameter));
        let gap = (!begun).then(|| quote!(#[doc = ""]));
        begun = true;
        Some(match condition(field) {
            Some(condition) => quote!(#gap #[cfg_attr(all(#condition, not(doctest)), doc = #item)]),
            None => quote!(#gap #[cfg_attr(not(doctest), doc = #item)]),
        })
    })
}

/// Returns the condition of the field's `#[cfg]`.
pub(super) fn condition(field: &Field) -> Option<TokenStream> {
    condition_of(&field.cfg)
}

/// Returns the condition under which all these `#[cfg]`s hold.
pub(super) fn condition_of(cfg: &[Attribute]) -> Option<TokenStream> {
    let mut all = Vec::new();
    for attr in cfg {
        if let Meta::List(list) = &attr.meta {
            all.push(&list.tokens);
        }
    }
    (!all.is_empty()).then(|| quote!(all(#(all(#all)),*)))
}

/// Returns a panic for a constant expression, which the compiler reports at `at`.
pub(super) fn panic_at(zp: &TokenStream, says: &str, at: Span) -> TokenStream {
    let path = tokens::with_span(quote!(#zp::panic!), at);
    let mut message = Group::new(Delimiter::Parenthesis, quote_spanned!(at=> #says));
    message.set_span(at);
    quote!(#path #message)
}

/// Returns the user's documentation of the message, to follow that of a generated method.
pub(super) fn docs(variant: &Variant) -> TokenStream {
    let docs = &variant.docs;
    match variant.documented {
        true => quote!(#[doc = ""] #docs),
        // `doc(hidden)` applies to the method as well.
        false => quote!(#docs),
    }
}

/// Returns a section of a method's documentation.
pub(super) fn section(title: &str, text: &str) -> TokenStream {
    let section = format!("{title}\n\n{text}");
    quote!(#[doc = ""] #[doc = #section])
}

/// Allows a method with this many parameters, `self` included, if Clippy would report it. A needless `allow` is a
/// warning in a crate that forbids the lint's group.
pub(crate) fn allow_many(parameters: usize) -> Option<TokenStream> {
    (parameters > 7).then(|| quote!(#[allow(clippy::too_many_arguments)]))
}

/// Allows an enum with one variant for each message to be empty, as for a supervisor without messages.
pub(super) fn allow_empty(actor: &Actor) -> Option<TokenStream> {
    actor
        .variants
        .is_empty()
        .then(|| quote!(#[allow(clippy::empty_enums)]))
}

/// Returns the user's variant as an expression, made from the bindings of its fields.
pub(super) fn message(actor: &Actor, variant: &Variant) -> TokenStream {
    let (name, ident) = (&actor.names.actor, &variant.ident);
    let fields = tokens::with_commas(&variant.fields, |field| {
        let (cfg, slot) = (&field.cfg, &field.slot);
        match &field.ident {
            Some(ident) => quote!(#cfg #ident: #slot),
            None => quote!(#cfg #slot),
        }
    });
    match variant.style {
        Style::Unit => quote!(#name::#ident),
        Style::Tuple => quote!(#name::#ident(#fields)),
        Style::Struct => quote!(#name::#ident { #fields }),
    }
}
