//! Runs an upgrade function on a stored state.
//!
//! The function works on a `serde_json::Value`, which holds less than the stored text: it sorts the
//! keys of objects, keeps one of several equal keys, and rounds integers beyond 64 bits. The features
//! of serde_json that avoid this would change the JSON of the user's whole program.
//!
//! So the text is parsed into a tree that loses nothing (`tree.rs`). The function gets a separate
//! float for each number that a `Value` cannot hold (`tokens.rs`), and its result is written with the
//! stored text of all parts that it has kept (`writer.rs`).

#[cfg(test)]
mod tests;
mod tokens;
mod tree;
mod writer;

use serde_json::Value;

use self::tokens::Tokens;
use self::tree::JsonNode;
use super::marks::unmarked;
use crate::format::redact;

/// The user's function, for the version of one row.
type Change<'a> = &'a dyn Fn(Value) -> Result<Value, String>;

/// Calls `load` with the text that `change` makes of `json`.
pub(crate) fn upgrade_text<S>(
    json: &str,
    change: Change<'_>,
    load: impl FnOnce(&str) -> Result<S, String>,
) -> Result<S, String> {
    // The function can move a value to a field with another default.
    let json = unmarked(json);
    let root = JsonNode::parse(&json)?;
    let tokens = Tokens::of(&root);
    let before = tokens.value(&root);
    let explain = |error| tokens.explain(error);
    let after = change(before.clone()).map_err(explain)?;
    tokens.check(&root, &after, change).map_err(explain)?;
    let upgraded = writer::write(&root, &before, &after, &tokens);
    check_repeated_keys(&root, &upgraded)?;
    load(&upgraded).map_err(explain)
}

/// Fails if a repeated key is still there, but has lost a value that the function could not see.
fn check_repeated_keys(root: &JsonNode<'_>, upgraded: &str) -> Result<(), String> {
    let mut lost = root.hidden_entries();
    if lost.is_empty() {
        return Ok(());
    }
    let upgraded = JsonNode::parse(upgraded)?;
    let kept = upgraded.hidden_entries();
    lost.retain(|entry, count| kept.get(entry).is_none_or(|kept| kept < count));
    let keys = upgraded.keys();
    match lost.keys().find(|(key, _)| keys.contains(key)) {
        Some((key, _)) => Err(format!(
            "an object has the key `{}` several times, and the upgrade function sees only the last; \
             leave that entry unchanged, or convert it in the state's `Deserialize`",
            redact::name(key)
        )),
        None => Ok(()),
    }
}
