//! Lists of options, separated by commas. An invalid option does not affect the others.

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream, TokenTree};
use syn::ext::IdentExt;
use syn::parse::{Parse, ParseStream, Parser};
use syn::{BinOp, Expr, Token, Type};

use crate::diag::Report;
use crate::editor::rust_analyzer;
use crate::model::declared::Given;
use crate::syntax::{attempt, take_up_to};
use crate::tokens::{self, compact, is_mark};
use crate::wording::{options as say, shared};

/// Reports an option that is given twice, at its second place.
pub(crate) fn report_duplicate(again: Span, name: &str, report: &mut Report) {
    report.at(again, shared::given_twice(name));
}

/// One option of a list.
pub(crate) struct Entry {
    /// All tokens of the option.
    pub(crate) tokens: TokenStream,
    /// Its name, if it begins with one.
    pub(crate) key: Option<Ident>,
    pub(crate) form: Form,
}

/// The syntax of an option.
pub(crate) enum Form {
    /// `key`
    Word,
    /// `key =`
    Missing,
    /// `key = value`
    Value(TokenStream),
    /// `key(…)`
    List(TokenStream),
    /// Anything else.
    Other,
}

/// An option that begins with a name.
#[derive(Clone, Copy)]
pub(crate) struct Named<'a> {
    pub(crate) tokens: &'a TokenStream,
    pub(crate) key: &'a Ident,
    pub(crate) form: &'a Form,
}

impl Entry {
    fn new(trees: Vec<TokenTree>) -> Option<Entry> {
        let tokens = ungrouped(tokens::concat(trees));
        let trees = Vec::from_iter(tokens.clone());
        let (first, rest) = trees.split_first()?;
        let key = match first {
            TokenTree::Ident(key) => Some(key.clone()),
            _ => None,
        };
        let form = match rest {
            _ if key.is_none() => Form::Other,
            [] => Form::Word,
            [equals] if is_mark(equals, '=') => Form::Missing,
            [equals, value @ ..] if is_mark(equals, '=') => {
                Form::Value(ungrouped(tokens::concat(value)))
            }
            [TokenTree::Group(list)] if list.delimiter() == Delimiter::Parenthesis => {
                Form::List(list.stream())
            }
            _ => Form::Other,
        };
        Some(Entry { tokens, key, form })
    }

    pub(crate) fn named(&self) -> Option<Named<'_>> {
        let Entry { tokens, key, form } = self;
        key.as_ref().map(|key| Named { tokens, key, form })
    }

    /// Returns true for `key =`, with or without a value.
    pub(crate) fn is_assignment(&self) -> bool {
        matches!(self.form, Form::Value(_) | Form::Missing)
    }

    /// Returns the value if this is `name = value`.
    pub(crate) fn value_of(&self, name: &str) -> Option<&TokenStream> {
        match (&self.key, &self.form) {
            (Some(key), Form::Value(value)) if key == name => Some(value),
            _ => None,
        }
    }
}

impl<'a> Named<'a> {
    /// Reads the option into its place. Reports an option that is given twice.
    pub(crate) fn set<T>(
        self,
        place: &mut Option<Given<T>>,
        report: &mut Report,
        read: impl FnOnce(Self, &mut Report) -> Option<T>,
    ) {
        let at = self.key.span();
        if place.is_some() {
            return report_duplicate(at, &self.key.to_string(), report);
        }
        let value = read(self, report);
        *place = Some(Given { at, value });
    }

    /// Like [`set`](Self::set), for an option of the form `key = value`.
    pub(crate) fn assign<T>(
        self,
        place: &mut Option<Given<T>>,
        report: &mut Report,
        read: impl FnOnce(&TokenStream, &mut Report) -> Option<T>,
    ) {
        self.set(place, report, |it, report| read(it.value(report)?, report));
    }

    /// Returns the tokens after the `=`. Reports any other form.
    pub(crate) fn value(self, report: &mut Report) -> Option<&'a TokenStream> {
        let name = self.key.to_string();
        match self.form {
            Form::Value(tokens) => return Some(tokens),
            Form::Word | Form::Missing => report.at(self.key.span(), say::missing_value(&name)),
            Form::List(inner) => {
                report.on(self.tokens, say::in_parentheses(&name, &compact(inner)))
            }
            Form::Other => {
                let value = tokens::concat(self.tokens.clone().into_iter().skip(1));
                report.at(
                    self.key.span(),
                    say::missing_equals(&name, &compact(&value)),
                );
            }
        }
        None
    }
}

/// Splits a list of our options, and reports the commas that are missing.
pub(crate) fn entries(list: TokenStream, report: &mut Report) -> Vec<Entry> {
    let read = |input: ParseStream<'_>| {
        let mut all = Vec::new();
        while !input.is_empty() {
            let ahead = input.fork();
            skip_entry(&ahead)?;
            let trees = take_up_to(input, &ahead)?;
            if input.parse::<Option<Token![,]>>()?.is_none()
                && let Ok(next) = input.fork().call(Ident::parse_any)
            {
                let before = compact(&tokens::concat(&trees));
                report.at(
                    next.span(),
                    shared::missing_comma(&before, &next.to_string()),
                );
            }
            all.extend(Entry::new(trees));
        }
        Ok(all)
    };
    read.parse2(list).unwrap_or_default()
}

