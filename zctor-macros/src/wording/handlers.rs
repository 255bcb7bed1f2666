//! Error messages of `#[handlers]` and the functions under it.

use super::near::nearest;
use crate::diag::Message;

pub(crate) fn unread(name: &str, actor: &str) -> Message {
    let role = role(name);
    let form = match role {
        "hook" => hook(name, actor),
        _ => format!("fn {name}(&mut self, field: Type, ctx: &mut Context<{actor}>) -> Answer"),
    };
    Message::new(format!("the {role} `{name}` cannot be read"))
        .help(format!("a {role} reads `{form} {{ … }}`"))
        .note(
            "the compiler has said what is wrong with it; the other handlers are there all the same",
        )
}

pub(crate) fn not_an_impl(what: &str) -> Message {
    Message::new(format!(
        "`#[handlers]` goes on the impl of an actor's trait, not on {what}"
    ))
    .help("write `#[handlers] impl CounterActor for State { … }` for an actor `Counter`")
}

pub(crate) fn inherent_impl(state: &str) -> Message {
    Message::new("`#[handlers]` goes on the impl of an actor's trait, and this impl has no trait")
        .help(format!(
            "write `impl CounterActor for {state}` for an actor `Counter`"
        ))
        .note("shared logic goes in plain methods, in an impl without `#[handlers]`")
}

pub(crate) fn handlers_twice() -> Message {
    Message::new("`#[handlers]` is given twice").help("remove one of the two")
}

pub(crate) fn unknown_argument(text: &str, name: &str, value: Option<&str>) -> Message {
    let message = Message::new(format!("unknown argument `{text}` of `#[handlers]`"));
    let help = match (name, value) {
        (name, Some(value)) if names_the_protocol(name) => {
            Some(format!("write `#[handlers({value})]`"))
        }
        _ => {
            let near = means_inspect(name).then_some("inspect");
            let near = near.or_else(|| nearest(name, &["crate"]));
            near.map(|near| format!("did you mean `{near}`?"))
        }
    };
    message
        .maybe_help(help)
        .help("the arguments of `#[handlers]` are the actor's enum, as in `#[handlers(Counter)]`, `inspect` and `crate = path`")
}

/// Returns true if an argument of that name probably names the actor.
pub(crate) fn names_the_protocol(name: &str) -> bool {
    matches!(name, "protocol" | "actor" | "for" | "message" | "enum")
}

/// Returns true if a word is probably meant as `inspect`, and not as the name of an enum.
pub(crate) fn means_inspect(name: &str) -> bool {
    let is_near = name != "inspect" && nearest(name, &["inspect"]).is_some();
    name.starts_with(char::is_lowercase) && is_near || matches!(name, "debug" | "inspectable")
}

pub(crate) fn inspect_without_function(path: Option<&str>) -> Message {
    let path = path.unwrap_or("path::to::function");
    Message::new("`inspect` takes the path of a function, or no value")
        .help(format!(
            "write `inspect = {path}`, or `inspect` alone to use `Debug`"
        ))
        .note("the function is a `fn(&State, &mut dyn fmt::Write) -> fmt::Result`")
}

pub(crate) fn inspect_by_debug() -> Message {
    Message::new("`inspect` needs no value to use `Debug`").help("write `inspect` alone")
}

pub(crate) fn inspect_by_serde() -> Message {
    Message::new("`inspect` uses serde through a function")
        .help("write `inspect = zctor_inspector::json`")
}

pub(crate) fn root_without_path() -> Message {
    Message::new("`crate` needs a value").help("write `crate = path::to::zctor`")
}

pub(crate) fn protocol_twice() -> Message {
    Message::new("the actor's enum is given twice").help("remove one of the two")
}

pub(crate) fn not_an_actor_trait(name: &str, state: &str) -> Message {
    Message::new(format!(
        "the name of the trait `{name}` does not tell which actor it belongs to"
    ))
    .help(format!(
        "if `{name}` is the actor's enum, write `impl {name}Actor for {state}`"
    ))
    .help("if it is a `#[part]` or a trait of another name, name the actor's enum: `#[handlers(Counter)]`")
    .note("without that, the actor of `CounterActor` is `Counter`")
}

/// The macro does not see the enum, so the help guesses its name from the name of the trait or of the state.
pub(crate) fn trait_as_protocol(name: &str, generics: &str, state: &str) -> Message {
    let stems = [name.strip_suffix("Actor"), state.strip_suffix("State")];
    let mut stems = stems.into_iter().flatten();
    let actor = stems.find(|stem| !stem.is_empty()).unwrap_or("Counter");
    let help = match actor == name {
        true => format!(
            "if the enum is `{name}`, implement `{name}Actor{generics}`; otherwise name the enum here"
        ),
        false => format!("if the enum is `{actor}`, write `#[handlers({actor}{generics})]`"),
    };
    Message::new(format!(
        "`#[handlers]` takes the actor's enum, but `{name}` is the trait of this impl"
    ))
    .help(help)
    .note("the name in `#[part(…)]` is a trait, so it goes only after `impl`")
}

