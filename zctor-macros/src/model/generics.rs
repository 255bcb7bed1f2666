//! The enum's generics, in the forms that generated items need.

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, quote};
use syn::visit_mut::{self, VisitMut};
use syn::{Expr, GenericParam, Ident, ItemEnum, Lifetime, Type, WherePredicate, parse_quote};

use crate::syntax::retain;

/// The type and const parameters with their bounds. Lifetimes are reported elsewhere, and replaced
/// by `'static`.
pub(crate) struct Generics {
    /// Parameters with defaults: for a struct or a trait.
    pub(crate) declared: Vec<GenericParam>,
    /// Parameters without defaults: for an impl or a function.
    pub(crate) bounded: Vec<GenericParam>,
    /// The names of the parameters: `K, N`.
    pub(crate) names: Vec<Ident>,
    /// All bounds as predicates of a where clause, so that no bound is written in two places: a
    /// lint reports that.
    pub(crate) predicates: Vec<WherePredicate>,
    /// The enum with its arguments: `Cache<K, N>`.
    pub(crate) actor: TokenStream,
    lifetimes: Vec<Ident>,
}

impl Generics {
    /// Returns true if the path of a constant names a parameter, so that its value is unknown beside the enum.
    pub(crate) fn occur_in(&self, path: &TokenStream) -> bool {
        crate::tokens::contain_any(path.clone(), &self.names)
    }

