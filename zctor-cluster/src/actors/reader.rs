//! [`Reader`]: the driver's side of a session. It carries out the records that arrive, and never
//! waits for an actor.

use std::num::NonZeroUsize;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use zctor::extend::Unanswered;
use zctor::extend::guard::plain;
use zctor::extend::remote::{Recall, Serial, trace_arrival};
use zctor::observe::FailureKind;
use zctor::timers::Sleep;
use zctor_codec::Schema;

use crate::actors::clock::ClockOffset;
use crate::actors::no_reply;
use crate::actors::peer::Backlog;
use crate::actors::record::{MAX_ENTRIES, MAX_HANDLES, Order, Record};
use crate::actors::tables::{Answer, Arrival, Export, Loan, Offer, Peer, TheirSchema};

/// The time for which a confirmation of tells waits to share a payload with other records. It is also the interval
/// at which relayed asks are checked for callers that have left.
const TICK: Duration = Duration::from_millis(20);
/// The most bytes of all schemas of a session. Each schema also counts `SCHEMA_OVERHEAD`, which limits their
/// number.
const MAX_SCHEMA_BYTES: usize = 8 << 20;
const SCHEMA_OVERHEAD: usize = 256;

/// The receiver of the records about names and kinds.
pub(crate) trait Names {
    fn named(&self, peer: &Peer, name: &str, present: bool) -> Result<(), String>;
    fn find(&self, peer: &Peer, request: u64, is_group: bool, name: &str);
    fn has_kind(&self, kind: &str) -> bool;
    fn spawn(&self, peer: &Arc<Peer>, spawn: SpawnRequest<'_>);
}

/// A [`Record::Spawn`] with its body and its handles.
pub(crate) struct SpawnRequest<'a> {
    pub(crate) request: u64,
    pub(crate) kind: &'a str,
    pub(crate) is_child: bool,
    pub(crate) argument: &'a [u8],
    pub(crate) offers: Vec<Offer>,
}

/// A tell or an ask that has arrived.
struct Incoming<'a> {
    actor: u64,
    body: &'a [u8],
    is_relayed: bool,
    trace: Option<(&'a str, u8)>,
}

impl Incoming<'_> {
    fn plain(actor: u64, body: &[u8]) -> Incoming<'_> {
        Incoming {
            actor,
            body,
            is_relayed: false,
            trace: None,
        }
    }
}

pub(crate) struct Reader {
    pub(crate) peer: Arc<Peer>,
    /// One of the nodes leaves, so confirmations wait no more.
    pub(crate) is_closing: bool,
    clock: ClockOffset,
    schemas: Vec<Arc<TheirSchema>>,
    schema_bytes: usize,
    /// The handles for the next body.
    offers: Vec<Offer>,
    /// The actor of the last message of this payload, so that a row of messages takes no lock.
    last: Option<Arc<Export>>,
    tells: u64,
    confirmed: u64,
    /// The number of tells in a row that were refused last and are not reported, and the reason.
    lost: Option<(u64, String)>,
    tick: Option<Sleep>,
}

impl Reader {
    pub(crate) fn new(peer: Arc<Peer>) -> Reader {
        Reader {
            peer,
            is_closing: false,
            clock: ClockOffset::default(),
            schemas: Vec::new(),
            schema_bytes: 0,
            offers: Vec::new(),
            last: None,
            tells: 0,
            confirmed: 0,
            lost: None,
            tick: None,
        }
    }

    /// Carries out a payload. An error ends the session.
    pub(crate) fn read(&mut self, payload: &[u8], names: &dyn Names) -> Result<(), String> {
        let (stamp, mut rest) = payload
            .split_first_chunk()
            .ok_or("a payload is cut short")?;
        let host = &self.peer.host;
        self.clock
            .observe(u64::from_le_bytes(*stamp), host.micros(host.system.now()));
        while !rest.is_empty() {
            if self.peer.has_backlog(Backlog::EndSession) {
                return Err("it sends requests and does not read the answers".to_owned());
            }
            let (record, body) = Record::read(&mut rest)?;
            self.carry_out(record, body, names)?;
        }
        self.last = None;
        self.report_lost();
        Ok(())
    }

