//! The user's attributes that are copied to generated items.

use proc_macro2::{Literal, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::{Attribute, Expr, ItemEnum, Lit, Meta, Visibility, parse_quote};

use crate::model::attributes::Attributes;
use crate::model::names::call_site_at;
use crate::parse::list::{Form, pieces};
use crate::tokens;

/// Returns the conditions of an item as `#[cfg]` attributes.
pub(super) fn cfg(attrs: &[Attribute]) -> Attributes {
    let mut all = named(attrs, "cfg");
    for attr in &mut all.0 {
        if attr.path().is_ident("cfg_attr")
            && let Meta::List(list) = &attr.meta
            && let Some(condition) = implied(list.tokens.clone())
        {
            *attr = parse_quote!(#[cfg(#condition)]);
        }
    }
    all
}

/// Returns the condition that `cfg_attr(a, cfg(b))` amounts to: `any(not(a), b)`.
fn implied(tokens: TokenStream) -> Option<TokenStream> {
    let mut entries = pieces(tokens).into_iter();
    let when = entries.next()?.tokens;
    let mut then = Vec::new();
    for entry in entries {
        match (entry.key, entry.form) {
            (Some(key), Form::List(tokens)) if key == "cfg" => then.push(tokens),
            (Some(key), Form::List(tokens)) if key == "cfg_attr" => then.extend(implied(tokens)),
            _ => {}
        }
    }
    Some(quote!(any(not(#when), all(#(#then),*))))
}

/// Returns all attributes of that name, also those in a `cfg_attr`.
pub(super) fn named(attrs: &[Attribute], name: &str) -> Attributes {
    let mut all = Vec::new();
    for attr in attrs {
        if attr.path().is_ident(name) {
            all.push(attr.clone());
        } else if attr.path().is_ident("cfg_attr")
            && let Meta::List(list) = &attr.meta
            && let Some(only) = only(list.tokens.clone(), name)
        {
            let mut attr = attr.clone();
            attr.meta = parse_quote!(cfg_attr(#only));
            all.push(attr);
        }
    }
    Attributes(all)
}

/// Reduces the contents of a `cfg_attr` to the attributes of that name. Returns `None` if there are
/// none.
fn only(tokens: TokenStream, name: &str) -> Option<TokenStream> {
    let mut entries = pieces(tokens).into_iter();
    let when = entries.next()?.tokens;
    let mut of_that_name = Vec::new();
    for entry in entries {
        match (entry.key, entry.form) {
            (Some(key), _) if key == name => of_that_name.push(entry.tokens),
            (Some(key), Form::List(tokens)) if key == "cfg_attr" => {
                if let Some(inner) = only(tokens, name) {
                    of_that_name.push(quote!(#key(#inner)));
                }
            }
            _ => {}
        }
    }
    (!of_that_name.is_empty()).then(|| quote!(#when, #(#of_that_name),*))
}

/// Returns an `#[allow]` for each lint that the user allows or expects anywhere in the enum, and for `deprecated` if
/// anything in it is deprecated. The enum itself still gets the lints that its variants do not allow.
pub(super) fn allows(item: &ItemEnum) -> Attributes {
    let mut lists = vec![&item.attrs];
    for variant in &item.variants {
        lists.push(&variant.attrs);
        lists.extend(variant.fields.iter().map(|field| &field.attrs));
    }
    let mut all: Vec<(String, Attribute)> = Vec::new();
    for attrs in lists {
        let mut found = Vec::new();
        for level in ["allow", "expect"] {
            let metas = named(attrs, level).0.into_iter().map(|attr| attr.meta);
            found.extend(metas.map(|meta| tokens::as_allow(meta.to_token_stream())));
        }
        if !named(attrs, "deprecated").is_empty() {
            found.push(quote!(allow(deprecated)));
        }
        for meta in found {
            let text = meta.to_string();
            if all.iter().all(|(known, _)| *known != text) {
                all.push((text, parse_quote!(#[#meta])));
            }
        }
    }
    Attributes(all.into_iter().map(|(_, attr)| attr).collect())
}

pub(super) struct Documentation {
    pub(super) attrs: Attributes,
    pub(super) says_something: bool,
}

/// Returns the documentation, with links to `Self` changed to links to the actor.
pub(super) fn documentation(attrs: &[Attribute], actor: &TokenStream) -> Documentation {
    let mut attrs = named(attrs, "doc");
    let mut says_something = false;
    for attr in &mut attrs.0 {
        let pair = match &mut attr.meta {
            Meta::NameValue(pair) => pair,
            // `doc(hidden)` and the like have no text.
            Meta::List(list) if list.path.is_ident("cfg_attr") => {
                says_something |=
                    (list.tokens.clone().into_iter()).any(|it| tokens::is_mark(&it, '='));
                list.tokens = texts_elsewhere(std::mem::take(&mut list.tokens), actor);
                continue;
            }
            _ => continue,
        };
        says_something = true;
        if let Expr::Lit(literal) = &mut pair.value
            && let Lit::Str(text) = &literal.lit
            && text.value().contains("Self")
        {
            let moved = elsewhere(&text.value(), actor);
            let moved = syn::LitStr::new(&moved, text.span());
            literal.lit = Lit::Str(moved);
        }
    }
    Documentation {
        attrs,
        says_something,
    }
}

/// Hides a copy of documentation from the collection of doc tests if it may have an example, which would otherwise run
/// once for each copy.
pub(super) fn without_tests(mut docs: Attributes) -> Attributes {
    if may_have_example(&tokens::concat(&docs.0).to_string()) {
        for attr in &mut docs.0 {
            let meta = &attr.meta;
            attr.meta = parse_quote!(cfg_attr(not(doctest), #meta));
        }
    }
    docs
}

fn may_have_example(text: &str) -> bool {
    ["```", "~~~", "    ", "include_str"]
        .iter()
        .any(|sign| text.contains(sign))
}

/// Returns the documentation of a field, formatted as an item of a list.
pub(super) fn listed(attrs: &[Attribute], actor: &TokenStream) -> Option<String> {
    let mut text = String::new();
    for attr in named(attrs, "doc").iter() {
        if let Meta::NameValue(pair) = &attr.meta
            && let Expr::Lit(literal) = &pair.value
            && let Lit::Str(lines) = &literal.lit
        {
            for line in lines.value().split('\n') {
                // The space between the slashes and the text.
                let line = line.strip_prefix(' ').unwrap_or(line);
                text.push_str("\n  ");
                text.push_str(line.trim_end());
            }
        }
    }
    let text = text.trim();
    // The fence of a code block needs a line of its own.
    let begun = ["```", "~~~"].iter().any(|fence| text.starts_with(fence));
    let lead = if begun { "\n\n  " } else { "" };
    (!text.is_empty()).then(|| format!("{lead}{}", elsewhere(text, actor)))
}

/// Replaces `Self` in links, for documentation that moves to another item.
fn elsewhere(text: &str, actor: &TokenStream) -> String {
    let name = match actor.clone().into_iter().next() {
        Some(TokenTree::Ident(name)) => name.to_string(),
        _ => return text.to_owned(),
    };
    let mut text = text.to_owned();
    for opening in ["[", "[`", "(", "(`", "]: ", "]: `"] {
        for ending in ["::", "]", "`]", ")"] {
            let own = format!("{opening}Self{ending}");
            text = text.replace(own.as_str(), &format!("{opening}{name}{ending}"));
        }
    }
    text
}

/// Replaces `Self` in the links of all string literals.
fn texts_elsewhere(tokens: TokenStream, actor: &TokenStream) -> TokenStream {
    tokens::map_trees(tokens, &mut |tree| match tree {
        TokenTree::Literal(literal) => match Lit::new(literal.clone()) {
            Lit::Str(text) if text.value().contains("Self") => {
                let mut moved = Literal::string(&elsewhere(&text.value(), actor));
                moved.set_span(literal.span());
                TokenTree::Literal(moved)
            }
            _ => TokenTree::Literal(literal),
        },
        TokenTree::Group(group) => {
            tokens::with_contents(&group, texts_elsewhere(group.stream(), actor)).into()
        }
        other => other,
    })
}

/// Returns the visibility with spans of the macro, so that lints for it report the enum only.
pub(super) fn visibility(vis: &Visibility) -> Visibility {
    let mut vis = vis.clone();
    if let Visibility::Public(public) = &mut vis {
        public.span = call_site_at(public.span);
    }
    vis
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(attrs: &[Attribute]) -> String {
        tokens::concat(attrs).to_string()
    }

    #[test]
    fn cfg_attr_is_reduced_to_one_attribute() {
        let variant: syn::Variant = parse_quote! {
            #[cfg_attr(a, allow(unused), deprecated(note = "x"), doc = "see [`Self::Get`]")]
            #[cfg_attr(b, cfg_attr(c, cfg(d)), cfg(e))]
            Old
        };
        let expected = quote!(#[cfg_attr(a, deprecated(note = "x"))]).to_string();
        assert_eq!(text(&named(&variant.attrs, "deprecated")), expected);
        let expected = quote!(#[cfg(any(not(b), all(any(not(c), all(d)), e)))]).to_string();
        assert_eq!(text(&cfg(&variant.attrs)), expected);
        let docs = documentation(&variant.attrs, &quote!(Counter));
        let expected = quote!(#[cfg_attr(a, doc = "see [`Counter::Get`]")]).to_string();
        assert_eq!(text(&docs.attrs), expected);
        assert!(docs.says_something);
    }

    #[test]
    fn field_documentation_keeps_all_lines() {
        let field: syn::Field = parse_quote! {
            /// How much: see [`Self::Get`].
            ///
            /// In cents.
            #[allow(unused)]
            amount: i64
        };
        assert_eq!(
            listed(&field.attrs, &quote!(Counter)).as_deref(),
            Some("How much: see [`Counter::Get`].\n  \n  In cents.")
        );
        assert_eq!(listed(&[], &quote!(Counter)), None);
        let field: syn::Field = parse_quote! {
            /// ```
            /// 1 + 1
            /// ```
            amount: i64
        };
        assert_eq!(
            listed(&field.attrs, &quote!(Counter)).as_deref(),
            Some("\n\n  ```\n  1 + 1\n  ```")
        );
    }

    #[test]
    fn links_to_self_are_replaced_in_moved_documentation() {
        let text = elsewhere(
            "like [`Self::Add`], [Self] and [it](Self::Get)",
            &quote!(Counter<T>),
        );
        assert_eq!(
            text,
            "like [`Counter::Add`], [Counter] and [it](Counter::Get)"
        );
    }
}