    /// Computes the forms for the enum `actor`. `private` is the path of the library's private
    /// items.
    pub(crate) fn new(actor: &Ident, generics: &syn::Generics, private: &TokenStream) -> Self {
        let mut arguments = Vec::new();
        let mut names = Vec::new();
        let mut lifetimes = Vec::new();
        let mut declared = Vec::new();
        let mut predicates: Vec<WherePredicate> = Vec::new();
        for parameter in &generics.params {
            match parameter {
                GenericParam::Lifetime(parameter) => {
                    lifetimes.push(parameter.lifetime.ident.clone());
                }
                GenericParam::Type(parameter) => {
                    arguments.push(parameter.ident.to_token_stream());
                    names.push(parameter.ident.clone());
                    let mut parameter = parameter.clone();
                    let mut bounds = std::mem::take(&mut parameter.bounds);
                    parameter.colon_token = None;
                    if !bounds.empty_or_trailing() {
                        bounds.push_punct(Default::default());
                    }
                    let name = &parameter.ident;
                    predicates.push(parse_quote!(#name: #bounds #private::Send + 'static));
                    declared.push(GenericParam::Type(parameter));
                }
                GenericParam::Const(parameter) => {
                    arguments.push(parameter.ident.to_token_stream());
                    names.push(parameter.ident.clone());
                    declared.push(GenericParam::Const(parameter.clone()));
                }
            }
        }
        let actor = if arguments.is_empty() {
            quote!(#actor)
        } else {
            quote!(#actor<#(#arguments),*>)
        };
        if let Some(clause) = &generics.where_clause {
            for predicate in &clause.predicates {
                if !matches!(predicate, WherePredicate::Lifetime(_)) {
                    predicates.push(predicate.clone());
                }
            }
        }
        let mut replace = ReplaceSelf {
            actor: &actor,
            lifetimes: &lifetimes,
        };
        for predicate in &mut predicates {
            replace.visit_where_predicate_mut(predicate);
        }
        for parameter in &mut declared {
            replace.visit_generic_param_mut(parameter);
        }
        let mut bounded = declared.clone();
        for parameter in &mut bounded {
            match parameter {
                GenericParam::Type(parameter) => parameter.default = None,
                GenericParam::Const(parameter) => parameter.default = None,
                GenericParam::Lifetime(_) => {}
            }
        }
        Generics {
            declared,
            bounded,
            names,
            predicates,
            actor: crate::tokens::shared(actor),
            lifetimes,
        }
    }

    /// `<K, const N: usize = 4>`
    pub(crate) fn declaration(&self) -> TokenStream {
        angles(&self.declared)
    }

    /// `<K, const N: usize>`
    pub(crate) fn parameters(&self) -> TokenStream {
        angles(&self.bounded)
    }

    /// `<K, N>`
    pub(crate) fn arguments(&self) -> TokenStream {
        angles(&self.names)
    }

    /// Returns the parameters, the arguments and the clause, for `impl<…> Type<…> where …`.
    pub(crate) fn split(&self) -> (TokenStream, TokenStream, TokenStream) {
        (self.parameters(), self.arguments(), self.clause())
    }

    /// `where K: Eq,`
    pub(crate) fn clause(&self) -> TokenStream {
        let predicates = &self.predicates;
        if predicates.is_empty() {
            TokenStream::new()
        } else {
            quote!(where #(#predicates,)*)
        }
    }

    /// Returns the first of the names that is neither a parameter nor taken, or else the last one,
    /// which must be unique.
    pub(crate) fn unused_name(&self, names: &[&str], taken: &dyn Fn(&Ident) -> bool) -> Ident {
        let mut free = "__Zctor";
        for name in names {
            free = name;
            let ident = Ident::new(name, Span::call_site());
            if !self.names.contains(&ident) && !taken(&ident) {
                break;
            }
        }
        Ident::new(free, Span::call_site())
    }

    /// Removes the lifetimes from the enum itself.
    pub(crate) fn remove_lifetimes(&self, item: &mut ItemEnum) {
        if self.lifetimes.is_empty() {
            return;
        }
        let generics = &mut item.generics;
        retain(&mut generics.params, |parameter| {
            !matches!(parameter, GenericParam::Lifetime(_))
        });
        if let Some(clause) = &mut generics.where_clause {
            retain(&mut clause.predicates, |predicate| {
                !matches!(predicate, WherePredicate::Lifetime(_))
            });
        }
        let mut replace = ReplaceSelf {
            actor: &self.actor,
            lifetimes: &self.lifetimes,
        };
        replace.visit_generics_mut(&mut item.generics);
        for variant in &mut item.variants {
            replace.visit_variant_mut(variant);
        }
    }

    /// Returns a type of the enum as it is written outside of the enum: with `Self` replaced.
    pub(crate) fn resolve_self(&self, ty: &Type) -> Type {
        let mut ty = ty.clone();
        ReplaceSelf {
            actor: &self.actor,
            lifetimes: &self.lifetimes,
        }
        .visit_type_mut(&mut ty);
        ty
    }
}

/// Returns the type with `Self` replaced by `this`.
pub(crate) fn replace_self(ty: &Type, this: &Type) -> Type {
    let mut ty = ty.clone();
    ReplaceSelf {
        actor: &this.to_token_stream(),
        lifetimes: &[],
    }
    .visit_type_mut(&mut ty);
    ty
}

fn angles(parameters: &[impl ToTokens]) -> TokenStream {
    if parameters.is_empty() {
        TokenStream::new()
    } else {
        quote!(<#(#parameters),*>)
    }
}

/// Replaces `Self` by `actor`, and the enum's lifetimes by `'static`.
struct ReplaceSelf<'a> {
    actor: &'a TokenStream,
    lifetimes: &'a [Ident],
}

impl VisitMut for ReplaceSelf<'_> {
    fn visit_type_mut(&mut self, ty: &mut Type) {
        if let Type::Path(path) = ty
            && path.qself.is_none()
            && path.path.leading_colon.is_none()
            && path
                .path
                .segments
                .first()
                .is_some_and(|first| first.ident == "Self")
        {
            let actor = self.actor;
            let mut whole = match path.path.segments.len() {
                1 => quote!(#actor),
                _ => quote!(<#actor>),
            };
            for segment in path.path.segments.iter().skip(1) {
                whole.extend(quote!(::#segment));
            }
            *ty = parse_quote!(#whole);
            return;
        }
        visit_mut::visit_type_mut(self, ty);
    }

    fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
        if self.lifetimes.contains(&lifetime.ident) {
            *lifetime = Lifetime::new("'static", lifetime.apostrophe);
        }
    }

    // A constant is passed on as it is.
    fn visit_expr_mut(&mut self, _: &mut Expr) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(item: ItemEnum) -> Generics {
        Generics::new(&item.ident, &item.generics, &quote!(zp))
    }

    #[test]
    fn type_parameters_get_the_bound_send() {
        let generics = of(parse_quote!(
            enum Cache<K: Eq, const N: usize = 4>
            where
                Self: Sized, {}
        ));
        assert_eq!(
            generics.declaration().to_string(),
            "< K , const N : usize = 4 >"
        );
        assert_eq!(generics.parameters().to_string(), "< K , const N : usize >");
        assert_eq!(generics.arguments().to_string(), "< K , N >");
        assert_eq!(
            generics.clause().to_string(),
            "where K : Eq + zp :: Send + 'static , Cache < K , N > : Sized ,"
        );
    }

    #[test]
    fn unused_name_skips_type_parameters() {
        let generics = of(parse_quote!(
            enum Cache<F, const H: usize> {}
        ));
        let free = |names: &[&str]| generics.unused_name(names, &|name| name == "G").to_string();
        assert_eq!(free(&["F", "G", "I", "Last"]), "I");
        assert_eq!(free(&["F", "G", "H", "Last"]), "Last");
    }

    #[test]
    fn lifetimes_are_replaced_by_static() {
        let generics = of(parse_quote!(
            enum Message<'a, T> {}
        ));
        assert_eq!(generics.actor.to_string(), "Message < T >");
        let ty = generics.resolve_self(&parse_quote!(&'a str));
        assert_eq!(ty.to_token_stream().to_string(), "& 'static str");
    }

    #[test]
    fn self_is_replaced_by_the_enum() {
        let generics = of(parse_quote!(
            enum Tree<T> {}
        ));
        let ty = generics.resolve_self(&parse_quote!(Vec<(Self, Self::Item)>));
        assert_eq!(
            ty.to_token_stream().to_string(),
            "Vec < (Tree < T > , < Tree < T > > :: Item) >"
        );
    }
}
