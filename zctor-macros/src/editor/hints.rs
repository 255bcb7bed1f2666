//! Completions for the words in our attributes. For each attribute there is a module that declares
//! the valid words, and imports the ones that the user wrote. So an editor can complete a word, and
//! show its documentation.
//!
//! Hints are made from tokens instead of the model, so that they exist even if the declaration is
//! invalid. To complete a word, an editor inserts a marker at the cursor and compares the two
//! expansions: all tokens before the word must be equal, and the word must be in the same module.
//! So hints precede all other generated items, and the import precedes the declarations in each
//! module.

use proc_macro2::{Delimiter, Group, Ident, Spacing, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote};

use super::rust_analyzer;
use super::words::{ACTOR, HANDLERS, MARKS, OTHERS, SUPERVISOR, Word};
use crate::parse::list::{Form, pieces};
use crate::tokens;

/// Returns the hints for `#[actor(options)] item`.
pub(crate) fn actor(options: &TokenStream, item: &TokenStream) -> TokenStream {
    hints(ACTOR, options, item)
}

/// Returns the hints for `#[supervisor(options)] item`.
pub(crate) fn supervisor(options: &TokenStream, item: &TokenStream) -> TokenStream {
    hints(SUPERVISOR, options, item)
}

/// Returns the hints for `#[handlers(arguments)]`. A path, or a name with a capital letter, is the
/// actor's enum, which the editor resolves where the impl uses it.
pub(crate) fn handlers(arguments: &TokenStream) -> TokenStream {
    if !rust_analyzer::is_expanding() {
        return TokenStream::new();
    }
    let mut found = Vec::new();
    for entry in pieces(arguments.clone()) {
        let is_word = |key: &Ident| !key.to_string().starts_with(char::is_uppercase);
        if !matches!(entry.form, Form::Other) {
            found.extend(entry.key.filter(is_word));
        }
    }
    let mut hints = Hints::default();
    hints.place(HANDLERS, found, &[]);
    let modules = hints.modules;
    quote!(const _: () = { #modules };)
}

fn hints(words: &'static [Word], options: &TokenStream, item: &TokenStream) -> TokenStream {
    if !rust_analyzer::is_expanding() {
        return TokenStream::new();
    }
    let mut hints = Hints::default();
    hints.list(words, options.clone(), false, &[]);
    let variants = variants(item);
    let mut found = Vec::new();
    for mark in variants.iter().flat_map(|variant| &variant.marks) {
        if !OTHERS.contains(&mark.name.to_string().as_str()) {
            found.push(mark.name.clone());
        }
    }
    hints.place(MARKS, found, OTHERS);
    for variant in &variants {
        for mark in &variant.marks {
            let Some(word) = MARKS.iter().find(|word| mark.name == word.name) else {
                continue;
            };
            if let Some(inside) = &mark.inside {
                hints.list(word.options, inside.clone(), word.behind, &variant.fields);
            }
        }
    }
    let modules = hints.modules;
    quote!(const _: () = { #modules };)
}

#[derive(Default)]
struct Hints {
    modules: TokenStream,
    /// The number of modules.
    count: usize,
}

impl Hints {
    /// Adds the options of a list, and their values.
    fn list(
        &mut self,
        words: &'static [Word],
        tokens: TokenStream,
        behind: bool,
        fields: &[Ident],
    ) {
        if words.is_empty() {
            return;
        }
        let mut all = pieces(tokens);
        if behind && all.first().is_some_and(|first| !first.is_assignment()) {
            all.remove(0);
        }
        let mut found = Vec::new();
        for entry in &all {
            found.extend(entry.key.clone());
        }
        self.place(words, found, &[]);
        for entry in all {
            let Some(key) = &entry.key else {
                continue;
            };
            let Some(word) = words.iter().find(|word| key == word.name) else {
                continue;
            };
            match entry.form {
                Form::List(inner) => self.list(word.options, inner, false, fields),
                Form::Value(value) => {
                    if let Some(TokenTree::Ident(found)) = value.into_iter().next() {
                        self.value(word, Some(found), fields);
                    }
                }
                Form::Missing => self.value(word, None, fields),
                Form::Word | Form::Other => {}
            }
        }
    }

    /// Adds the value after an `=`.
    fn value(&mut self, of: &'static Word, found: Option<Ident>, fields: &[Ident]) {
        // A name with a capital letter is that of a constant or a type.
        let begins_large = |found: &Ident| found.to_string().starts_with(char::is_uppercase);
        if found.as_ref().is_some_and(begins_large) {
            return;
        }
        let found = Vec::from_iter(found);
        if of.field {
            let items = tokens::each(fields, |field| {
                item(field, &format!("The field `{field}`."))
            });
            self.module(items, found);
        } else if !of.values.is_empty() {
            self.place(of.values, found, &[]);
        }
    }

    /// Adds a module with the valid words at one place, and the words that the user wrote there.
    fn place(&mut self, words: &'static [Word], found: Vec<Ident>, others: &[&str]) {
        let named = |name: &str, says: &str| item(&Ident::new(name, Span::call_site()), says);
        let mut items = tokens::each(words, |word| named(word.name, word.says));
        items.extend(tokens::each(others, |name| {
            named(name, "An attribute of Rust.")
        }));
        self.module(items, found);
    }

    fn module(&mut self, items: TokenStream, found: Vec<Ident>) {
        let name = Ident::new(&format!("hints_{}", self.count), Span::call_site());
        // A keyword cannot be imported. rust-analyzer does not report unresolved imports inside of
        // a body.
        let found = tokens::each(&found, |found| {
            let keyword = syn::parse2::<Ident>(found.to_token_stream()).is_err();
            (!keyword).then(|| quote!(#found as _,))
        });
        self.count += 1;
        self.modules.extend(quote! {
            #[allow(non_camel_case_types)]
            mod #name {
                use self::{#found};
                #items
            }
        });
    }
}

/// Returns the declaration of a word with its documentation.
fn item(name: &Ident, says: &str) -> TokenStream {
    quote!(#[doc = #says] pub struct #name;)
}

/// The parts of a variant that hints need.
#[derive(Default)]
struct Variant {
    marks: Vec<Mark>,
    fields: Vec<Ident>,
}

struct Mark {
    name: Ident,
    inside: Option<TokenStream>,
}

/// Splits the enum into variants, as far as it can be read.
fn variants(item: &TokenStream) -> Vec<Variant> {
    let groups = item.clone().into_iter().filter_map(|tree| match tree {
        TokenTree::Group(group) if group.delimiter() == Delimiter::Brace => Some(group),
        _ => None,
    });
    let Some(body) = groups.last() else {
        return Vec::new();
    };
    let mut variants = Vec::new();
    let mut variant = Variant::default();
    let mut before = ' ';
    for tree in body.stream() {
        let mark = match &tree {
            TokenTree::Punct(punct) => punct.as_char(),
            _ => ' ',
        };
        match &tree {
            TokenTree::Group(group) if before == '#' && group.delimiter() == Delimiter::Bracket => {
                variant.marks.extend(self::mark(group));
            }
            TokenTree::Group(group) if group.delimiter() == Delimiter::Brace => {
                variant.fields = fields(group);
            }
            _ if mark == ',' => variants.push(std::mem::take(&mut variant)),
            _ => {}
        }
        before = mark;
    }
    variants.push(variant);
    variants
}

fn mark(attribute: &Group) -> Option<Mark> {
    let mut trees = attribute.stream().into_iter();
    let TokenTree::Ident(name) = trees.next()? else {
        return None;
    };
    let inside = match trees.next() {
        Some(TokenTree::Group(group)) => Some(group.stream()),
        _ => None,
    };
    Some(Mark { name, inside })
}

/// Returns the names of the fields: the identifiers before a single colon.
fn fields(body: &Group) -> Vec<Ident> {
    let mut names = Vec::new();
    let mut name = None;
    for tree in body.stream() {
        match tree {
            TokenTree::Ident(ident) => name = Some(ident),
            TokenTree::Punct(colon) if colon.as_char() == ':' => {
                let single = colon.spacing() == Spacing::Alone;
                names.extend(name.take().filter(|_| single));
            }
            _ => name = None,
        }
    }
    names
}
