//! Replaces `route.rs` without the feature `extend`: no cell is a proxy, so a refusal is final.

use std::any::Any;
use std::task::{Poll, Waker};

use crate::cell::Core;
pub(crate) use crate::cell::remote::route_calls::{Caller, Command};
use crate::mailbox::refused::Refused;

pub enum Proxy {}

pub(crate) enum Outstanding {}

impl Core {
    #[inline]
    pub fn is_proxy(&self) -> bool {
        false
    }

    #[inline]
    pub(crate) fn command_remote(&self, _: Command<'_>) -> bool {
        false
    }

    #[inline]
    pub(crate) fn send_remote(
        &self,
        refused: Refused,
        _: &mut dyn Any,
        _: Caller,
        _: Option<&Waker>,
    ) -> Poll<Result<Option<Outstanding>, Refused>> {
        Poll::Ready(Err(refused))
    }

    #[inline]
    pub(crate) fn send_remote_now(
        &self,
        refused: Refused,
        _: &mut dyn Any,
        _: Caller,
    ) -> Result<Option<Outstanding>, Refused> {
        Err(refused)
    }

    #[inline]
    pub(crate) fn admit_remote(&self, refused: Refused) -> Result<&Proxy, Refused> {
        Err(refused)
    }

    #[inline]
    pub(crate) fn send_admitted(&self, to: &Proxy, _: &'static str, _: &mut dyn Any) {
        match *to {}
    }
}
