//! [`Outgoing`]: a tell, an ask or a job, between its handler's context and the transaction.

use std::sync::Arc;
use std::time::Duration;

use zctor::extend::guard::lock;
use zctor::{Context, extend};
use zctor_codec::Remote;

use super::traits::DurableActor;
use crate::format::continuation::continuing;
use crate::format::limits::check_name;
use crate::format::{json, messages};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Tell,
    Ask,
    Job,
}

pub(crate) struct Outgoing {
    pub(crate) purpose: Purpose,
    pub(crate) kind: Arc<str>,
    /// Empty for a job, which gets its key with its ID.
    pub(crate) key: Arc<str>,
    pub(crate) message: Vec<u8>,
    /// The number in the empty outcome, and the encoded message that has it.
    pub(super) continuation: Option<(u64, Vec<u8>)>,
    pub(crate) within: Option<Duration>,
    /// The name by which a job can be cancelled.
    pub(super) name: Option<String>,
}

/// The value, or the reason why the handler's transaction fails.
pub(crate) type Encoded<T> = Result<T, String>;

impl Purpose {
    fn noun(self) -> &'static str {
        match self {
            Purpose::Tell => "tell",
            Purpose::Ask => "ask",
            Purpose::Job => "job",
        }
    }

    pub(crate) fn encode_key<Q: DurableActor>(self, key: &Q::Key) -> Encoded<Arc<str>> {
        json::encode_key(key).map_err(|error| {
            let (noun, name) = (self.noun(), Q::NAME);
            format!("the key of its {noun} to {name} cannot be stored: {error}")
        })
    }
}

impl Outgoing {
    pub(crate) fn new<Q: Remote>(
        purpose: Purpose,
        kind: Arc<str>,
        key: Encoded<Arc<str>>,
        message: Q,
    ) -> Encoded<Outgoing> {
        Outgoing::encoded(purpose, kind, key?, messages::encode_stored(message))
    }

    fn encoded(
        purpose: Purpose,
        kind: Arc<str>,
        key: Arc<str>,
        encoded: Encoded<Vec<u8>>,
    ) -> Encoded<Outgoing> {
        let mut outgoing = Outgoing {
            purpose,
            kind,
            key,
            message: Vec::new(),
            continuation: None,
            within: None,
            name: None,
        };
        outgoing.message =
            encoded.map_err(|error| format!("{outgoing} cannot be stored: {error}"))?;
        Ok(outgoing)
    }

    pub(crate) fn set_name(job: &mut Encoded<Outgoing>, name: &str) {
        let Ok(outgoing) = job else { return };
        match check_name("its name", name) {
            Ok(()) => outgoing.name = Some(name.to_owned()),
            Err(error) => *job = Err(format!("{outgoing} cannot be stored: {error}")),
        }
    }

    /// Adds the message that continues the work. It has the empty outcome with this `mark`.
    pub(crate) fn continued_by<P: Remote>(mut self, mark: u64, message: P) -> Encoded<Outgoing> {
        let encoded = continuing(mark, || messages::encode_stored(message))
            .map_err(|error| format!("the message that follows {self} cannot be stored: {error}"));
        self.continuation = Some((mark, encoded?));
        Ok(self)
    }
}

impl std::fmt::Display for Outgoing {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        use extend::guard::plain;
        let (noun, kind) = (self.purpose.noun(), plain(&self.kind));
        match self.purpose {
            Purpose::Job => write!(f, "its job for {kind}"),
            _ => write!(f, "its {noun} to {kind}[{}]", plain(&self.key)),
        }
    }
}

/// The record of `ctx.delete()`.
pub(crate) struct Deleted;

/// Records an effect of a handler that a test has called directly. In any other handler, returns it.
pub(crate) fn record<P: zctor::protocols::Protocol, T: Send + 'static>(
    ctx: &Context<P>,
    effect: T,
) -> Option<T> {
    let Some(call) = extend::direct_call(ctx) else {
        return Some(effect);
    };
    lock(&call.records).push(Box::new(effect));
    None
}