pub(crate) fn factories(name: &str) -> Message {
    Message::new(format!("the factories of `{name}` are no handlers"))
        .help("remove `#[handlers]`")
        .note("a supervisor's messages, if it has any, have their handlers in an impl of their own")
}

pub(crate) fn state_that_borrows(written: &str) -> Message {
    Message::new(format!(
        "the state of an actor cannot borrow: `{written}` is not allowed"
    ))
    .help("let it own its data, as in `String` for `&str`, or share it in an `Arc`")
    .note("the actor lives until it is stopped, and may run on any thread")
}

pub(crate) fn state_by_reference(written: &str, owned: &str) -> Message {
    Message::new(format!(
        "the state of an actor is a value of its own, not a `{written}`"
    ))
    .help(format!(
        "write `{owned}`, and give the state itself to `spawn`"
    ))
    .note("the actor lives until it is stopped, and may run on any thread")
}

pub(crate) fn self_by_value() -> Message {
    Message::new("a handler cannot take the state by value")
        .help("write `&mut self`, or `&self` for a handler that only reads")
        .note("the state belongs to the actor, and is needed for its next message")
}

pub(crate) fn self_with_type() -> Message {
    Message::new("a handler takes the state as `&mut self` or `&self`").help("write `&mut self`")
}

pub(crate) fn no_receiver(name: &str) -> Message {
    let receiver = if name == "ready" {
        "&self"
    } else {
        "&mut self"
    };
    Message::new(format!(
        "the {} `{name}` does not take the state",
        role(name)
    ))
    .help(format!("write `fn {name}({receiver}, …)`"))
    .note("a function that is not a handler goes in an impl without `#[handlers]`")
}

pub(crate) fn constructor(name: &str) -> Message {
    Message::new(format!(
        "`{name}` makes a state, and is no handler of a message"
    ))
    .help(format!(
        "move `{name}` to an impl of the state's own, without `#[handlers]`"
    ))
}

/// Returns the signature of a hook.
fn hook(name: &str, actor: &str) -> String {
    let previous = match name {
        "on_restart" => "previous: Exit, ",
        _ => "",
    };
    format!("fn {name}(&mut self, {previous}ctx: &mut Context<{actor}>)")
}

fn write_hook(name: &str, actor: &str) -> String {
    format!("write `{} {{ … }}`", hook(name, actor))
}

pub(crate) fn hook_with_a_state(name: &str, actor: &str) -> Message {
    Message::new(format!(
        "the hook `{name}` gets the state, and does not make one"
    ))
    .help(write_hook(name, actor))
    .help(format!(
        "what the actor starts with is given to `{actor}::spawn(&system, state)`"
    ))
}

pub(crate) fn hook_without_the_state(name: &str, actor: &str) -> Message {
    Message::new(format!("the hook `{name}` does not take the state")).help(write_hook(name, actor))
}

pub(crate) fn hook_with_an_answer(name: &str, written: &str) -> Message {
    Message::new(format!(
        "the hook `{name}` returns nothing, not a `{written}`"
    ))
    .help("write `-> Result<(), E>` if it may fail: an error ends the actor")
}

pub(crate) fn hook_with_more(name: &str, actor: &str) -> Message {
    let takes = match name {
        "on_restart" => "an `Exit` and the context, and nothing else",
        _ => "the context, and nothing else",
    };
    Message::new(format!("the hook `{name}` takes {takes}")).help(write_hook(name, actor))
}

pub(crate) fn hook_with_less(name: &str, actor: &str) -> Message {
    Message::new(format!(
        "the hook `{name}` takes an `Exit` that tells how the last state ended"
    ))
    .help(write_hook(name, actor))
    .help("a parameter that is not used may have a `_` in front of its name")
}

/// For `self` in a future or closure that outlives the handler. `field` is the field that is used.
pub(crate) fn escaping_self(callee: &str, field: Option<&str>) -> Message {
    let help = match field {
        Some(field) => {
            format!(
                "write `let {field} = self.{field}.clone();` before it, and use `{field}` in it"
            )
        }
        None => "take what it needs out of `self` before it".to_owned(),
    };
    let back = (!callee.ends_with(".pipe")).then(|| {
        "`ctx.pipe(future, Message)` brings a result back, as a message that can change the state"
            .to_owned()
    });
    Message::new(format!(
        "`self` cannot be used in what is given to `{callee}`"
    ))
    .help(help)
    .maybe_help(back)
    .note("it runs concurrently with the handler of the next message, which needs the state")
}

