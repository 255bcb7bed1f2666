//! [`Program`]: the enums that a start function has started on the scratch store of a check.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex};

use zctor::extend::RouteError;
use zctor::extend::guard::lock;
use zctor_codec::Remote;

use crate::backend::pages::Pages;
use crate::changes::sample::record::Checker;
use crate::engine::call::route::{Call, CallRouter, Inbox};
use crate::engine::tenure::Term;
use crate::format::messages;
use crate::rows::tables::Tables;

pub(crate) type CheckMessage = fn(&[u8]) -> Result<(), String>;

pub(crate) fn check_message<P: Remote>(bytes: &[u8]) -> Result<(), String> {
    messages::check_stored::<P>(bytes)
}

pub(crate) enum Role {
    Actors {
        checker: Checker,
        tables: Arc<Tables>,
        version: u32,
        message: CheckMessage,
    },
    Worker(CheckMessage),
    /// Another program runs the actors, and reads their data.
    Client,
}

pub(super) struct Started {
    /// The enum's name in the program.
    pub(super) name: &'static str,
    pub(super) role: Role,
}

/// By their stored names.
pub(super) type Enums = BTreeMap<Arc<str>, Started>;

pub(crate) struct Program {
    /// The real store.
    pub(crate) pages: Arc<dyn Pages>,
    enums: Mutex<Enums>,
}

impl Program {
    pub(crate) fn new(pages: Arc<dyn Pages>) -> Program {
        Program {
            pages,
            enums: Mutex::default(),
        }
    }

    pub(crate) fn add(&self, kind: &str, name: &'static str, role: Role) {
        let mut enums = lock(&self.enums);
        if !matches!(role, Role::Client) || !enums.contains_key(kind) {
            enums.insert(kind.into(), Started { name, role });
        }
    }

    pub(super) fn take(&self) -> Enums {
        std::mem::take(&mut *lock(&self.enums))
    }
}

/// The router of the scratch store. It refuses each call, because a handler may have side effects.
pub(crate) struct NoCalls;

const NO_HANDLER: &str =
    "`Store::check` runs no handler; move this call out of the function that starts the enums";

impl CallRouter for NoCalls {
    fn host(&self, _: Arc<str>, _: u32, _: Arc<dyn Inbox>) {}

    fn prepare(&self, _: Arc<str>) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(std::future::ready(()))
    }

    fn admit(&self, _: usize) -> Result<(), RouteError> {
        Err(RouteError::Rejected(NO_HANDLER.to_owned()))
    }

    fn send(self: Arc<Self>, _: Call) {}

    fn serving_term(&self) -> Result<Arc<Term>, String> {
        Err(NO_HANDLER.to_owned())
    }
}
