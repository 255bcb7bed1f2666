//! The hook `ready`: not async, and with another signature than handlers.

use proc_macro2::{Delimiter, Group, TokenStream};
use quote::quote;
use syn::{FnArg, ReceiverKind, ReturnType, Type, parse_quote};

use super::context::{is_context, last_name};
use crate::diag::Report;
use crate::syntax::Function;
use crate::wording::handlers as say;

/// Reports errors in the signature, and corrects it.
pub(super) fn ready(
    mut function: Function,
    generic: Option<TokenStream>,
    private: &TokenStream,
    protocol: &Type,
    report: &mut Report,
) -> Function {
    let kind = format!("{}Kind", last_name(protocol));
    let mut sound = true;
    if let Some(at) = generic {
        report.on(at, say::ready_generic(&kind));
        function.sig.generics = Default::default();
        sound = false;
    }
    if let Some(token) = function.sig.asyncness.take() {
        report.at(token.span, say::ready_async(&kind));
        sound = false;
    }
    let name = function.sig.ident.span();
    let mut inputs = function.sig.inputs.iter();
    let next = match inputs.next() {
        Some(FnArg::Receiver(receiver)) => {
            if !matches!(&receiver.kind, ReceiverKind::Reference(_, _, None)) {
                report.on(receiver, say::ready_receiver());
                sound = false;
            }
            inputs.next()
        }
        first => {
            report.at(name, say::no_receiver("ready"));
            sound = false;
            first
        }
    };
    match next {
        Some(input) if is_context(input) => {
            report.on(input, say::ready_context(&kind));
            sound = false;
        }
        Some(_) => {}
        None => {
            report.at(name, say::ready_without_kind(&kind));
            sound = false;
        }
    }
    for input in inputs {
        let message = if is_context(input) {
            say::ready_context(&kind)
        } else {
            say::ready_with_more(&kind)
        };
        report.on(input, message);
        sound = false;
    }
    if matches!(function.sig.output, ReturnType::Default) {
        report.at(name, say::ready_without_answer(&kind));
        sound = false;
    }
    if !sound {
        // The original body may use parameters that the corrected signature does not have.
        function.sig.inputs = parse_quote!(&self, _: <#protocol as #private::Protocol>::Kind);
        function.sig.output = parse_quote!(-> #private::bool);
        function.body = Group::new(Delimiter::Brace, quote!(loop {}));
    }
    function
}
