//! The description of an enum that nodes exchange, and the comparison of two versions.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use zctor::extend::guard::plain;

use crate::error::CodecError;
use crate::fingerprint::Hash;
use crate::format::{Compact, Format, Logged, read_all};
use crate::values::{Codec, RemoteField, ReplyCodec, field};
use crate::vocabulary::{ShapeAt, Vocabulary};

/// The number of differences that a mismatch lists.
const MAX_LISTED: usize = 12;

/// The description of an enum, by which two programs find out if they can exchange its messages.
///
/// [`Remote::schema`](crate::Remote::schema) returns it. It has the tag of each variant that is not
/// `#[internal]`, and hashes of the variant's fields and reply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schema {
    name: String,
    evolvable: bool,
    variants: BTreeMap<String, Variant>,
}

/// The fingerprints of a variant.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Variant {
    fields: u64,
    /// The answer of an ask, and its declared error.
    reply: Option<(u64, Option<u64>)>,
    #[serde(skip)]
    probes: Probes,
}

/// The ways to look into the type of each field. Only the schema's own node has them.
#[derive(Clone, Debug, Default)]
struct Probes(Vec<(String, ShapeAt)>);

impl PartialEq for Probes {
    fn eq(&self, _: &Probes) -> bool {
        true
    }
}

impl Eq for Probes {}

impl Variant {
    /// Adds the next field.
    pub fn field<T>(&mut self, tag: &str, codec: Codec<T>) {
        let named = Hash::NEW.number(self.fields).text(tag);
        self.fields = named.number((codec.fingerprint)()).0;
        self.probes.0.push((tag.to_owned(), codec.shape_at));
    }

    /// Makes the variant an ask.
    pub fn reply<T, E>(&mut self, codec: ReplyCodec<T, E>) {
        self.reply = Some((codec.fingerprints)());
    }

    /// Returns the difference that keeps two nodes from using the variant, as a predicate.
    fn difference(&self, theirs: Option<&Variant>, evolvable: bool) -> Option<&'static str> {
        let Some(theirs) = theirs else {
            return (!evolvable).then_some("exists only here");
        };
        match (self.reply, theirs.reply) {
            (Some(_), None) => Some("is an ask here and a tell there"),
            (None, Some(_)) => Some("is a tell here and an ask there"),
            _ if evolvable => None,
            _ if self.fields != theirs.fields => Some("has other fields"),
            (ours, theirs) => (ours != theirs).then_some("has another reply"),
        }
    }
}

impl Schema {
    /// Returns a schema without variants.
    #[doc(hidden)]
    #[must_use]
    pub fn new<F: Format>(name: &str) -> Self {
        Schema {
            name: name.to_owned(),
            evolvable: F::EVOLVABLE,
            variants: BTreeMap::new(),
        }
    }

    /// Returns the schema of a stored message whose only field is a `T`.
    #[doc(hidden)]
    #[must_use]
    pub fn of_value<T: RemoteField>() -> Self {
        let mut schema = Schema::new::<Logged>("");
        schema.variant("").field("", field::<T, Logged>());
        schema
    }

    /// Adds a tell without fields, and returns it.
    #[doc(hidden)]
    pub fn variant(&mut self, tag: &str) -> &mut Variant {
        self.variants.entry(tag.to_owned()).or_default()
    }

    /// Returns the tag of the enum.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Describes the messages of a replicated actor. This calls `Deserialize` of their types.
    ///
    /// Call it on the result of [`Remote::schema`](crate::Remote::schema), because a decoded schema
    /// does not know the fields.
    #[must_use]
    pub fn vocabulary(&self) -> Vocabulary {
        let variants = self.variants.iter();
        Vocabulary::of(variants.map(|(tag, variant)| (tag, &variant.probes.0[..])))
    }

    /// Encodes the schema.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        postcard::to_vec(self).expect("postcard encodes all strings, numbers and maps")
    }

    /// Decodes the output of [`to_bytes`](Self::to_bytes), which may come from another process.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CodecError> {
        read_all(bytes, Compact::read)
    }

    /// Checks that this node can send to an actor with the schema `theirs`. The error lists the
    /// differences. Compare the [names](Self::name) yourself.
    pub fn check(&self, theirs: &Schema) -> Result<(), CodecError> {
        if self.evolvable != theirs.evolvable {
            let side = if self.evolvable { "here" } else { "there" };
            return Err(CodecError::new(format!(
                "the enum is `evolvable` only {side}"
            )));
        }
        let changed = self.variants.iter().filter_map(|(tag, ours)| {
            Some((
                tag,
                ours.difference(theirs.variants.get(tag), self.evolvable)?,
            ))
        });
        let added = theirs
            .variants
            .keys()
            .filter(|tag| !self.evolvable && !self.variants.contains_key(*tag))
            .map(|tag| (tag, "exists only there"));
        let mut differences = changed.chain(added);
        let mut listed: Vec<String> = differences
            .by_ref()
            .take(MAX_LISTED)
            .map(|(tag, difference)| format!("`{}` {difference}", plain(tag)))
            .collect();
        match differences.count() {
            0 if listed.is_empty() => return Ok(()),
            0 => {}
            more => listed.push(format!("and {more} more")),
        }
        Err(CodecError::new(listed.join(", ")))
    }
}
