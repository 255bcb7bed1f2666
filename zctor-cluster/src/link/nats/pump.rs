//! The task that moves the bytes of one lane to and from the NATS client.

use std::collections::VecDeque;
use std::time::Duration;

use async_nats::{Client, Message, StatusCode, Subject, Subscriber};
use futures_util::StreamExt;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior, interval_at, timeout};

use super::flow::{Fault, Flow, HEADER, Kind};
use super::pipe::{CAPACITY, PumpEnd, pipe};
use crate::link::framed::{Framed, closed};
use crate::link::io_thread::IoThread;
use crate::link::{Lane, LinkError, LinkErrorKind};

/// A lane that was idle for this long sends an empty message. Its number shows the peer that the
/// last one was lost, and the server answers it if the peer is gone.
const PROBE: Duration = Duration::from_millis(500);
/// The time for the last messages of a lane to leave.
const LINGER: Duration = Duration::from_secs(2);

/// The subscription of this end of a lane.
pub(super) struct Inbox {
    pub(super) client: Client,
    pub(super) subject: Subject,
    pub(super) messages: Subscriber,
    /// Changes, to the error for it, when the client loses its server.
    pub(super) disconnects: watch::Receiver<LinkError>,
    pub(super) thread: IoThread,
}

impl Inbox {
    pub(super) async fn publish(&self, to: &Subject, payload: Vec<u8>) -> Result<(), LinkError> {
        publish(&self.client, to.clone(), self.subject.clone(), payload).await
    }

    /// Starts the pump of a lane to the subject `to` of the node `peer`.
    pub(super) fn into_lane(self, to: Subject, peer: &str) -> Box<dyn Lane> {
        let (lane_end, pump_end) = pipe();
        let peer = format!("node `{peer}`");
        let handle = self.thread.handle().clone();
        let pump = Pump {
            inbox: self,
            flow: Flow::default(),
            began: Instant::now(),
            to,
            peer: peer.clone(),
            received: VecDeque::new(),
            delivered: 0,
            idle: true,
        };
        handle.spawn(pump.run(pump_end));
        Framed::lane(lane_end, peer, None)
    }
}

pub(super) async fn publish(
    client: &Client,
    to: Subject,
    reply: Subject,
    payload: Vec<u8>,
) -> Result<(), LinkError> {
    let sent = client.publish_with_reply(to.clone(), reply, payload.into());
    sent.await
        .map_err(|error| lost(format!("cannot publish to `{to}`: {error}")))
}

pub(super) async fn subscribe(client: &Client, subject: Subject) -> Result<Subscriber, LinkError> {
    let subscribed = client.subscribe(subject.clone()).await;
    subscribed.map_err(|error| lost(format!("cannot subscribe to `{subject}`: {error}")))
}

/// Waits until the client has lost its server.
pub(super) async fn disconnected(mut disconnects: watch::Receiver<LinkError>) -> LinkError {
    let _ = disconnects.changed().await;
    disconnects.borrow().clone()
}

struct Pump {
    inbox: Inbox,
    to: Subject,
    peer: String,
    flow: Flow,
    began: Instant,
    /// Data for which the pipe had no room. Copies, since a payload keeps the client's whole read
    /// buffer allocated.
    received: VecDeque<Vec<u8>>,
    /// The bytes of the first of `received` that are in the pipe.
    delivered: usize,
    idle: bool,
}

impl Pump {
    async fn run(mut self, mut pipe: PumpEnd) {
        let disconnected = disconnected(self.inbox.disconnects.clone());
        let result = tokio::select! {
            biased;
            error = disconnected => Err(error),
            result = self.transfer(&mut pipe) => result,
        };
        if let Err(error) = result {
            let _ = pipe.failure.set(error);
        }
        drop(pipe.outgoing);
        let Self {
            inbox,
            to,
            mut flow,
            began,
            received,
            mut delivered,
            ..
        } = self;
        let _thread = inbox.thread.clone();
        let reset = async move {
            let _ = inbox
                .publish(&to, flow.send(began.elapsed(), Kind::Reset, &[]))
                .await;
            let _ = inbox.client.flush().await;
        };
        let deliver = async move {
            for data in received {
                let _ = pipe
                    .incoming
                    .write_all(&data[std::mem::take(&mut delivered)..])
                    .await;
            }
            drop(pipe.incoming);
        };
        let _ = tokio::join!(timeout(LINGER, reset), deliver);
    }

