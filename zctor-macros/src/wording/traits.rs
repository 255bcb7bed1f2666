//! The compiler's messages for a state that does not implement a generated trait. The compiler
//! replaces `{Self}`.

pub(crate) struct Unimplemented {
    pub(crate) message: String,
    pub(crate) label: String,
    pub(crate) note: String,
}

fn label(interface: &str) -> String {
    format!("`{interface}` is not implemented for `{{Self}}`")
}

/// For the trait of the handlers.
pub(crate) fn handlers(interface: &str, actor: &str) -> Unimplemented {
    Unimplemented {
        message: format!("`{{Self}}` does not handle the messages of `{actor}`"),
        label: label(interface),
        note: format!(
            "the type of a state needs a `#[handlers] impl {interface}`; give a future of the state to `{actor}::spawn_from`, and an async factory to `{actor}::child_from`"
        ),
    }
}

/// For the trait of a `#[part]`.
pub(crate) fn part(part: &str, actor: &str) -> Unimplemented {
    Unimplemented {
        message: format!("`{{Self}}` lacks the part `{part}` of `{actor}`"),
        label: label(part),
        note: format!(
            "write `#[handlers({actor})] impl {part} for {{Self}}`, with a handler for each variant that has `#[part({part})]`"
        ),
    }
}

/// The notes for the handlers of a keyed actor. `{Self}` may be the future of an async factory, so they
/// do not advise an impl for it.
pub(crate) fn of_factory(interface: &str, actor: &str, is_durable: bool) -> [String; 2] {
    let instead = match is_durable {
        true => "the factory cannot be async: start with an empty state, and fill it in a handler or with a job".to_owned(),
        false => format!("for an async factory, use `{actor}::keyed_from`, or `build_from` of the builder, and let the future return `Ok(state)`"),
    };
    [
        format!("the factory must return a state that has a `#[handlers] impl {interface}`"),
        instead,
    ]
}

/// The note for the handlers of a worker. `{Self}` may be a factory.
pub(crate) fn of_worker(interface: &str, actor: &str) -> [String; 1] {
    [format!(
        "`{actor}::worker` takes the state itself and no factory; its type needs a `#[handlers] impl {interface}`"
    )]
}

/// For the trait of the factories.
pub(crate) fn factories(factories: &str, supervisor: &str) -> Unimplemented {
    Unimplemented {
        message: format!("`{{Self}}` does not make the children of `{supervisor}`"),
        label: label(factories),
        note: format!(
            "write `impl {factories} for {{Self}}`, with a factory for each `#[child]` of `{supervisor}`"
        ),
    }
}
