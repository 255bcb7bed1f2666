//! The [`Request`] for which the current handler works.
//!
//! An ask brings it in its reply channel, and a timer, a pipe or a message of `ctx.send` keeps the request of the
//! handler that has made it. While the handler is polled, the request is also with the thread (`deadlock/tracker.rs`),
//! where a new ask finds it.
//!
//! The flag `IN_REQUEST` takes the actor off the fast paths of its task and of its message loop. The one restores the
//! request for each poll, and the other ends it before the next message. So other actors pay nothing.

use std::sync::atomic::Ordering::AcqRel;

use crate::cell::core::Core;
use crate::cell::flags::IN_REQUEST;
use crate::deadlock::tracker;
use crate::request::Request;
use crate::util::lock::lock;

impl Core {
    /// Notes that the next or the current handler works for `request`. Called by the actor's task.
    pub(crate) fn begin_request(&self, request: Option<Request>) {
        if request.is_some() {
            lock(&self.traffic().request).clone_from(&request);
            self.set_flags(IN_REQUEST);
            tracker::set_request(request);
        }
    }

    /// Gives the request to this thread, at the start of a poll.
    pub(crate) fn resume_request(&self) {
        if self.has_flag(IN_REQUEST) {
            let request = lock(&self.traffic().request).clone();
            tracker::set_request(request);
        }
    }

    /// Takes the request, because its handler has ended.
    pub(crate) fn end_request(&self) -> Option<Request> {
        if !self.has_flag(IN_REQUEST) {
            return None;
        }
        self.flags.fetch_and(!IN_REQUEST, AcqRel);
        tracker::set_request(None);
        lock(&self.traffic().request).take()
    }
}
