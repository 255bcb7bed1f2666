//! The code that `durable` generates, and the handlers that can await.

use proc_macro2::TokenStream;
use quote::quote;

use crate::pipeline;

/// Returns the tokens without spaces.
fn text(tokens: TokenStream) -> String {
    tokens.to_string().replace(' ', "")
}

fn wallet(options: TokenStream) -> String {
    let item = quote! { #[tag("Purse")] enum Wallet { Pay(u8), #[internal] Expire } };
    text(pipeline::actor(
        quote!(durable(crate = stored), key = u8, #options),
        item,
    ))
}

#[test]
fn tell_becomes_an_ask_unless_it_is_internal() {
    let output = wallet(quote!());
    assert!(!output.contains("compile_error"), "{output}");
    assert!(output.contains("Style::Tuple,true)"), "{output}");
    assert!(output.contains("Style::Unit,false)"), "{output}");
}

#[test]
fn internal_variant_is_decoded_and_handle_has_no_serde() {
    let output = wallet(quote!());
    assert!(output.contains("b\"Expire\"=>"), "{output}");
    assert!(output.contains("str=\"Purse\""), "{output}");
    assert!(!output.contains("serialize_handle"), "{output}");
}

#[test]
fn defaults_apply_only_without_their_options() {
    let plain = wallet(quote!());
    let given = wallet(quote!(
        idle = "1s",
        max_active = 5,
        mailbox = unbounded,
        timeout = "2s"
    ));
    for default in ["new(120u64", "100_000", "bounded(1024", "new(30u64"] {
        assert!(plain.contains(default), "{default}");
        assert!(!given.contains(default), "{default}");
    }
}

#[test]
fn other_enum_has_no_attachment() {
    let output = text(pipeline::actor(
        quote!(),
        quote! { enum Room { Say(String) } },
    ));
    assert!(!output.contains("ttachment"), "{output}");
}

#[test]
fn handlers_are_listed_only_if_one_can_await() {
    let handlers = |more: TokenStream| {
        let item = quote! { impl WalletActor for State { fn pay(&mut self) {} #more } };
        text(pipeline::handlers(quote!(), item))
    };
    assert!(
        !handlers(quote!(
            async fn on_start(&mut self) {}
        ))
        .contains("Awaiting")
    );
    assert!(
        handlers(quote!(
            async fn r#try(&mut self) {}
        ))
        .contains("Only(&[\"try\",])")
    );
    assert!(handlers(quote!(more!();)).contains("Except(&[\"pay\",])"));
}

#[test]
fn view_attribute_of_another_derive_stays_in_a_local_actor() {
    let item = quote! { #[derive(Render)] enum Page { #[view(wide)] Show } };
    let output = text(pipeline::actor(quote!(), item));
    assert!(
        output.contains("#[view(wide)]") && !output.contains("compile_error"),
        "{output}"
    );
}

#[test]
fn view_has_version_1_unless_it_names_another() {
    let item = quote! { enum Order { #[view] #[reply(Vec<A>)] Old, #[view(version = 2)] #[reply(Vec<B>)] New } };
    let output = text(pipeline::actor(
        quote!(durable(crate = stored), key = u8),
        item,
    ));
    assert!(
        output.contains("Old{},1u32") && output.contains("New{},2u32"),
        "{output}"
    );
}

#[test]
fn row_with_more_than_90_fields_is_one_error() {
    for (count, errors) in [(90_u32, 0), (91, 1), (300, 1)] {
        let names = (0..count).map(|at| quote::format_ident!("field_{at}"));
        let item = quote! { #[row(table = "wide")] struct Wide { #(#names: u8),* } };
        assert_eq!(
            text(crate::row::derive(item))
                .matches("compile_error")
                .count(),
            errors
        );
    }
}
