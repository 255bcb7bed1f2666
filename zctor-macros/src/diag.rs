//! Error messages, and the report that collects them.

use std::fmt;

use proc_macro2::{Span, TokenStream};
use quote::ToTokens;
use syn::Type;

use crate::editor::rust_analyzer;
use crate::tokens;

/// An error message: what is wrong, how to fix it, and the reason for the rule.
#[derive(Debug)]
pub(crate) struct Message {
    what: String,
    lines: Vec<(&'static str, String)>,
}

impl Message {
    pub(crate) fn new(what: impl Into<String>) -> Self {
        Message {
            what: what.into(),
            lines: Vec::new(),
        }
    }

    /// Adds a fix, if possible as text that can be pasted.
    pub(crate) fn help(mut self, line: impl Into<String>) -> Self {
        self.lines.push(("help", line.into()));
        self
    }

    /// Like [`help`](Self::help), if there is a fix.
    pub(crate) fn maybe_help(self, line: Option<String>) -> Self {
        match line {
            Some(line) => self.help(line),
            None => self,
        }
    }

    /// Adds the reason for the rule.
    pub(crate) fn note(mut self, line: impl Into<String>) -> Self {
        self.lines.push(("note", line.into()));
        self
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.what)?;
        for (at, (kind, line)) in self.lines.iter().enumerate() {
            let lead = if at == 0 { "\n\n" } else { "\n" };
            write!(f, "{lead}= {kind}: {line}")?;
        }
        Ok(())
    }
}

/// Collects all errors of one macro call. Panics in debug builds if it is dropped without being
/// emitted.
#[derive(Debug)]
pub(crate) struct Report {
    errors: Vec<syn::Error>,
    /// Errors with a `#[cfg]`, which only some builds have.
    conditional: TokenStream,
    emitted: bool,
}

impl Report {
    pub(crate) fn new() -> Self {
        Report {
            errors: Vec::new(),
            conditional: TokenStream::new(),
            emitted: false,
        }
    }

    /// Returns a report that is never emitted, for parsing an attribute as what it was probably
    /// meant to be.
    pub(crate) fn discarded() -> Self {
        Report {
            errors: Vec::new(),
            conditional: TokenStream::new(),
            emitted: true,
        }
    }

    /// Adds an error that covers all of `tokens`.
    pub(crate) fn on(&mut self, tokens: impl ToTokens, message: Message) {
        self.errors.push(syn::Error::new_spanned(tokens, message));
    }

    /// Adds an error at one span.
    pub(crate) fn at(&mut self, span: Span, message: Message) {
        self.errors.push(syn::Error::new(span, message));
    }

    /// Adds an error at one span, for the builds in which all `#[cfg]` attributes of `conditions` hold.
    pub(crate) fn at_if(&mut self, conditions: TokenStream, span: Span, message: Message) {
        if conditions.is_empty() {
            return self.at(span, message);
        }
        let error = syn::Error::new(span, message).to_compile_error();
        self.conditional.extend([conditions, error]);
    }

    /// Adds an error of the Rust parser.
    pub(crate) fn syntax(&mut self, error: syn::Error) {
        self.errors.push(error);
    }

    /// Returns the latest error as a type. The compiler shows the error once, and does not report
    /// anything else that involves the type.
    pub(crate) fn latest_error_type(&self) -> Type {
        match self.errors.last() {
            Some(error) => error_type(error),
            None => Type::Verbatim(quote::quote!(())),
        }
    }

    /// Returns `output` together with all errors.
    pub(crate) fn emit_with(mut self, output: TokenStream) -> TokenStream {
        self.emitted = true;
        let errors = tokens::each(&self.errors, syn::Error::to_compile_error);
        // While a word is completed, the length of the error messages changes. An editor needs all
        // tokens before the word unchanged, so the errors come last.
        let (mut first, second) = match rust_analyzer::is_expanding() {
            true => (output, errors),
            false => (errors, output),
        };
        first.extend([second, std::mem::take(&mut self.conditional)]);
        first
    }
}

/// Returns a type that reports the error.
pub(crate) fn error_type(error: &syn::Error) -> Type {
    // rust-analyzer would show the error at each use of the type. It reports nothing for an
    // inferred type.
    if rust_analyzer::is_expanding() {
        return Type::Verbatim(quote::quote!(_));
    }
    // As a type by itself, the compiler would take the macro call for `()`.
    let error = error.to_compile_error();
    Type::Verbatim(quote::quote!([(); #error]))
}

impl Drop for Report {
    fn drop(&mut self) {
        debug_assert!(
            self.emitted || std::thread::panicking(),
            "a report of mistakes was dropped unread"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notes_follow_the_message_after_an_empty_line() {
        let message = Message::new("what").help("this").note("why");
        assert_eq!(message.to_string(), "what\n\n= help: this\n= note: why");
    }

    #[test]
    fn errors_come_before_the_output() {
        let mut report = Report::new();
        report.at(Span::call_site(), Message::new("wrong"));
        let all = report
            .emit_with(quote::quote!(
                struct Kept;
            ))
            .to_string();
        assert!(
            all.contains("wrong") && all.ends_with("struct Kept ;"),
            "{all}"
        );
    }
}
