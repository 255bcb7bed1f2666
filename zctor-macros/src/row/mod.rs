//! `#[derive(Row)]` of zctor-durable. It checks the names; that crate finds the types of the columns.

mod expand;
mod model;
mod options;
mod parse;

use proc_macro2::TokenStream;

use crate::diag::Report;

pub(crate) fn derive(item: TokenStream) -> TokenStream {
    let item = match syn::parse2(item) {
        Ok(item) => item,
        Err(error) => return error.to_compile_error(),
    };
    let mut report = Report::new();
    let row = parse::row(&item, &mut report);
    report.emit_with(expand::row(&item, &row))
}