    /// Runs until the lane fails, or is dropped.
    async fn transfer(&mut self, pipe: &mut PumpEnd) -> Result<(), LinkError> {
        let longest = self.inbox.client.max_payload().saturating_sub(HEADER);
        let mut buffer = vec![0; longest.clamp(1, CAPACITY)];
        let mut probes = interval_at(Instant::now() + PROBE, PROBE);
        probes.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let room = self.flow.room(self.began.elapsed()).min(buffer.len());
            let pending = self
                .received
                .front()
                .map_or(&[][..], |data| &data[self.delivered..]);
            if pending.is_empty() && self.flow.peer_has_finished() {
                let _ = pipe.incoming.shutdown().await;
            }
            tokio::select! {
                message = self.inbox.messages.next() => {
                    self.receive(message.ok_or_else(|| lost("the NATS client has ended".into()))?)?;
                }
                Ok(count) = pipe.incoming.write(pending), if !pending.is_empty() => {
                    self.advance(count).await?;
                }
                Ok(count) = pipe.outgoing.read(&mut buffer[..room]), if room > 0 => {
                    let kind = if count == 0 { Kind::Finish } else { Kind::Data };
                    self.send(kind, &buffer[..count]).await?;
                }
                // A dropped lane first sends as much as the window allows.
                () = pipe.lane.closed(), if room == 0 => {
                    if !self.flow.lift_budget() {
                        return Ok(());
                    }
                }
                _ = probes.tick() => {
                    if self.idle {
                        self.send(Kind::Data, &[]).await?;
                    }
                    self.idle = true;
                }
            }
        }
    }

    async fn send(&mut self, kind: Kind, data: &[u8]) -> Result<(), LinkError> {
        self.idle = false;
        self.inbox
            .publish(&self.to, self.flow.send(self.began.elapsed(), kind, data))
            .await
    }

    /// Counts bytes that the pipe has taken.
    async fn advance(&mut self, count: usize) -> Result<(), LinkError> {
        self.delivered += count;
        if self
            .received
            .front()
            .is_some_and(|data| data.len() == self.delivered)
            && let Some(data) = self.received.pop_front()
        {
            self.delivered = 0;
            if self.flow.consume(data.len()) {
                self.send(Kind::Data, &[]).await?;
            }
        }
        Ok(())
    }

    fn receive(&mut self, message: Message) -> Result<(), LinkError> {
        let peer = &self.peer;
        if message.status == Some(StatusCode::NO_RESPONDERS) {
            let text = format!("{peer} has closed the lane, or is no longer connected to NATS");
            return Err(LinkError::new(LinkErrorKind::Closed, text));
        }
        // A second node with the name of the peer has accepted the lane too.
        if message.reply.as_ref() != Some(&self.to) {
            return Ok(());
        }
        match self.flow.receive(self.began.elapsed(), &message.payload) {
            Ok(Kind::Reset) => Err(closed(peer)),
            Ok(_) => {
                if message.payload.len() > HEADER {
                    self.received.push_back(message.payload[HEADER..].to_vec());
                }
                Ok(())
            }
            Err(Fault::Gap { expected, found }) => Err(lost(format!(
                "NATS has lost a message from {peer}: number {found} came in place of {expected}"
            ))),
            Err(Fault::Malformed) => {
                let text = format!("{peer} has sent a malformed NATS message");
                Err(LinkError::new(LinkErrorKind::Protocol, text))
            }
        }
    }
}

pub(super) fn lost(message: String) -> LinkError {
    LinkError::new(LinkErrorKind::Lost, message)
}
