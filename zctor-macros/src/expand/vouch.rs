//! Vouching: each bound of a type that crosses between actors is checked once, at the user's type,
//! and assumed in all other generated code. So an invalid type gives one error, and not one for
//! each use.
//!
//! For each field and each answer there is an impl of a marker trait whose supertrait is the bound.
//! The compiler checks the bound at this impl only. All other impls have a where clause with the
//! marker trait, from which the compiler derives the bound. These clauses have an unused lifetime,
//! `for<'__zctor>`, since the compiler would check a clause without parameters at once.
//!
//! The compiler shares no proofs between items with different where clauses, so these cost compile
//! time. Types such as `u64` and `Vec<String>` are known to be `Send`, and get no impl and no clause.
//!
//! The marker trait cannot be implemented for a type parameter, and a where clause cannot have a
//! `#[cfg]`. So types with parameters, and those of conditional fields, are checked by probes and
//! wherever they are used.
//!
//! The compiler reports a missing `Send` with its own message, because `Send` is the innermost
//! bound. Our explanation is a comment beside this bound, which the error shows.
//!
//! An answer that is not `Send` is reported a second time at a handler without `async` that returns
//! it: the future that the call becomes holds the answer. A future that makes the answer only when
//! it is polled would cost each handler one more function.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{Lifetime, Type};

use crate::model::actor::{Actor, Field, Variant};
use crate::model::names::diagnostic_span;
use crate::model::plain_types::is_plain;
use crate::tokens;

/// A bound, with the name of its marker trait.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Bound {
    Field,
    Answer,
    Again,
    Key,
}

impl Bound {
    fn name(self) -> Ident {
        let name = match self {
            Bound::Field => "MessageField",
            Bound::Answer => "AnswerOfAnAsk",
            Bound::Again => "RepeatedField",
            Bound::Key => "KeyField",
        };
        Ident::new(name, Span::call_site())
    }
}

/// Returns the type that stands for the enum in the marker traits. With the enum itself, the
/// compiler would take the enum and its fields for public.
fn mark(actor: &Actor) -> TokenStream {
    let (name, arguments) = (
        Ident::new(MARK, Span::call_site()),
        actor.generics.arguments(),
    );
    quote!(#name #arguments)
}

const MARK: &str = "__ZctorFields";

/// The lifetime of clauses that are assumed.
pub(super) const BELIEVED: &str = "'__zctor";

fn life() -> Lifetime {
    Lifetime::new(BELIEVED, Span::call_site())
}

/// A type with a marker impl. Each type has only one for each bound: the compiler compares all
/// impls of a trait for the same type in pairs.
struct Vouched<'a> {
    ty: &'a Type,
    text: String,
    what: Bound,
}

/// Returns true if there can be a marker impl for the type: neither the variant nor the field is
/// conditional, and the type is no uncovered parameter.
pub(super) fn vouches(actor: &Actor, variant: &Variant, field: Option<&Field>, ty: &Type) -> bool {
    let conditional = !variant.cfg.is_empty() || field.is_some_and(|field| !field.cfg.is_empty());
    !conditional
        && !matches!(ty, Type::Verbatim(_))
        && (!names_any(ty, &actor.generics.names) || covers(ty))
}

/// Returns true if the type is one that covers its parameters, as the orphan rules call it.
fn covers(ty: &Type) -> bool {
    let Type::Path(path) = ty else {
        return false;
    };
    let last = path.path.segments.last();
    path.qself.is_none() && last.is_some_and(|last| COVERING.iter().any(|name| last.ident == name))
}

const COVERING: &[&str] = &[
    "Arc", "Rc", "Weak", "Cell", "RefCell", "Mutex", "RwLock", "Vec", "VecDeque", "Option",
    "Result", "HashMap", "HashSet", "BTreeMap", "BTreeSet",
];

pub(super) fn names_any(ty: &Type, names: &[Ident]) -> bool {
    !names.is_empty() && tokens::contain_any(ty.to_token_stream(), names)
}

/// The marker impls of an actor.
pub(super) struct Vouching<'a> {
    actor: &'a Actor,
    /// The index of each is its number in the generated code.
    all: Vec<Vouched<'a>>,
}

impl<'a> Vouching<'a> {
    pub(super) fn new(actor: &'a Actor) -> Self {
        let mut vouching = Vouching {
            actor,
            all: Vec::new(),
        };
        for variant in &actor.variants {
            for field in &variant.fields {
                let ty = &field.ty;
                if !vouches(actor, variant, Some(field), ty) {
                    continue;
                }
                vouching.vouch(ty, Bound::Field);
                if variant.idempotent {
                    vouching.vouch(ty, Bound::Again);
                }
                if variant.key().is_some_and(|key| key.slot == field.slot) {
                    vouching.vouch(ty, Bound::Key);
                }
            }
            for ty in variant.answers() {
                if vouches(actor, variant, None, ty) {
                    vouching.vouch(ty, Bound::Answer);
                }
            }
        }
        vouching
    }

