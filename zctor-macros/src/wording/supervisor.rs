//! Error messages of `#[supervisor]` and `#[child]`.

use super::near::{list, nearest};
use crate::diag::Message;

/// The options that only supervisors have.
pub(crate) const OPTIONS: &[&str] = &[
    "strategy",
    "max_restarts",
    "within",
    "auto_shutdown",
    "backoff",
];
pub(crate) const STRATEGIES: &[&str] = &["one_for_one", "one_for_all", "rest_for_one"];
pub(crate) const AUTO_SHUTDOWNS: &[&str] = &["never", "any_significant", "all_significant"];
pub(crate) const RESTARTS: &[&str] = &["permanent", "transient", "temporary"];
const CHILD_OPTIONS: &[&str] = &[
    "restart",
    "shutdown",
    "significant",
    "dynamic",
    "retry_start",
    "count",
    "mailbox",
];

/// Names of options in other libraries, with a fix.
const FOREIGN: &[(&[&str], &str)] = &[
    (
        &[
            "intensity",
            "max_r",
            "maxr",
            "max_retries",
            "retries",
            "limit",
            "restarts",
            "max",
        ],
        "how many restarts are allowed is written `max_restarts = 3`",
    ),
    (
        &[
            "period",
            "max_t",
            "maxt",
            "window",
            "per",
            "max_seconds",
            "restart_window",
            "time",
        ],
        "the time in which restarts are counted is written `within = \"60s\"`",
    ),
    (
        &["delay", "restart_delay", "exponential", "retry"],
        "a delay before restarts is written `backoff(min = \"200ms\", max = \"10s\")`",
    ),
    (
        &["restart", "shutdown", "significant", "dynamic", "count"],
        "that is an option of each child: `#[child(…)]`",
    ),
    (
        &[
            "one_for_one",
            "one_for_all",
            "rest_for_one",
            "simple_one_for_one",
        ],
        "a strategy is the value of `strategy`: `strategy = one_for_one`",
    ),
    (
        &["children", "child", "specs"],
        "each child is a variant, marked `#[child]`",
    ),
];

fn foreign(name: &str, table: &[(&[&str], &str)]) -> Option<String> {
    let lower = name.to_lowercase();
    let entry = table
        .iter()
        .find(|(words, _)| words.contains(&lower.as_str()));
    entry.map(|(_, help)| (*help).to_owned())
}

fn all() -> String {
    format!(
        "the options of `#[supervisor]` are {}, and those of `#[actor]`",
        list(OPTIONS)
    )
}

pub(crate) fn unknown(name: &str) -> Message {
    let near = nearest(name, OPTIONS)
        .or_else(|| nearest(name, super::options::OPTIONS))
        .map(|near| format!("did you mean `{near}`?"));
    Message::new(format!("unknown option `{name}` of `#[supervisor]`"))
        .maybe_help(foreign(name, FOREIGN).or(near))
        .help(all())
}

/// For `double` on a supervisor.
pub(crate) fn double() -> Message {
    Message::new("a supervisor has no double")
        .help("remove `double`")
        .note("its children can be doubles: a factory may return `double.child()`")
}

pub(crate) fn not_an_option() -> Message {
    Message::new("expected an option of the form `name = value`").help(all())
}

pub(crate) fn quoted_word(option: &str, word: &str) -> Message {
    Message::new(format!("the value of `{option}` is written without quotes"))
        .help(format!("write `{option} = {word}`"))
}

pub(crate) fn not_a_word(option: &str, value: &str, words: &[&str]) -> Message {
    Message::new(format!("`{value}` is not a value of `{option}`"))
        .help(format!("the values of `{option}` are {}", list(words)))
}

fn unknown_word(option: &str, word: &str, words: &[&str], meant: Option<String>) -> Message {
    let near = nearest(word, words).map(|near| format!("did you mean `{near}`?"));
    Message::new(format!("unknown value `{word}` of `{option}`"))
        .maybe_help(meant.or(near))
        .help(format!("the values of `{option}` are {}", list(words)))
}

pub(crate) fn unknown_strategy(word: &str) -> Message {
    let meant = match word.to_lowercase().as_str() {
        "simple_one_for_one" => Some(
            "children that are started later are marked `#[child(dynamic)]`, under any strategy",
        ),
        "all" | "all_for_one" | "all_for_all" | "restart_all" => {
            Some("write `strategy = one_for_all`")
        }
        "rest_for_all" | "rest" => Some("write `strategy = rest_for_one`"),
        "one" | "single" => Some("write `strategy = one_for_one`"),
        _ => None,
    };
    unknown_word("strategy", word, STRATEGIES, meant.map(str::to_owned))
}

