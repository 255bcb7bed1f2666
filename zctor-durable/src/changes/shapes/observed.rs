//! [`Observed`]: the enums that a test has started on a store, and the values that it has sent and stored.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use zctor::Variant;
use zctor::extend::guard::lock;
use zctor_codec::{HeldReply, Schema};

use super::section::{Role, Subject};
use crate::backend::Head;
use crate::backend::batch::Batch;
use crate::backend::records::StateRow;
use crate::engine::hook::CommitHook;
use crate::format::body::Body;
use crate::format::repack::Repack;
use crate::rows::fill::Compute;
use crate::rows::tables::Tables;

/// The most values that are recorded. Each store of a test build records its values, so without a limit the memory
/// of a long test would keep growing.
const MAX_VALUES: usize = 1_000;
const MAX_VALUE_BYTES: usize = 16 << 10;

/// Decodes a message, and returns it encoded again, with the reply of an ask.
pub(crate) type RepackMessage = Box<dyn Fn(&[u8]) -> Result<(Vec<u8>, Option<HeldReply>), String>>;
/// Decodes MessagePack, and returns the text that a store would have.
pub(crate) type ToText = fn(&[u8]) -> Result<String, String>;
/// Loads a state, with its upgrade, and returns the JSON that a commit writes for it.
pub(crate) type Reload = Box<dyn Fn(&StateRow) -> Result<String, String>>;
/// Returns the JSON of the factory's state for the text of a key.
pub(crate) type NewState = Box<dyn Fn(&str) -> Result<String, String>>;
/// Returns None if the enum's actors have stopped.
pub(crate) type MakeProgram = Arc<dyn Fn() -> Option<Program> + Send + Sync>;

/// The code of one enum, without its types. Each function may panic.
pub(crate) struct Program {
    pub(crate) name: Arc<str>,
    pub(crate) variants: &'static [Variant],
    /// The name and the tag of each variant.
    pub(crate) tags: &'static [(&'static str, &'static str)],
    pub(crate) schema: fn() -> Schema,
    pub(crate) repack: RepackMessage,
    pub(crate) tables: Arc<Tables>,
    /// None for a worker.
    pub(crate) stored: Option<StoredTypes>,
}

impl Program {
    pub(super) fn is_query(&self, tag: &str) -> bool {
        let mut queries = self.variants.iter().filter(|variant| variant.is_query());
        queries.any(|query| self.tags.contains(&(query.name(), tag)))
    }
}

pub(crate) struct StoredTypes {
    pub(crate) repack_key: Repack,
    pub(crate) key_text: ToText,
    pub(crate) check_key: fn(&str) -> Result<(), String>,
    pub(crate) repack_state: Repack,
    pub(crate) state_text: ToText,
    pub(crate) state_schema: fn() -> Schema,
    pub(crate) reload: Reload,
    pub(crate) new_state: NewState,
    pub(crate) keeps_unknown_fields: bool,
    pub(crate) version: u32,
    pub(crate) view: Box<dyn Fn(usize) -> Compute>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Encoding {
    /// A key or a state.
    Text,
    Message,
    Reply,
}

/// The values, each with the section that it belongs to, if the file keeps it there.
pub(super) type Recorded = BTreeSet<(Encoding, Vec<u8>, Option<Subject>)>;

#[derive(Default)]
pub(crate) struct Observed {
    pub(crate) programs: Mutex<Vec<MakeProgram>>,
    pub(super) values: Mutex<Recorded>,
}

impl Observed {
    pub(crate) fn called(&self, kind: &str, message: &[u8], reply: &[u8]) {
        self.record_message(kind, message);
        self.record(Encoding::Reply, reply, || None);
    }

    fn record_message(&self, kind: &str, body: &[u8]) {
        let tag = || zctor_codec::tag_of(Body::parse(body).message);
        self.record(Encoding::Message, body, || {
            Some(Subject::new(kind, Role::Message, tag()?))
        });
    }

    fn record(&self, encoding: Encoding, bytes: &[u8], subject: impl FnOnce() -> Option<Subject>) {
        let mut values = lock(&self.values);
        if values.len() < MAX_VALUES && bytes.len() <= MAX_VALUE_BYTES {
            values.insert((encoding, bytes.to_vec(), subject()));
        }
    }
}

impl CommitHook for Observed {
    fn stored(&self, batch: &Batch, _: &[Head]) {
        for (address, state) in &batch.states {
            let of = |role| move || Some(Subject::new(&address.kind, role, ""));
            self.record(Encoding::Text, address.key.as_bytes(), of(Role::Key));
            if let Some(state) = state {
                self.record(Encoding::Text, state.json.as_bytes(), of(Role::State));
            }
        }
        let admitted = batch.admitted().map(|it| &it.message);
        for message in batch.messages.values().flatten().chain(admitted) {
            self.record_message(&message.lane.to.kind, &message.body);
        }
    }
}