    fn vouch(&mut self, ty: &'a Type, what: Bound) {
        if matches!(what, Bound::Field | Bound::Answer) && is_plain(ty) {
            return;
        }
        let text = ty.to_token_stream().to_string();
        if self.number(what, &text).is_none() {
            self.all.push(Vouched { ty, text, what });
        }
    }

    /// Returns the number of the impl for this type and bound.
    fn number(&self, what: Bound, text: &str) -> Option<usize> {
        let mut all = self.all.iter();
        all.position(|vouched| vouched.what == what && vouched.text == text)
    }

    /// Returns a function of the library for a key, or for a field of an ask that may be retried.
    /// Without a marker impl, all uses have the same error, and the compiler shows only one.
    pub(super) fn function(&self, of: &Field, what: Bound, name: &str) -> TokenStream {
        let (zp, ty) = (&self.actor.names.private, &of.ty);
        let name = Ident::new(name, Span::call_site());
        match self.number(what, &ty.to_token_stream().to_string()) {
            Some(number) => {
                let mark = mark(self.actor);
                quote!(#zp::#name::<#mark, #number, #ty>)
            }
            None if what == Bound::Again => quote!(#zp::again_unvouched::<#ty>),
            None => quote!((#zp::by_key::<#ty>().#name)),
        }
    }

    /// Returns the marker impls. Each has the span of its type, where the compiler reports a
    /// missing bound.
    pub(super) fn impls(&self) -> TokenStream {
        let actor = self.actor;
        let (parameters, clause) = (actor.generics.parameters(), actor.generics.clause());
        let (vis, mark) = (&actor.vis, mark(actor));
        if self.all.is_empty() {
            return TokenStream::new();
        }
        let mut impls = TokenStream::new();
        for (number, Vouched { ty, what, .. }) in self.all.iter().enumerate() {
            let (zp, name) = (&actor.names.private, what.name());
            let span = diagnostic_span(ty.span());
            let number = quote_spanned!(span=> #number);
            impls.extend(quote! {
                #[doc(hidden)]
                impl #parameters #zp::#name<#mark, #number> for #ty #clause {}
            });
        }
        let (zp, protocol) = (&actor.names.private, &actor.generics.actor);
        let name = Ident::new(MARK, Span::call_site());
        quote! {
            #[doc(hidden)]
            #vis struct #name #parameters(#zp::PhantomData<fn() -> #protocol>) #clause;
            #impls
        }
    }

    /// Returns a clause for each type, from which `Send` follows.
    fn clauses(&self) -> TokenStream {
        let actor = self.actor;
        let (zp, mark, life) = (&actor.names.private, mark(actor), life());
        let (mut seen, mut clauses) = (Vec::new(), TokenStream::new());
        for (number, Vouched { ty, text, what }) in self.all.iter().enumerate() {
            let crosses = matches!(what, Bound::Field | Bound::Answer);
            if crosses && !seen.contains(&text) {
                seen.push(text);
                let name = what.name();
                clauses.extend(quote!(for<#life> #ty: #zp::#name<#mark, #number>,));
            }
        }
        clauses
    }

    /// Returns impls of `Sound` for the enum and the envelope. Other clauses only name `Sound`, and
    /// not each type.
    pub(super) fn sound(&self) -> TokenStream {
        let (actor, clauses) = (self.actor, self.clauses());
        if clauses.is_empty() {
            return TokenStream::new();
        }
        let (zp, protocol, envelope) = (
            &actor.names.private,
            &actor.generics.actor,
            &actor.names.envelope,
        );
        let (parameters, arguments) = (actor.generics.parameters(), actor.generics.arguments());
        let clause = and(actor.generics.clause(), clauses);
        quote! {
            #[doc(hidden)]
            impl #parameters #zp::Sound for #protocol #clause {}
            #[doc(hidden)]
            impl #parameters #zp::Sound for #envelope #arguments #clause {}
        }
    }

    /// Returns the where clause of items that need the enum and the envelope to be `Sound`.
    pub(super) fn clause(&self) -> TokenStream {
        and(self.actor.generics.clause(), self.by_name())
    }

    fn by_name(&self) -> TokenStream {
        let actor = self.actor;
        let mut all = self.all.iter();
        if !all.any(|vouched| matches!(vouched.what, Bound::Field | Bound::Answer)) {
            return TokenStream::new();
        }
        let (zp, protocol, envelope) = (
            &actor.names.private,
            &actor.generics.actor,
            &actor.names.envelope,
        );
        let (arguments, life) = (actor.generics.arguments(), life());
        quote! {
            for<#life> #protocol: #zp::Sound,
            for<#life> #envelope #arguments: #zp::Sound,
        }
    }

    /// Returns the where clause of items that handle fields and answers as well.
    pub(super) fn whole_clause(&self) -> TokenStream {
        let mut more = self.by_name();
        more.extend(self.clauses());
        and(self.actor.generics.clause(), more)
    }
}

/// Joins a where clause and further predicates. Both end with a comma, unless they are empty.
pub(super) fn and(clause: TokenStream, more: TokenStream) -> TokenStream {
    match (clause.is_empty(), more.is_empty()) {
        (_, true) => clause,
        (true, false) => quote!(where #more),
        (false, false) => quote!(#clause #more),
    }
}