    fn carry_out(
        &mut self,
        record: Record<'_>,
        body: &[u8],
        names: &dyn Names,
    ) -> Result<(), String> {
        let peer = &self.peer;
        match record {
            Record::Tell { actor } => self.tell(Incoming::plain(actor, body)),
            Record::Ask {
                actor,
                request,
                deadline,
            } => self.ask(Incoming::plain(actor, body), request, deadline),
            Record::Message {
                actor,
                ask,
                is_relayed,
                trace,
            } => {
                let message = Incoming {
                    actor,
                    body,
                    is_relayed,
                    trace,
                };
                match ask {
                    None => self.tell(message),
                    Some((request, deadline)) => self.ask(message, request, deadline),
                }
            }
            Record::Relayed { actor } => self.tell(Incoming {
                is_relayed: true,
                ..Incoming::plain(actor, body)
            }),
            Record::Progress { actor, report } => {
                peer.progressed(actor, report.progress(), body)?
            }
            Record::Reply { request } => {
                answer(peer, request, Ok((body, std::mem::take(&mut self.offers))))
            }
            Record::NoReply { request, why } => {
                answer(peer, request, Err(no_reply::with_detail(why, body)))
            }
            Record::Cancel { request } => peer.withdraw(request),
            Record::Taken { tells } => drop(peer.with(|tables| tables.tells.settle(tells))),
            Record::Lost {
                tells,
                count,
                reason,
            } => {
                peer.with(|tables| tables.tells.settle(tells.saturating_sub(count)));
                let lost = peer.with(|tables| tables.tells.settle(tells));
                peer.report_lost(
                    lost.unwrap_or_default(),
                    FailureKind::Refused,
                    &plain(reason),
                );
            }
            Record::Schema => self.add_schema(body)?,
            Record::Handle { .. } if self.offers.len() >= MAX_HANDLES => {
                return Err(format!("a message has more than {MAX_HANDLES} handles"));
            }
            Record::Handle {
                key,
                schema,
                name,
                origin,
            } => self.offers.push(Offer::There(Box::new(Loan {
                schema: Arc::clone(self.schemas.get(schema).ok_or("a handle has no schema")?),
                peer: Arc::clone(peer),
                key,
                name: plain(name),
                origin,
                capacity: body
                    .first_chunk()
                    .and_then(|it| NonZeroUsize::new(u32::from_le_bytes(*it) as usize)),
                is_counted: false,
            }))),
            Record::Claim { request, key } => peer.grant(request, key),
            Record::Release { actor, count } => {
                self.last = None;
                let lent = peer.with(|tables| tables.leases.get_mut(&actor)?.release(count));
                if let Some(lent) = lent.flatten() {
                    lent.give_back();
                }
            }
            Record::Status { request, actor } => peer.report_status(request, held(peer, actor)),
            Record::Credit { request, actor } => peer.grant_credit(request, held(peer, actor)),
            Record::LostBeyond {
                actor,
                label,
                tag,
                count,
                reason,
            } => peer.lost_beyond(actor, label, tag, count, reason),
            Record::Forget { actor } => peer.forget(actor),
            Record::Exited {
                actor,
                exit,
                for_good,
            } => peer.exited(actor, &exit, for_good),
            Record::Order { actor, order } => apply_order(peer, actor, order)?,
            Record::Named { name, present } => names.named(peer, name, present)?,
            Record::Find {
                request,
                is_group,
                name,
            } => names.find(peer, request, is_group, name),
            Record::HasKind { request, kind } => {
                peer.reply(request, &[names.has_kind(kind).into()], &[])
            }
            Record::Spawn {
                request,
                kind,
                is_child,
            } => names.spawn(
                peer,
                SpawnRequest {
                    request,
                    kind,
                    is_child,
                    argument: body,
                    offers: std::mem::take(&mut self.offers),
                },
            ),
        }
        Ok(())
    }

    fn add_schema(&mut self, bytes: &[u8]) -> Result<(), String> {
        self.schema_bytes += bytes.len() + SCHEMA_OVERHEAD;
        if self.schema_bytes > MAX_SCHEMA_BYTES {
            return Err(format!(
                "its schemas have more than {MAX_SCHEMA_BYTES} bytes"
            ));
        }
        let schema = Schema::from_bytes(bytes)
            .map_err(|error| plain(&format!("a schema cannot be read: {error}")))?;
        self.schemas.push(TheirSchema::new(schema));
        Ok(())
    }

    fn tell(&mut self, message: Incoming<'_>) {
        let refusal = self.deliver(message, None).err().map(|it| it.to_string());
        match (&mut self.lost, refusal) {
            (None, None) => {}
            (Some((count, reason)), Some(refusal)) if *reason == refusal => *count += 1,
            (_, refusal) => {
                self.report_lost();
                self.lost = refusal.map(|reason| (1, reason));
            }
        }
        self.tells += 1;
    }

    fn ask(&mut self, message: Incoming<'_>, request: u64, deadline: Option<u64>) {
        // The caller learns of its lost tells before it has the reply.
        self.report_lost();
        let deadline = deadline.and_then(|at| self.peer.host.instant(self.clock.ours(at)));
        if let Err(why) = self.deliver(message, Some((request, deadline))) {
            self.peer
                .with(|tables| no_reply::push(&mut tables.outbox, request, why));
        }
    }

