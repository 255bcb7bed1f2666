//! `impl Row for Step`, and a constant for each index.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;
use syn::DeriveInput;

use super::model::{Field, Index, Row};
use crate::tokens;

pub(super) fn row(item: &DeriveInput, row: &Row) -> TokenStream {
    let (name, root, table) = (&item.ident, &row.root, &row.table);
    let (parameters, arguments, clause) = item.generics.split_for_impl();
    let [describe, write, read] = match row.is_sound {
        true => bodies(row),
        false => [quote!(), quote!(loop {}), quote!(loop {})],
    };
    // A generic type was reported, and may lack the bounds of the trait.
    let bounds = (!row.is_sound).then(|| quote!(where Self: __zctor::Send + 'static,));
    let own_bounds = clause
        .filter(|_| !row.is_sound)
        .map(|clause| &clause.predicates);
    let constants = row.indexes.iter().enumerate();
    let constants = tokens::concat(constants.map(|(at, index)| constant(root, at, index)));
    quote! {
        const _: () = {
            use #root::__private::row as __zctor;
            #[automatically_derived]
            impl #parameters #root::Row for #name #arguments #bounds #own_bounds {
                const TABLE: &'static __zctor::str = #table;
                fn zctor_describe(__zctor_row: &mut __zctor::Description) { #describe }
                fn zctor_write(&self, __zctor_row: &mut __zctor::Writer<'_>) -> __zctor::Result<()> { #write }
                fn zctor_read(__zctor_row: &mut __zctor::Reader<'_>) -> __zctor::Result<Self> { #read }
            }
            impl #parameters #name #arguments #clause { #constants }
        };
    }
}

/// All bodies reach a type through the same call, so the compiler merges their errors into one.
fn bodies(row: &Row) -> [TokenStream; 3] {
    let [mut describe, mut write, mut read] = [quote!(), quote!(), quote!()];
    for Field { ident, column, ty } in &row.fields {
        let field = quote!(__zctor::field::<#ty>());
        describe.extend(quote!(__zctor_row.column(#field, #column);));
        write.extend(quote!(__zctor_row.write(#field, &self.#ident)?;));
        read.extend(quote!(#ident: __zctor_row.read(#field)?,));
    }
    for index in &row.indexes {
        let columns = tokens::with_commas(&index.fields, |field| &field.column);
        describe.extend(quote!(__zctor_row.index(&[#columns]);));
    }
    [
        describe,
        quote!(#write __zctor::Result::Ok(())),
        quote!(__zctor::Result::Ok(Self { #read })),
    ]
}

/// Its span is the macro's, so no lint reports that it is unused, or that a field's type is private.
fn constant(root: &TokenStream, at: usize, index: &Index) -> TokenStream {
    let name = Ident::new(&index.constant, Span::call_site());
    let types = index
        .fields
        .iter()
        .rfold(quote!(()), |rest, Field { ty, .. }| quote!((#ty, #rest)));
    let columns = Vec::from_iter(index.fields.iter().map(|field| &*field.column));
    let doc = format!("The index on `({})`.", columns.join(", "));
    quote! {
        #[doc = #doc]
        pub const #name: #root::Index<Self, #types> = __zctor::index(#at);
    }
}
