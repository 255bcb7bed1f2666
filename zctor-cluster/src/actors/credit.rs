//! Flow control for remote children: a relay asks for the free places of the remote mailbox.
//!
//! The request follows the relay's messages in the stream, so the answer allows for all of them.

use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use zctor::extend::remote::RelayReply;

use crate::actors::record::Record;
use crate::actors::tables::{Answer, Export, Peer};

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
        self.reply(request, &(status as u64).to_le_bytes(), &[]);
    }

    /// Answers when the mailbox has room. At most one task waits for each actor.
    pub(super) fn grant_credit(self: &Arc<Peer>, request: u64, export: Option<Arc<Export>>) {
        let reply = move |peer: &Peer, credit: usize| {
            peer.reply(request, &(credit as u64).to_le_bytes(), &[])
        };
        let Some(export) = export else {
            return reply(self, 0);
        };
        let (actor, mut credit) = (export.key.actor, export.target.credit());
        let cx = &mut Context::from_waker(Waker::noop());
        if let Poll::Ready(credit) = credit.as_mut().poll(cx) {
            return reply(self, credit);
        }
        if self.with(|tables| tables.full.insert(actor)) != Some(true) {
            // A second relay of one actor goes on a message at a time.
            return reply(self, 1);
        }
        let peer = Arc::clone(self);
        self.host.system.spawn(async move {
            let credit = credit.await;
            peer.with(|tables| tables.full.remove(&actor));
            reply(&peer, credit);
        });
    }
}
