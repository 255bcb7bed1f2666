//! `impl Remote for Counter`, which encodes and decodes envelopes, and serde for the handle.
//!
//! All names of zctor-cluster come through one import, so that a wrong path is one error. Each use
//! of a type's codec is the same call, so that a type without serde is one error too.

use proc_macro2::{Literal, Span, TokenStream, TokenTree};
use quote::{quote, quote_spanned};

use super::durable::{durable, stored};
use super::locals::{local, phantom_arm, slots};
use super::replicated::replicated;
use super::vouch::{Vouching, and};
use super::worker::worker;
use crate::model::actor::{Actor, Ask, Field, Remote, Variant};
use crate::tokens;

pub(super) fn remote(actor: &Actor, vouching: &Vouching<'_>) -> Option<TokenStream> {
    let remote = actor.remote.as_ref()?;
    let cluster = &remote.codec;
    let at = cluster.clone().into_iter().last();
    let at = at.as_ref().map_or_else(Span::call_site, TokenTree::span);
    let private = quote_spanned!(at=> #cluster::__private);
    let format = match remote.evolvable {
        _ if remote.is_logged() => quote!(Logged),
        true => quote!(Evolvable),
        false => quote!(Compact),
    };
    let bounds = tokens::each(
        &remote.bounded,
        |ty| quote!(#ty: __zctor_cluster::Serialize + __zctor_cluster::DeserializeOwned,),
    );
    let clause = and(vouching.whole_clause(), bounds);
    let (parameters, protocol) = (actor.generics.parameters(), &actor.generics.actor);
    let methods = [
        schema(actor, remote),
        encode(actor),
        into_port(actor),
        decode(actor),
    ];
    let methods = tokens::each(&methods, |Method { signature, body }| {
        match remote.has_references {
            true => quote!(#signature { loop {} }),
            false => quote!(#signature { #body }),
        }
    });
    let tags = tokens::each(&actor.variants, |variant| {
        let (cfg, text, tag) = (&variant.cfg, &variant.text, variant.tag.as_ref()?);
        Some(quote!(#cfg (#text, #tag),))
    });
    let handle = (!remote.durable).then(|| handle(actor, &clause));
    let replicated = remote
        .raft
        .as_ref()
        .map(|raft| replicated(actor, raft, &clause));
    let durable = durable(actor, remote, &clause);
    let worker = worker(actor, remote, &clause);
    let clause = and(clause, stored(actor, remote));
    Some(quote! {
        use #private as __zctor_cluster;
        type __ZctorFormat = __zctor_cluster::#format;
        impl #parameters __zctor_cluster::Remote for #protocol #clause {
            const ZCTOR_TAGS: __zctor_cluster::Tags = &[#tags];
            #methods
        }
        #handle
        #replicated
        #durable
        #worker
    })
}

struct Method {
    signature: TokenStream,
    body: TokenStream,
}

fn field_codec(field: &Field) -> TokenStream {
    let ty = &field.ty;
    quote!(__zctor_cluster::field::<#ty, __ZctorFormat>())
}

fn reply_codec(Ask { answer, error, .. }: &Ask) -> TokenStream {
    match error {
        Some(error) => quote!(__zctor_cluster::fallible_reply::<#answer, #error, __ZctorFormat>()),
        None => quote!(__zctor_cluster::reply::<#answer, __ZctorFormat>()),
    }
}

fn envelope_type(actor: &Actor) -> TokenStream {
    let (envelope, arguments) = (&actor.names.envelope, actor.generics.arguments());
    quote!(#envelope #arguments)
}

fn schema(actor: &Actor, remote: &Remote) -> Method {
    let (schema, row, name) = (local("schema"), local("row"), &remote.tag);
    let variants = tokens::each(&actor.variants, |variant| {
        let (cfg, tag) = (&variant.cfg, variant.tag.as_ref()?);
        let fields = tokens::each(&variant.fields, |field| {
            let (cfg, tag, codec) = (&field.cfg, &field.tag, field_codec(field));
            quote!(#cfg { #row.field(#tag, #codec); })
        });
        let reply = variant.ask.iter().map(reply_codec);
        Some(quote!(#cfg { let #row = #schema.variant(#tag); #(#row.reply(#reply);)* #fields }))
    });
    Method {
        signature: quote!(fn schema() -> __zctor_cluster::Schema),
        body: quote! {
            let mut #schema = __zctor_cluster::Schema::new::<__ZctorFormat>(#name);
            #variants
            #schema
        },
    }
}

fn encode(actor: &Actor) -> Method {
    let (zp, envelope) = (&actor.names.private, &actor.names.envelope);
    let (value, out, writer) = (local("value"), local("out"), local("writer"));
    let arms = tokens::each(&actor.variants, |variant| {
        let (cfg, ident, text) = (&variant.cfg, &variant.ident, &variant.text);
        let Some(tag) = &variant.tag else {
            let error = quote!(__zctor_cluster::CodecError::internal(#text));
            return quote!(#cfg #envelope::#ident { .. } => #zp::Err(#error),);
        };
        let bindings = tokens::each(
            &variant.fields,
            |Field { cfg, slot, .. }| quote!(#cfg ref #slot,),
        );
        let fields = tokens::each(&variant.fields, |field| {
            let (Field { cfg, tag, slot, .. }, codec) = (field, field_codec(field));
            quote!(#cfg { #writer.field(#tag, #codec, #slot)?; })
        });
        quote! {
            #cfg #envelope::#ident { #bindings .. } => {
                let #writer = &mut __zctor_cluster::Writer::<'_, __ZctorFormat>::begin(#tag, #out)?;
                #fields
                #zp::Ok(())
            }
        }
    });
    let (ty, phantom) = (envelope_type(actor), phantom_arm(actor, &quote!(#envelope)));
    Method {
        signature: quote! {
            fn encode(#value: &#ty, #out: &mut #zp::Vec<__zctor_cluster::u8>)
                -> #zp::Result<(), __zctor_cluster::CodecError>
        },
        body: quote!(match *#value { #arms #phantom }),
    }
}

fn into_port(actor: &Actor) -> Method {
    let envelope = &actor.names.envelope;
    let (value, port, ports) = (local("value"), local("port"), local("ports"));
    let arms = tokens::each(&actor.variants, |variant| {
        let (cfg, ident) = (&variant.cfg, &variant.ident);
        match variant
            .tag
            .as_ref()
            .and(variant.ask.as_ref())
            .map(reply_codec)
        {
            Some(codec) => quote! {
                #cfg #envelope::#ident { #port, .. } => __ZctorPorts::take(#ports, #port, #codec),
            },
            None => quote!(#cfg #envelope::#ident { .. } => {}),
        }
    });
    let (ty, phantom) = (envelope_type(actor), phantom_arm(actor, &quote!(#envelope)));
    Method {
        signature: quote! {
            fn into_port<__ZctorPorts: __zctor_cluster::PortSink>(#value: #ty, #ports: &mut __ZctorPorts)
        },
        body: quote!(match #value { #arms #phantom }),
    }
}

fn decode(actor: &Actor) -> Method {
    let (zp, text, ty) = (
        &actor.names.private,
        &actor.names.text,
        envelope_type(actor),
    );
    let (bytes, ports, reader) = (local("bytes"), local("ports"), local("reader"));
    let arms = tokens::each(&actor.variants, |variant| decode_variant(actor, variant));
    let logged = actor.remote.as_ref().is_some_and(Remote::is_logged);
    let committed =
        logged.then(|| quote!(#reader.set_committed(__ZctorPorts::is_committed(#ports));));
    Method {
        signature: quote! {
            fn decode<__ZctorPorts: __zctor_cluster::PortSource>(
                #bytes: &[__zctor_cluster::u8],
                #ports: &mut __ZctorPorts,
            ) -> #zp::Result<#ty, __zctor_cluster::CodecError>
        },
        body: quote! {
            let #reader = &mut __zctor_cluster::Reader::<'_, __ZctorFormat>::begin(#bytes)?;
            #committed
            match #reader.tag() {
                #arms
                _ => #zp::Err(#reader.unknown(#text)),
            }
        },
    }
}

/// Returns the match arm for the variant's tag, if it has one.
fn decode_variant(actor: &Actor, variant: &Variant) -> Option<TokenStream> {
    let tag = Literal::byte_string(variant.tag.as_ref()?.as_bytes());
    let (zp, envelope) = (&actor.names.private, &actor.names.envelope);
    let (port, ports, reader) = (local("port"), local("ports"), local("reader"));
    let reads = tokens::each(&variant.fields, |field| {
        let (
            Field {
                cfg, tag, slot, ty, ..
            },
            codec,
        ) = (field, field_codec(field));
        let default = match &field.default {
            Some(value) if value.is_empty() => {
                quote!(Some(<#ty as __zctor_cluster::Default>::default))
            }
            Some(value) => quote!(Some(|| -> #ty { #value })),
            None => quote!(None),
        };
        quote!(#cfg let #slot = #reader.field(#tag, #codec, #zp::#default)?;)
    });
    let (cfg, ident, hidden) = (
        &variant.cfg,
        &variant.ident,
        super::hidden_fields::values(actor, variant),
    );
    let fields = slots(&variant.fields, |field| &field.slot);
    let reply = variant.ask.iter().map(reply_codec);
    Some(quote! {
        #cfg #tag => {
            #reads
            #reader.end()?;
            #zp::Ok(#envelope::#ident { #hidden #fields #(#port: __ZctorPorts::make(#ports, #reply))* })
        }
    })
}

fn handle(actor: &Actor, clause: &TokenStream) -> TokenStream {
    let (zp, handle, format) = (&actor.names.private, &actor.names.handle, local("format"));
    let (parameters, arguments) = (&actor.generics.bounded, actor.generics.arguments());
    quote! {
        impl<#(#parameters),*> __zctor_cluster::Serialize for #handle #arguments #clause {
            fn serialize<__ZctorTo: __zctor_cluster::Serializer>(&self, #format: __ZctorTo)
                -> #zp::Result<__ZctorTo::Ok, __ZctorTo::Error>
            {
                __zctor_cluster::serialize_handle(&self.actor, #format)
            }
        }
        impl<'__zctor_de, #(#parameters),*> __zctor_cluster::Deserialize<'__zctor_de> for #handle #arguments #clause {
            fn deserialize<__ZctorFrom: __zctor_cluster::Deserializer<'__zctor_de>>(#format: __ZctorFrom)
                -> #zp::Result<Self, __ZctorFrom::Error>
            {
                #zp::Ok(Self { actor: __zctor_cluster::deserialize_handle(#format)? })
            }
        }
    }
}
