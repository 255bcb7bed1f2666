//! Checks that remote actors change nothing for local ones.

use quote::quote;

use crate::pipeline::actor;

#[test]
fn local_enum_keeps_attributes_of_other_macros() {
    let item = quote! {
        #[derive(Other)]
        #[tag(u8)]
        #[remote]
        enum Counter {
            #[tag(1)]
            Add(#[tag(2)] #[default] #[serde(skip)] i64)
        }
    };
    let output = actor(quote!(), item.clone()).to_string();
    assert!(output.starts_with(&item.to_string()), "{output}");
    assert!(!output.contains("cluster"), "{output}");
}

#[test]
fn local_expansion_has_nothing_of_a_remote_one() {
    let item = quote!(
        enum Counter {
            Add(i64),
            #[reply(i64)]
            Get,
        }
    );
    let local = actor(quote!(), item.clone()).to_string();
    let remote = actor(quote!(remote(crate = nodes)), item).to_string();
    for word in ["nodes", "cluster", "Serialize", "AskDeadline"] {
        assert!(remote.contains(word) && !local.contains(word), "{word}");
    }
}
