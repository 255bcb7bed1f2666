//! The declared error of a message that no caller awaits, which makes that message a dead letter.
//!
//! The error is a reply, so the handler's changes are committed, and the letter with them.

use std::sync::Arc;

use zctor::Variant;
use zctor::extend::guard::{catch, plain};
use zctor::extend::{LogEntry, Services};
use zctor_codec::HeldReply;

use super::staged::Staged;
use crate::backend::records::{Dead, Lane, Message, Write};
use crate::base::time::WallTime;
use crate::engine::shared::Engine;
use crate::format::body::Body;

/// The sender in the letter of a tell that a handle has queued in memory. It has no `/`, so it is no key.
const HANDLE: &str = "handle.tell";

/// A letter keeps so many bytes of the error, so that the reports, which cut its text, show what a retry does.
const MAX_ERROR: usize = 600;

/// Takes the reply of a handler that has returned. Returns the text of its declared error, if it is one.
pub(super) fn refusal(variant: &Variant, reply: Option<HeldReply>) -> Option<String> {
    let mut reply = reply?;
    let text = catch(move || reply.take_error(variant));
    text.unwrap_or_else(|panic| Some(format!("an error that cannot be shown ({panic})")))
}

/// Returns the dead letter of a message that its handler has refused.
pub(super) fn letter(message: &Message, refusal: &str, at: WallTime) -> Dead {
    let message = Message {
        attempts: message.attempts.saturating_add(1),
        // An outcome has ended its request, so a retry must not look for that request's marker.
        body: Body::parse(&message.body).for_retry(),
        ..message.clone()
    };
    let error = format!(
        "its handler has refused it: {}; what the handler has done stays, and a retry runs it again",
        &refusal[..refusal.floor_char_boundary(MAX_ERROR)]
    );
    Dead { message, error, at }
}

impl Staged {
    /// Stages the letter of a refusal. It bypasses the size limit, because the transaction has been checked already.
    pub(super) fn keep_refusal(&mut self, letter: Dead) {
        let Dead { message, error, .. } = &letter;
        let variant = plain(Body::parse(&message.body).variant());
        let (engine, to) = (Arc::clone(&self.kind.engine), &self.address);
        let text = format!("actor {to} has made `{variant}` a dead letter: {error}");
        let report = move || report(&engine, &text);
        self.changes.callbacks.push(Box::new(report));
        self.note_dead_letter(&message.lane);
        let write = Write::Dead(message.id, Some(letter));
        self.changes.writes.push(write);
    }

    /// Like [`keep_refusal`](Self::keep_refusal), for a tell that was never stored.
    pub(super) fn keep_refused_tell(&mut self, body: &Arc<[u8]>, refusal: &str) {
        let engine = &self.kind.engine;
        let lane = Lane::of_tells(self.address.clone(), HANDLE.into());
        let tell = Message::new(lane, engine.tell_id(), Arc::clone(body));
        self.keep_refusal(letter(&tell, refusal, engine.now()));
    }
}

pub(crate) fn report(engine: &Engine, text: &str) {
    let entry = LogEntry::error("durable");
    engine.system.report(entry, format_args!("{text}"));
}
