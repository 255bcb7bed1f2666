//! Flow control: a proxy or the relay of a remote child asks for the free slots of the remote mailbox.
//!
//! The request follows their messages in the stream, so the answer allows for all of them.

use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use zctor::extend::remote::RelayReply;

use crate::actors::record::Record;
use crate::actors::tables::{Answer, Export, Peer};

/// The most requests of one node that wait for one mailbox. Each is of a proxy, a relay, or a node behind it.
const MAX_WAITING: usize = 1024;

impl Peer {
    /// Asks for the credit of an actor of the other node. The credit is 0 if the session ends.
    pub(super) fn request_credit(&self, actor: u64, relay: RelayReply) {
        self.request_number(|request| Record::Credit { request, actor }, relay);
    }

    /// Asks for the status of an actor's mailbox. The status is "closed" if the session ends.
    pub(super) fn request_status(&self, actor: u64, relay: RelayReply) {
        self.request_number(|request| Record::Status { request, actor }, relay);
    }

    fn request_number(&self, record: impl Fn(u64) -> Record<'static>, relay: RelayReply) {
        let waiting = move |answer: Answer<'_>| {
            let bytes = answer.ok().and_then(|(body, _)| body.try_into().ok());
            let number = bytes.map_or(0, u64::from_le_bytes);
            relay.send(usize::try_from(number).unwrap_or(usize::MAX));
        };
        self.request(record, &[], &[], Box::new(waiting));
    }

    pub(super) fn report_status(&self, request: u64, export: Option<Arc<Export>>) {
        let status = export.map_or(0, |export| export.target.status());
        self.reply_number(request, status);
    }

    /// Answers when the mailbox has room. At most one task waits for each actor.
    pub(super) fn grant_credit(self: &Arc<Peer>, request: u64, export: Option<Arc<Export>>) {
        let Some(export) = export else {
            return self.reply_number(request, 0);
        };
        let actor = export.key.actor;
        let waiting = self.with(|tables| {
            let later = tables.full.get_mut(&actor)?;
            Some((later.len() < MAX_WAITING).then(|| later.push(request)))
        });
        match waiting.flatten() {
            Some(Some(())) => return,
            Some(None) => return self.reply_number(request, 1),
            None => {}
        }
        let mut credit = export.target.credit();
        let cx = &mut Context::from_waker(Waker::noop());
        if let Poll::Ready(credit) = credit.as_mut().poll(cx) {
            return self.reply_number(request, credit);
        }
        self.with(|tables| tables.full.insert(actor, Vec::new()));
        let peer = Arc::clone(self);
        self.host.system.spawn(async move {
            let credit = credit.await;
            let later = peer.with(|tables| tables.full.remove(&actor));
            peer.reply_number(request, credit);
            for request in later.flatten().unwrap_or_default() {
                // The first request has got all free slots.
                peer.reply_number(request, credit.min(1));
            }
        });
    }

    fn reply_number(&self, request: u64, number: usize) {
        self.reply(request, &(number as u64).to_le_bytes(), &[]);
    }
}
