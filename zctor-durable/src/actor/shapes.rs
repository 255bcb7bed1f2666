//! Hands the decoders of a started enum to `shapes/`. The generic code is compiled for each enum of a test.

use std::sync::Arc;

use zctor::extend::Applier;
use zctor::extend::guard::{lock, plain};
use zctor::{HandledBy, System};
use zctor_codec::{CodecError, HeldReply, Remote, Schema, decode_value};

use super::shared::KindState;
use super::traits::{DurableActor, tables_of};
use super::typed::{Factory, check_key, view_computer};
use crate::changes::shapes::observed::{Program, StoredTypes};
use crate::format::bounds::DurableState;
use crate::format::json;
use crate::format::repack::repack;

pub(crate) fn register(
    kind: &Arc<KindState>,
    program: Box<dyn Fn(System, Arc<KindState>) -> Option<Program> + Send + Sync>,
) {
    // The kind owns the list `programs`, so a strong reference in it would be a cycle.
    let weak = Arc::downgrade(kind);
    let make = move || {
        let kind = weak.upgrade()?;
        program(kind.engine.system.clone(), kind)
    };
    lock(&kind.parts.shapes.programs).push(Arc::new(make));
}

pub(crate) fn of_messages<P: Remote>(system: System, kind: Arc<KindState>) -> Program {
    let applier = Applier::<P>::new(&system, P::NAME);
    Program {
        name: Arc::clone(&kind.name),
        variants: P::VARIANTS,
        tags: zctor_codec::tags::<P>(),
        schema: P::schema,
        repack: Box::new(move |bytes| {
            let (message, reply) =
                HeldReply::decode_message::<P>(bytes, Some(applier.actor()), true)?;
            let mut written = Vec::new();
            P::encode(&message, &mut written).map_err(text)?;
            Ok((written, reply))
        }),
        tables: Arc::clone(&kind.tables),
        stored: None,
    }
}

pub(crate) fn of_actor<P, S>(
    system: System,
    kind: Arc<KindState>,
    factory: Factory<P::Key, S>,
) -> Program
where
    P: DurableActor + HandledBy<S>,
    S: DurableState,
{
    let mut program = of_messages::<P>(system.clone(), Arc::clone(&kind));
    // The file has the declared columns, whatever the simulated database has made of them.
    if let Ok(declared) = tables_of::<P>() {
        program.tables = Arc::new(declared);
    }
    let (loader, creator) = (Arc::clone(&kind), Arc::clone(&kind));
    program.stored = Some(StoredTypes {
        repack_key: repack::<P::Key>,
        key_text: |bytes| {
            Ok(json::encode_key::<P::Key>(&decode_value(bytes).map_err(text)?)?.to_string())
        },
        check_key: check_key::<P::Key>,
        repack_state: repack::<S>,
        state_text: |bytes| json::encode_value::<S>(&decode_value(bytes).map_err(text)?),
        state_schema: Schema::of_value::<S>,
        // Decodes without keeping unknown fields. A field that this release has removed would otherwise survive the
        // reload, and the check would not report that the program has lost it.
        reload: Box::new(move |row| committed(&loader, &loader.decode_with::<S>(row, false)?.0)),
        new_state: Box::new(move |key| {
            committed(&creator, &factory(json::decode_key::<P::Key>(key)?))
        }),
        keeps_unknown_fields: kind.settings.keeps_unknown_fields,
        version: kind.settings.version,
        view: Box::new(move |at| view_computer::<P, S>(&system, Arc::clone(&kind), at)),
    });
    program
}

/// Returns the text that a command would store for a state, without its marks.
fn committed<S: DurableState>(kind: &KindState, state: &S) -> Result<String, String> {
    Ok(json::unmarked(&kind.encode(state, None)?.0.json).into_owned())
}

fn text(error: CodecError) -> String {
    plain(&error)
}