    fn deliver(
        &mut self,
        message: Incoming<'_>,
        ask: Option<(u64, Option<Instant>)>,
    ) -> Result<(), Unanswered> {
        let Incoming {
            actor,
            body,
            is_relayed,
            trace,
        } = message;
        let (peer, offers) = (&self.peer, std::mem::take(&mut self.offers));
        if self
            .last
            .as_ref()
            .is_none_or(|last| last.key.actor != actor)
        {
            self.last = held(peer, actor);
        }
        let delivered = match &self.last {
            _ if ask.is_some() && peer.has_backlog(Backlog::RefuseAsks) => Err(Unanswered::Full),
            None => Err(Unanswered::Stopped(None)),
            Some(export) => {
                let serial = ask.map_or(Serial::Tell(self.tells), |(it, _)| Serial::Ask(it));
                let _sender = trace_arrival(&peer.host.system, peer.name(), actor, serial);
                let actor = &export.actor;
                let deliver = || {
                    export.target.deliver(
                        Arrival {
                            peer,
                            actor,
                            ask,
                            is_relayed,
                        },
                        body,
                        offers,
                    )
                };
                peer.host.traces.receive(trace, actor, body, deliver)
            }
        };
        if let Some(export) = self.last.as_ref().filter(|_| is_relayed) {
            export.target.count_arrival(matches!(delivered, Ok(true)));
        }
        match delivered {
            // The relay takes it back, so it is not lost.
            Err(Unanswered::Stopped(_)) if is_relayed && ask.is_none() => Ok(()),
            delivered => delivered.map(drop),
        }
    }

    fn report_lost(&mut self) {
        if let Some((count, reason)) = self.lost.take() {
            self.confirmed = self.tells;
            self.peer.push(&Record::Lost {
                tells: self.tells,
                count,
                reason: &reason,
            });
        }
    }

    /// Takes the next payload for the link.
    pub(crate) fn poll_payload(&mut self, cx: &mut Context<'_>) -> Poll<Vec<u8>> {
        let host = &self.peer.host;
        loop {
            let is_due = self
                .tick
                .take_if(|tick| Pin::new(tick).poll(cx).is_ready())
                .is_some();
            if is_due {
                self.peer.cancel_withdrawn();
            }
            let Some((payload, has_relayed)) = self.peer.with(|tables| {
                while let Some(actor) = tables.progressed.pop() {
                    tables.push_progress(actor, false);
                }
                if self.confirmed < self.tells
                    && (is_due || tables.outbox.bytes() > 0 || self.is_closing)
                {
                    self.confirmed = self.tells;
                    tables
                        .outbox
                        .push(&Record::Taken { tells: self.tells }, &[]);
                }
                let payload = tables.outbox.pop(|| host.micros(host.system.now()));
                tables.is_sending = payload.is_some();
                tables.driver = payload.is_none().then(|| cx.waker().clone());
                (payload, !tables.relayed.is_empty())
            }) else {
                return Poll::Pending;
            };
            if let Some(payload) = payload {
                return Poll::Ready(payload);
            }
            if self.tick.is_some() || !has_relayed && self.confirmed == self.tells {
                return Poll::Pending;
            }
            self.tick = Some(host.services.sleep(TICK));
            if is_due {
                // No loop: in a system that has ended, each sleep is over at once.
                cx.waker().wake_by_ref();
                return Poll::Pending;
            }
        }
    }
}

fn answer(peer: &Peer, request: u64, answer: Answer<'_>) {
    if let Some(waiting) = peer
        .with(|tables| tables.requests.remove(&request))
        .flatten()
    {
        waiting.answer(peer, answer);
    }
}

/// Returns an actor of which the other node has a handle.
fn held(peer: &Peer, actor: u64) -> Option<Arc<Export>> {
    peer.with(|tables| {
        let lease = tables.leases.get(&actor).filter(|lease| lease.is_held())?;
        Some(Arc::clone(&lease.export))
    })?
}

fn apply_order(peer: &Peer, actor: u64, order: Order<'_>) -> Result<(), String> {
    match (order, held(peer, actor)) {
        (Order::Unlink { with }, _) => {
            peer.with(|tables| match with {
                Some(with) => drop(tables.links.remove(&(actor, with))),
                None => tables.unlink_all(actor),
            });
        }
        (Order::LinkEnded { with, exit }, _) => {
            let link = peer.with(|tables| {
                let label = tables.links.remove(&(actor, with))?;
                let ours = tables.leases.get(&actor)?.export.actor.clone();
                Some((ours, tables.proxy(with), label))
            });
            if let Some((ours, theirs, label)) = link.flatten() {
                ours.link_ended(theirs.as_ref(), &label, exit.incarnation, exit.report);
            }
        }
        (_, None) => {}
        (Order::Stop, Some(export)) => export.target.stop(),
        (Order::Kill, Some(export)) => export.target.kill(),
        (Order::ShutDown(limit), Some(export)) => export.target.shut_down(limit),
        (Order::Recall(tag), Some(export)) => export
            .target
            .recall(tag.map_or(Recall::All, Recall::Variant)),
        (Order::RecallWhenLate(seals), Some(export)) => {
            export.target.recall(Recall::WhenLate(seals))
        }
        (Order::RecallAtLeave, Some(export)) => export.target.recall(Recall::AtLeave),
        (Order::Batch { tag, plan }, Some(export)) => export.target.batch(tag, plan),
        (Order::Link { with, label }, Some(_)) => {
            let links = peer.with(|tables| {
                if tables.leases.contains_key(&actor) {
                    tables.links.insert((actor, with), plain(label));
                }
                tables.links.len()
            });
            if links > Some(MAX_ENTRIES) {
                return Err(format!("it has more than {MAX_ENTRIES} links"));
            }
        }
    }
    Ok(())
}