pub(crate) fn unknown_auto_shutdown(word: &str) -> Message {
    let meant = match word.to_lowercase().as_str() {
        "any" => Some("write `auto_shutdown = any_significant`"),
        "all" => Some("write `auto_shutdown = all_significant`"),
        "false" | "none" | "off" => Some("write `auto_shutdown = never`, or leave it out"),
        _ => None,
    };
    unknown_word(
        "auto_shutdown",
        word,
        AUTO_SHUTDOWNS,
        meant.map(str::to_owned),
    )
}

pub(crate) fn unknown_restart(word: &str) -> Message {
    let meant = match word.to_lowercase().as_str() {
        "always" | "true" => Some("write `restart = permanent`, which is also the default"),
        "on_failure" | "on_error" | "on_crash" | "abnormal" => Some("write `restart = transient`"),
        "never" | "false" | "no" | "none" => Some("write `restart = temporary`"),
        _ => None,
    };
    unknown_word("restart", word, RESTARTS, meant.map(str::to_owned))
}

const SHUTDOWNS: &str =
    "the values of `shutdown` are a duration, as in `\"5s\"`, `brutal` and `infinity`";

pub(crate) fn unknown_shutdown(word: &str) -> Message {
    let meant = match word.to_lowercase().as_str() {
        "brutal_kill" | "kill" | "now" | "immediate" => Some("brutal"),
        "forever" | "never" | "infinite" | "unlimited" | "inf" => Some("infinity"),
        _ => nearest(word, &["brutal", "infinity"]),
    };
    Message::new(format!("unknown value `{word}` of `shutdown`"))
        .maybe_help(meant.map(|meant| format!("write `shutdown = {meant}`")))
        .help(SHUTDOWNS)
}

pub(crate) fn zero_shutdown() -> Message {
    Message::new("`shutdown` cannot be zero")
        .help("write `shutdown = brutal` for a child that is killed at once")
        .help(SHUTDOWNS)
}

pub(crate) fn not_a_number(option: &str, value: &str) -> Message {
    let example = match option {
        "count" => "4",
        "mailbox" => "64",
        _ => "3",
    };
    let message = Message::new(format!("`{value}` is not a value of `{option}`")).help(format!(
        "write a number, as in `{option} = {example}`, or the path of a constant"
    ));
    match option {
        "mailbox" => message.note("this is only the capacity; all other settings of the mailbox are those in `#[actor(…)]` of its enum"),
        "max_restarts" => message.help("to restart forever, write `max_restarts = unlimited, backoff`"),
        _ => message,
    }
}

pub(crate) fn zero_mailbox() -> Message {
    Message::new("a mailbox needs room for at least one message")
        .help("write `mailbox = 1`, or remove `mailbox` for the one that `#[actor(…)]` of its enum declares")
}

/// For `mailbox` on a child that receives no messages.
pub(crate) fn mailbox_without_messages(variant: &str) -> String {
    Message::new(format!(
        "`mailbox` has no effect on `{variant}`, which gets no messages"
    ))
    .help(format!(
        "remove `mailbox`: the children of `{variant}` have theirs in its own enum"
    ))
    .to_string()
}

pub(crate) fn zero_count() -> Message {
    Message::new("`count` of a child cannot be zero")
        .help("give a `count` of at least 1, or remove the variant")
        .help("children that are started later are marked `#[child(dynamic)]`")
}

pub(crate) fn zero(option: &str) -> Message {
    let message = Message::new(format!("`{option}` cannot be zero"));
    match option {
        "within" => message
            .help("write `within = \"60s\"`")
            .note("restarts are counted in a window of this length"),
        _ => message.help(format!("write `{option} = \"200ms\"`, or remove `backoff`")),
    }
}

pub(crate) fn no_infinity(option: &str) -> Message {
    Message::new(format!("`{option}` has an end"))
        .help(format!("write a duration, as in `{option} = \"1h\"`"))
}

pub(crate) fn backoff_with_equals(value: &str) -> Message {
    let message = Message::new("the values of `backoff` are given in parentheses");
    let max = if value.starts_with('"') {
        value
    } else {
        "\"10s\""
    };
    message.help(format!("write `backoff(min = \"200ms\", max = {max})`"))
}