/// Splits a list whose mistakes the compiler or another parser reports.
pub(crate) fn pieces(list: TokenStream) -> Vec<Entry> {
    entries(list, &mut Report::discarded())
}

/// Skips one option. A value is a type or an expression, whose grammar tells which commas belong to it.
fn skip_entry(input: ParseStream<'_>) -> syn::Result<()> {
    if begins_assignment(input) {
        input.call(Ident::parse_any)?;
        input.parse::<Token![=]>()?;
    }
    // No option takes a comparison, and `Map<K, V` is more likely an unfinished type.
    let is_value = |it: &Expr| !matches!(it, Expr::Binary(it) if matches!(it.op, BinOp::Lt(_)));
    if skip_whole::<Type>(input, |_| true) || skip_whole(input, is_value) {
        return Ok(());
    }
    let mut depth = 0_usize;
    while !input.is_empty() && (depth > 0 || !input.peek(Token![,])) {
        if input.parse::<Option<Token![->]>>()?.is_none() {
            let tree = input.parse()?;
            depth += usize::from(is_mark(&tree, '<'));
            depth = depth.saturating_sub(usize::from(is_mark(&tree, '>')));
            if depth == 0 && !matches!(tree, TokenTree::Punct(_)) && begins_assignment(input) {
                break;
            }
        }
    }
    Ok(())
}

/// Skips a `T` if it `fits`, and if the option ends after it.
fn skip_whole<T: Parse>(input: ParseStream<'_>, fits: fn(&T) -> bool) -> bool {
    let whole = |input: ParseStream<'_>| {
        let ends = fits(&input.parse()?)
            && (input.is_empty() || input.peek(Token![,]) || begins_assignment(input));
        ends.then_some(())
            .ok_or_else(|| input.error("expected `,`"))
    };
    attempt(input, whole).is_ok()
}

fn begins_assignment(input: ParseStream<'_>) -> bool {
    input.peek(Ident::peek_any) && input.peek2(Token![=]) && !input.peek2(Token![==])
}

/// Removes the group around the value of a metavariable. It is invisible for the compiler, and has
/// parentheses in rust-analyzer.
pub(crate) fn ungrouped(tokens: TokenStream) -> TokenStream {
    let mut trees = tokens.clone().into_iter();
    match (trees.next(), trees.next()) {
        (Some(TokenTree::Group(group)), None)
            if group.delimiter() == Delimiter::None
                || rust_analyzer::is_expanding() && is_parenthesized_value(&group) =>
        {
            ungrouped(group.stream())
        }
        _ => tokens,
    }
}

/// Returns true for parentheses around a single value, and false for a tuple.
fn is_parenthesized_value(group: &Group) -> bool {
    let mut inner = group.stream().into_iter().peekable();
    group.delimiter() == Delimiter::Parenthesis
        && inner.peek().is_some()
        && !inner.any(|tree| matches!(tree, TokenTree::Punct(comma) if comma.as_char() == ','))
}

/// Returns the token, if there is exactly one.
pub(crate) fn single(tokens: &TokenStream) -> Option<TokenTree> {
    let mut trees = tokens.clone().into_iter();
    match (trees.next(), trees.next()) {
        (Some(tree), None) => Some(tree),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quote::quote;

    fn texts(tokens: TokenStream) -> Vec<String> {
        pieces(tokens)
            .iter()
            .map(|entry| entry.tokens.to_string())
            .collect()
    }

    #[test]
    fn commas_of_generics_do_not_split() {
        assert_eq!(
            texts(quote!(Result<A, B>, error = Map<K, V>,)),
            ["Result < A , B >", "error = Map < K , V >"]
        );
        assert_eq!(texts(quote!(fn(A, B) -> C, x)), ["fn (A , B) -> C", "x"]);
    }

    #[test]
    fn commas_of_expressions_do_not_split() {
        assert_eq!(
            texts(quote!(mailbox = 1 << 6, a)),
            ["mailbox = 1 << 6", "a"]
        );
        assert_eq!(texts(quote!(N << 1, per = "1s")).len(), 2);
        assert_eq!(texts(quote!(most = most::<A, B>() << 1, a)).len(), 2);
        assert_eq!(texts(quote!(inspect = |a, b| c, d)).len(), 2);
    }

    #[test]
    fn unfinished_type_is_one_entry() {
        assert_eq!(texts(quote!(error = Map < K, V)).len(), 1);
        assert_eq!(texts(quote!(a: Map<fn() -> K, V>, b)).len(), 2);
    }

    #[test]
    fn missing_comma_splits() {
        assert_eq!(texts(quote!(a = B<C> d = 1 e = "f")).len(), 3);
        assert_eq!(
            texts(quote!(a 1 b = 5 s c = 2)),
            ["a 1", "b = 5 s", "c = 2"]
        );
    }

    #[test]
    fn entries_get_their_forms() {
        let forms: Vec<&str> = pieces(quote!(a, b =, c = 1, d(2), e::f, 5))
            .iter()
            .map(|entry| match entry.form {
                Form::Word => "word",
                Form::Missing => "missing",
                Form::Value(_) => "value",
                Form::List(_) => "list",
                Form::Other => "other",
            })
            .collect();
        assert_eq!(
            forms,
            ["word", "missing", "value", "list", "other", "other"]
        );
    }
}