pub(crate) fn one_for_all(name: &str, protocol: &str) -> Message {
    Message::new(format!(
        "`{name}` handles no message: each variant of `{protocol}` has a handler of its own"
    ))
    .help("write a method for each, as in `fn add(&mut self, by: i64)` for `Add { by: i64 }`")
}

/// Returns whether a function of that name is a hook or a handler, as a word for messages.
fn role(name: &str) -> &'static str {
    match name {
        "on_start" | "on_restart" | "on_stop" | "ready" => "hook",
        _ => "handler",
    }
}

fn ready_is(kind: &str) -> String {
    format!("write `fn ready(&self, next: {kind}) -> bool`")
}

pub(crate) fn ready_async(kind: &str) -> Message {
    Message::new("the hook `ready` cannot be `async`")
        .help(ready_is(kind))
        .note("it is called between two messages, and only reads the state")
}

pub(crate) fn ready_generic(kind: &str) -> Message {
    Message::new("the hook `ready` cannot be generic").help(ready_is(kind))
}

pub(crate) fn ready_receiver() -> Message {
    Message::new("the hook `ready` takes the state as `&self`")
        .help("write `&self`")
        .note("it tells what the state is ready for; what changes the state is a handler")
}

pub(crate) fn ready_without_kind(kind: &str) -> Message {
    Message::new("the hook `ready` takes the kind of the next message").help(ready_is(kind))
}

pub(crate) fn ready_context(kind: &str) -> Message {
    Message::new("the hook `ready` takes no context")
        .help(ready_is(kind))
        .note("it tells what the state is ready for; what does something is a handler")
}

pub(crate) fn ready_with_more(kind: &str) -> Message {
    Message::new("the hook `ready` takes the kind of the next message, and nothing else")
        .help(ready_is(kind))
        .note("it is asked once for all messages of a kind, so it cannot look at the fields of one")
}

pub(crate) fn ready_without_answer(kind: &str) -> Message {
    Message::new("the hook `ready` returns a `bool`").help(ready_is(kind))
}

pub(crate) fn generic(name: &str) -> Message {
    Message::new(format!("the {} `{name}` cannot be generic", role(name)))
        .help("use the types of the message's fields")
        .note("a message has one type for each field; an actor for several types is a generic enum")
}

pub(crate) fn qualified(word: &str, name: &str) -> Message {
    Message::new(format!("the {} `{name}` cannot be `{word}`", role(name)))
        .help(format!("remove `{word}`"))
}

pub(crate) fn duplicate(name: &str) -> Message {
    Message::new(format!("the {} `{name}` is given twice", role(name)))
        .help("remove one of the two")
}

pub(crate) fn opaque_return(name: &str, future: bool) -> Message {
    let message = Message::new(format!(
        "the handler `{name}` must name the type that it returns"
    ));
    if future {
        message.help(format!(
            "write `async fn {name}(…)`, with the type of the future's output"
        ))
    } else {
        message.help("write the type of the reply")
    }
}

pub(crate) fn context_type(protocol: &str, written: &str) -> Message {
    Message::new(format!(
        "a handler takes its context as `&mut Context<{protocol}>`, not as `{written}`"
    ))
    .help(format!("write `&mut Context<{protocol}>`"))
}

pub(crate) fn context_of_the_state(protocol: &str, written: &str) -> Message {
    Message::new(format!(
        "the context belongs to the actor `{protocol}`, not to its state: `{written}`"
    ))
    .help(format!("write `&mut Context<{protocol}>`"))
}

pub(crate) fn whole_message(name: &str, protocol: &str) -> Message {
    Message::new(format!(
        "the handler `{name}` gets the fields of its message, not a whole `{protocol}`"
    ))
    .help("write a parameter for each field, with its name and type")
}

pub(crate) fn reply_without_deferred(name: &str, types: &[String]) -> Message {
    let returned = match types {
        [answer, error] => format!("Result<{answer}, {error}>"),
        _ => types.join(", "),
    };
    Message::new(format!(
        "`{name}` gets a `Reply`, but the reply of its variant is not deferred"
    ))
    .help(format!(
        "mark the variant: `#[reply({}, deferred)]`",
        declared(types)
    ))
    .help(format!(
        "or return the answer in place of the parameter: `fn {name}(…) -> {returned}`"
    ))
}

pub(crate) fn reply_of_a_tell(name: &str, types: &[String]) -> Message {
    Message::new(format!(
        "`{name}` gets a `Reply`, but its variant is not an ask"
    ))
    .help(format!(
        "mark the variant: `#[reply({}, deferred)]`",
        declared(types)
    ))
    .help("or remove the parameter: no caller waits for an answer")
}

/// Returns a reply as the variant declares it.
fn declared(types: &[String]) -> String {
    match types {
        [answer, error] => format!("{answer}, error = {error}"),
        _ => types.join(", "),
    }
}

pub(crate) fn context_not_last() -> Message {
    Message::new("the context is the last parameter of a handler")
        .help("move it behind the fields of the message")
}