pub(crate) fn backoff_option(name: &str) -> Message {
    Message::new(format!("unknown option `{name}` of `backoff`"))
        .help("write `backoff(min = \"200ms\", max = \"10s\")`")
        .note("the delay doubles from `min` with each restart in a row, up to `max`")
}

pub(crate) fn backoff_upside_down() -> Message {
    Message::new("the `min` of `backoff` is longer than its `max`").help("exchange the two")
}

pub(crate) fn unlimited_without_backoff() -> Message {
    Message::new("`max_restarts = unlimited` needs a `backoff`")
        .help("add `backoff(min = \"200ms\", max = \"10s\")`; a factory can replace these delays with `Child::backoff`")
        .note("without a delay, a child that always crashes would be restarted in a busy loop")
}

// ---- children

pub(crate) fn retry_start_of_dynamic(variant: &str) -> Message {
    Message::new(format!(
        "`retry_start` has no effect on the dynamic child `{variant}`"
    ))
    .help("remove it: the caller who starts a dynamic child gets the error, and can try again")
}

pub(crate) fn retry_start_of_temporary(variant: &str) -> Message {
    Message::new(format!(
        "the temporary child `{variant}` is never restarted, so it cannot have `retry_start`"
    ))
    .help("write `restart = transient` to retry it until it has exited normally")
}

pub(crate) fn optional_child(variant: &str, actor: &str) -> Message {
    Message::new(format!("the child `{variant}` cannot be an `Option`"))
        .help(format!("write `{variant}({actor})`, and let its factory return `Child::ignore()` to leave the child out"))
        .help("to start it later, write `#[child(dynamic, restart = permanent)]`")
}

const CHILD_FOREIGN: &[(&[&str], &str)] = &[
    (
        &["type", "worker", "supervisor", "kind"],
        "the type of a child tells if it is a worker or a supervisor: remove the option",
    ),
    (
        &[
            "permanent",
            "transient",
            "temporary",
            "restart_type",
            "policy",
        ],
        "when a child is restarted is written `restart = transient`",
    ),
    (
        &[
            "brutal",
            "brutal_kill",
            "infinity",
            "timeout",
            "limit",
            "stop",
            "stop_timeout",
        ],
        "how long a child may take to stop is written `shutdown = \"5s\"`, `brutal` or `infinity`",
    ),
    (
        &[
            "n",
            "num",
            "number",
            "instances",
            "pool",
            "replicas",
            "size",
            "times",
        ],
        "several children of one kind are written `count = 4`",
    ),
    (
        &["lazy", "many", "on_demand", "simple_one_for_one"],
        "a child that is started later, as often as needed, is marked `dynamic`",
    ),
    (
        &["id", "name"],
        "a child has the name of its variant; another name is written `#[method(name)]`",
    ),
    (
        &["capacity", "queue", "buffer", "mailbox_size"],
        "the capacity of a child's mailbox is written `mailbox = 64`",
    ),
    (
        &["start", "args", "arguments", "mfa"],
        "a child is made by its factory in the impl of the children's trait; start arguments are the variant's further fields",
    ),
    (
        &[
            "strategy",
            "max_restarts",
            "within",
            "auto_shutdown",
            "backoff",
        ],
        "that is an option of the whole supervisor: `#[supervisor(…)]`",
    ),
];

fn all_of_child() -> String {
    format!("the options of `#[child]` are {}", list(CHILD_OPTIONS))
}

pub(crate) fn unknown_child_option(name: &str) -> Message {
    let near = nearest(name, CHILD_OPTIONS).map(|near| format!("did you mean `{near}`?"));
    Message::new(format!("unknown option `{name}` of `#[child]`"))
        .maybe_help(foreign(name, CHILD_FOREIGN).or(near))
        .help(all_of_child())
}

pub(crate) fn not_a_child_option(text: &str) -> Message {
    Message::new(format!("`{text}` is not an option of `#[child]`")).help(all_of_child())
}

pub(crate) fn child_with_equals() -> Message {
    Message::new("the options of `#[child]` are given in parentheses")
        .help("write `#[child(restart = transient)]`")
}

pub(crate) fn flag_with_value(name: &str) -> Message {
    Message::new(format!("`{name}` has no value")).help(format!("write `#[child({name})]`"))
}

pub(crate) fn child_of_an_actor(variant: &str) -> Message {
    Message::new(format!(
        "`{variant}` is marked as a child, but this is not a supervisor"
    ))
    .help("write `#[supervisor]` in place of `#[actor]`: a supervisor is an actor, and can have messages as well")
}

