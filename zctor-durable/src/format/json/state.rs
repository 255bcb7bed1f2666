//! States as JSON.

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor::extend::guard::plain;

use super::comparison::Comparison;
use super::decode::{Decoder, Failure, UNKNOWN, decode};
use super::defaults::{Defaults, Unstorable};
use super::hash::hash_unordered;
use super::kept::{self, Kept};
use super::marks::{is_same_state, is_sealed};
use super::path::at;
use super::written::{AnyState, text_of};
use super::{denied, dropped, replaced, shape};

const REPLACED: &str = "this version of the program does not know the variant, and would overwrite \
    it with a fallback such as `#[serde(other)]`; run the newer version, keep the variant, or raise \
    the state's version to accept the fallback (`DurableBuilder::version`)";

/// Where the text of a state comes from.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Source {
    /// A row of this version, which a later release may have written.
    Row,
    /// An upgrade function. Its input is from an earlier release, so an unknown variant was retired.
    Upgrade,
}

/// Returns the marked JSON of a state with the `kept` fields, and the fields that it still keeps. Fails if the state
/// would visibly not come back from that text.
pub(crate) fn encode_state_with<S: Serialize + DeserializeOwned>(
    state: &S,
    defaults: &Defaults,
    kept: Option<&Kept>,
) -> Result<(String, Option<Kept>), Unstorable> {
    defaults.encode(state, Decoder::of::<S>(), kept)
}

/// Like [`encode_state_with`], for a single state.
#[cfg(test)]
pub(crate) fn encode_state<S: Serialize + DeserializeOwned>(state: &S) -> Result<String, String> {
    Ok(encode_state_with(state, &Defaults::default(), None)?.0)
}

/// Returns the JSON of a value, unless it has something that JSON cannot keep.
pub(crate) fn encode_value<T: Serialize>(value: &T) -> Result<String, String> {
    shape::check(value)?;
    serde_json::to_string(value).map_err(|error| plain(&error))
}

/// Decodes a state, unless its next write would lose a field or a variant.
pub(crate) fn load_state_from<S: Serialize + DeserializeOwned>(
    json: &str,
    source: Source,
) -> Result<S, String> {
    Ok(load::<S>(json, source)?.0)
}

/// Like [`load_state_from`], but returns the unknown fields instead of dropping or refusing them.
pub(crate) fn load_state_keeping<S: Serialize + DeserializeOwned>(
    json: &str,
    source: Source,
) -> Result<(S, Option<Kept>), String> {
    let loaded = load::<S>(json, source);
    if !matches!(loaded, Ok((_, false)))
        && let Some((known, kept)) = kept::split(json, Decoder::of::<S>())
    {
        return Ok((load_state_from(&known, source)?, Some(kept)));
    }
    Ok((loaded?.0, None))
}

/// Returns the state, and true if it has dropped a field that had its default.
fn load<S: Serialize + DeserializeOwned>(json: &str, source: Source) -> Result<(S, bool), String> {
    let decoder = Decoder::of::<S>();
    match decode::<S>(json) {
        Ok(state) => {
            let has_dropped = check_losses(json, &state, decoder, source)?;
            Ok((state, has_dropped))
        }
        Err(failure) => Ok((
            decode_state(&recover(json, failure, decoder, source)?)?,
            true,
        )),
    }
}

/// Like [`load_state_from`], for a row.
#[cfg(test)]
pub(crate) fn load_state<S: Serialize + DeserializeOwned>(json: &str) -> Result<S, String> {
    load_state_from(json, Source::Row)
}

/// Decodes a state, and refuses unknown fields of plain structs.
pub(super) fn decode_state<S: DeserializeOwned>(json: &str) -> Result<S, String> {
    decode(json).map_err(Failure::of_stored_state)
}

/// Returns a text that loads without a loss, if only droppable fields have caused `failure`.
#[cold]
fn recover(
    json: &str,
    failure: Failure,
    decoder: Decoder,
    source: Source,
) -> Result<String, String> {
    let reduced = match failure {
        Failure::Invalid(..) => denied::remove(json, decoder),
        Failure::Unknown(_) => None,
    };
    let checked = reduced.and_then(|reduced| {
        let check = |state: &dyn AnyState| Some(check_losses(&reduced, state, decoder, source));
        Some(decoder.probe(&reduced, check)?.map(|_| reduced))
    });
    checked.unwrap_or_else(|| Err(failure.of_stored_state()))
}

/// Returns true if the state has dropped a field that had its default.
fn check_losses(
    json: &str,
    state: &dyn AnyState,
    decoder: Decoder,
    source: Source,
) -> Result<bool, String> {
    let Some(written) = text_of(state).filter(|written| !is_same_state(written, json)) else {
        return Ok(false);
    };
    // A `HashMap` has another order after each load, and a comparison needs memory for each entry.
    if hash_unordered(json) == hash_unordered(&written) {
        return Ok(false);
    }
    let checks_variants = source == Source::Row && is_sealed(json);
    let variants = checks_variants.then(|| shape::variants(state)).flatten();
    let comparison = Comparison::new(json, &written, variants.unwrap_or_default(), decoder);
    if checks_variants && let Some(path) = replaced::find(&comparison) {
        return Err(at(&path, REPLACED));
    }
    dropped::check(&comparison).map_err(|path| at(&path, UNKNOWN))
}