pub(crate) fn no_children(name: &str) -> Message {
    Message::new(format!("the supervisor `{name}` has nothing to supervise"))
        .help("add a variant for each child, as in `#[child] Worker(Worker)`")
        .help("an actor that only has messages is declared with `#[actor]`")
}

pub(crate) fn child_without_type(variant: &str) -> Message {
    Message::new(format!(
        "the child `{variant}` does not say which actor it is"
    ))
    .help(format!(
        "write `{variant}({variant})`, with the enum of the actor or supervisor"
    ))
}

pub(crate) fn child_with_names(variant: &str, ty: &str) -> Message {
    Message::new(format!("the fields of the child `{variant}` have no names"))
        .help(format!(
            "write `{variant}({ty}, …)`: the actor's enum, then the start arguments"
        ))
        .note("a child variant is a declaration: no value of it is ever made")
}

pub(crate) fn arguments_of_declared(variant: &str) -> Message {
    Message::new(format!("`{variant}` has start arguments, but is started with its supervisor"))
        .help("write `#[child(dynamic)]` for a child that is started later, by `start_…` with its arguments")
        .help("keep a value that every start needs in the supervisor's state, where the factory can read it")
}

pub(crate) fn significant_permanent(variant: &str) -> Message {
    Message::new(format!("`{variant}` is permanent, and so cannot be significant"))
        .help("write `restart = transient` or `restart = temporary`, or remove `significant`")
        .note("a significant child ends its supervisor when it is not restarted; a permanent one always is")
}

pub(crate) fn significant_never(variant: &str) -> Message {
    Message::new(format!(
        "`significant` has no effect on `{variant}`: the supervisor never shuts itself down"
    ))
    .help("write `#[supervisor(auto_shutdown = any_significant)]`, or `all_significant`")
}

pub(crate) fn nobody_significant() -> Message {
    Message::new("`auto_shutdown` has no effect: no child is significant")
        .help("mark the children whose end is to end the supervisor: `#[child(restart = transient, significant)]`")
}

pub(crate) fn count_of_dynamic(variant: &str) -> Message {
    Message::new(format!("`{variant}` is dynamic, and so has no `count`"))
        .help("remove `count`, or remove `dynamic`")
        .note("a dynamic child is started as often as it is asked for; a `count` of children is started with the supervisor")
}

pub(crate) fn child_of_itself(name: &str) -> Message {
    Message::new(format!(
        "`{name}` would start itself as its own child, without end"
    ))
    .help("write `#[child(dynamic)]` for a tree that grows as it is needed")
}

pub(crate) fn mark_on_child(mark: &str, variant: &str) -> Message {
    Message::new(format!(
        "`#[{mark}]` has no effect on the child `{variant}`"
    ))
    .help(format!("remove `#[{mark}]`, or remove `#[child]`"))
    .note("a child is an actor of its own, not a message")
}

pub(crate) fn reserved(variant: &str, method: &str) -> Message {
    Message::new(format!(
        "the method of `{variant}` would be called `{method}`, which every supervisor's handle has already"
    ))
    .help(format!("choose another name: `#[method(my_{method})]`, or rename the variant"))
}

pub(crate) fn same_method(variant: &str, other: &str, method: &str) -> Message {
    Message::new(format!(
        "`{variant}` and `{other}` would both have the method `{method}`"
    ))
    .help("give one of them another name, with `#[method(name)]`")
}

pub(crate) fn slower_than_allowed(child: &str, limit: &str) -> String {
    Message::new(format!(
        "the children of `{child}` may take longer to stop than the {limit} that it has itself"
    ))
    .help("give it a longer `shutdown`, or remove it: a supervisor takes as long as its children may")
    .help("or give its children shorter ones: they are stopped one after the other, by default within 5s each")
    .to_string()
}

pub(crate) fn async_handler() -> Message {
    Message::new("the handler of a supervisor is a `fn`, not an `async fn`")
        .help("remove `async`; for slow work let a child do it, or answer later: `#[reply(T, deferred)]`")
        .note("a supervisor that waits in a handler could not restart its children meanwhile")
}

pub(crate) fn out_of_range(option: &str, value: &str, most: u32) -> Message {
    let least = usize::from(option != "max_restarts");
    Message::new(format!("`{option}` cannot be {value}"))
        .help(format!("write a number from {least} to {most}"))
}
