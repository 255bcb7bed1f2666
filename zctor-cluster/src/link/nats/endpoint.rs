//! Connects to a NATS server, and opens and accepts lanes through it.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;

use async_nats::connection::State;
use async_nats::{Client, ConnectOptions, Event, Subject, Subscriber};
use futures_util::StreamExt;
use tokio::sync::{mpsc, watch};
use tokio::time::timeout;
use zctor::extend::guard::lock;

use super::claim::Claim;
use super::connect::Connector;
use super::flow::{ACCEPT, OPEN, SUBSCRIPTION_CAPACITY};
use super::pump::{Inbox, disconnected, lost, subscribe};
use super::subjects::{Subjects, WITH_BUDGET, check_seed};
use crate::link::io_thread::IoThread;
use crate::link::traits::LaneResult;
use crate::link::{Endpoint, Lane, LinkError, LinkErrorKind, Opening};

/// The most lanes and errors that wait for `poll_accept`.
const BACKLOG: usize = 128;
/// The client leaves a server that is silent for three of these.
const PING_INTERVAL: Duration = Duration::from_secs(3);
/// The time for a server to return the first message.
const SERVER_TIME: Duration = Duration::from_secs(10);
/// The time by which a node delays a lane to its own name, so that a namesake answers first.
/// This is for one that has just started on another server, which the claim may have missed.
const OWN_NAME_DELAY: Duration = Duration::from_millis(250);

pub(super) struct NatsEndpoint {
    connection: Arc<Connection>,
    accepted: Mutex<mpsc::Receiver<LaneResult>>,
}

struct Connection {
    client: Client,
    node: String,
    subjects: Subjects,
    /// The beginning of the IDs of this endpoint's lanes.
    instance: String,
    /// True while another client may have this node's name. The node then leaves a lane to its own
    /// name for that client to accept, however slow the client is.
    is_contested: AtomicBool,
    disconnects: watch::Receiver<LinkError>,
    thread: IoThread,
}

impl NatsEndpoint {
    pub(super) async fn connect(
        node: String,
        connector: Connector,
        subjects: Subjects,
        thread: IoThread,
    ) -> Result<Box<dyn Endpoint>, LinkError> {
        // An invalid name needs no connection.
        subjects.of(&node, "open")?;
        let server = connector.name();
        let (accept, mut accepted) = mpsc::channel(BACKLOG);
        let (disconnect, disconnects) =
            watch::channel(lost(format!("node `{node}` has lost {server}")));
        let configure = |options| {
            report_events(options, server.clone(), disconnect.clone(), accept.clone())
                .name(format!("zctor {node}"))
                .subscription_capacity(SUBSCRIPTION_CAPACITY)
                .ping_interval(PING_INTERVAL)
        };
        let client = connector.connect(&configure).await?;
        let instance = unique_token(&client);
        let connection = Arc::new(Connection {
            client,
            node,
            subjects,
            instance,
            is_contested: AtomicBool::new(true),
            disconnects,
            thread,
        });
        let (claim, requests) = connection.claim(None).await?;
        tokio::select! {
            biased;
            Some(Err(error)) = accepted.recv() => return Err(connection.with_advice(error)),
            answer = timeout(SERVER_TIME, claim.finds_rival()) => {
                let silent = |_| unreachable(format!("{server} delivers no messages"));
                connection.is_contested.store(answer.map_err(silent)??, Relaxed);
            }
        }
        let listener = Arc::clone(&connection);
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = accept.closed() => {}
                () = listener.serve(requests, &accept) => {}
            }
        });
        Ok(Box::new(Self {
            connection,
            accepted: Mutex::new(accepted),
        }))
    }
}

impl Drop for NatsEndpoint {
    /// Closes the lanes that were not taken, including those that the link's thread is accepting.
    fn drop(&mut self) {
        // A lane that is sent after the receiver's drop stays in the channel until all senders are
        // gone. The client has one, and the lane keeps the client, so the lane would never close.
        let mut accepted = std::mem::replace(&mut *lock(&self.accepted), mpsc::channel(1).1);
        accepted.close();
        let drain = async move { while accepted.recv().await.is_some() {} };
        self.connection.thread.handle().spawn(drain);
    }
}

impl Endpoint for NatsEndpoint {
    fn address(&self) -> &str {
        &self.connection.node
    }

    fn has_exclusive_address(&self) -> bool {
        false
    }

    fn check_address(&self, address: &str) -> Result<(), LinkError> {
        check_seed(address)?;
        self.connection.subjects.of(address, "open").map(drop)
    }

    fn open(&self, address: &str) -> Opening<Box<dyn Lane>> {
        let (connection, peer) = (Arc::clone(&self.connection), address.to_owned());
        self.connection.thread.run(async move {
            let mut disconnects = connection.disconnects.clone();
            if connection.client.connection_state() == State::Connected {
                disconnects.mark_unchanged();
            } else {
                disconnects.mark_changed();
            }
            // The caller drops this future after the failure timeout. A namesake that was silent for
            // so long is considered dead: the server needs minutes to notice a lost machine.
            let timed_out = scopeguard::guard((), |()| {
                if peer == connection.node {
                    connection.is_contested.store(false, Relaxed);
                }
            });
            let result = tokio::select! {
                biased;
                error = disconnected(disconnects) => Err(unreachable(error.to_string())),
                result = connection.open(&peer) => result,
            };
            scopeguard::ScopeGuard::into_inner(timed_out);
            result
        })
    }

    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<LaneResult> {
        let mut accepted = lock(&self.accepted);
        match accepted.poll_recv(cx) {
            Poll::Ready(Some(result)) => Poll::Ready(result),
            _ => Poll::Pending,
        }
    }
}

impl Connection {
    async fn inbox(&self) -> Result<Inbox, LinkError> {
        let token = unique_token(&self.client);
        let id = format!("{}{token}{WITH_BUDGET}", self.instance);
        let subject = self.subjects.of(&self.node, &id)?;
        let mut disconnects = self.disconnects.clone();
        disconnects.mark_unchanged();
        Ok(Inbox {
            messages: subscribe(&self.client, subject.clone()).await?,
            client: self.client.clone(),
            subject,
            disconnects,
            thread: self.thread.clone(),
        })
    }

    async fn claim(
        &self,
        earlier: Option<&mut Subscriber>,
    ) -> Result<(Claim, Subscriber), LinkError> {
        let token = unique_token(&self.client);
        Claim::send(&self.client, &self.subjects, &self.node, token, earlier).await
    }

    /// Returns true if the name is uncontested. Asks the server again if it was contested, because
    /// the other node may have exited since.
    async fn has_name(&self, requests: &mut Subscriber) -> bool {
        let mut disconnects = self.disconnects.clone();
        disconnects.mark_unchanged();
        if self.is_contested.load(Relaxed)
            && let Ok((claim, renewed)) = self.claim(Some(requests)).await
        {
            *requests = renewed;
            tokio::select! {
                _ = disconnected(disconnects) => {}
                answer = timeout(SERVER_TIME, claim.finds_rival()) => {
                    self.is_contested.fetch_and(answer != Ok(Ok(false)), Relaxed);
                }
            }
        }
        !self.is_contested.load(Relaxed)
    }

    fn with_advice(&self, error: LinkError) -> LinkError {
        if error.kind() != LinkErrorKind::Authentication {
            return error;
        }
        let all = self.subjects.all();
        LinkError::new(
            error.kind(),
            format!("{error}: allow it to publish and subscribe to `{all}`"),
        )
    }

    async fn open(&self, peer: &str) -> LaneResult {
        let subject = self.subjects.of(peer, "open")?;
        let mut inbox = self.inbox().await?;
        // A request to a node that is just leaving is lost, and the server answers the next one.
        // Only the first asks for a lane, except that each makes `serve` check a contested name.
        let repeats = peer == self.node && self.is_contested.load(Relaxed);
        let mut request = OPEN;
        let answer = loop {
            inbox.publish(&subject, request.to_vec()).await?;
            if !repeats {
                request = &[];
            }
            if let Ok(answer) = timeout(Duration::from_secs(1), inbox.messages.next()).await {
                break answer;
            }
        };
        match answer
            .filter(|answer| answer.payload == ACCEPT)
            .and_then(|answer| answer.reply)
        {
            Some(to) if self.subjects.owner(&to).is_some() => Ok(inbox.into_lane(to, peer)),
            _ => Err(unreachable(format!(
                "no node `{peer}` listens at the NATS subject `{subject}`"
            ))),
        }
    }

    async fn serve(self: &Arc<Self>, mut requests: Subscriber, accept: &mpsc::Sender<LaneResult>) {
        while let Some(request) = requests.next().await {
            let Some(to) = request.reply.filter(|_| request.payload == OPEN) else {
                continue;
            };
            let Some(peer) = self.subjects.owner(&to) else {
                continue;
            };
            let Ok(place) = accept.clone().reserve_owned().await else {
                return;
            };
            if to.contains(&self.instance) {
                if !self.has_name(&mut requests).await {
                    continue;
                }
                let (this, to, peer) = (Arc::clone(self), to.clone(), peer.to_owned());
                tokio::spawn(async move {
                    tokio::time::sleep(OWN_NAME_DELAY).await;
                    place.send(this.accept(&to, &peer).await);
                });
                continue;
            }
            place.send(self.accept(&to, peer).await);
        }
    }

    async fn accept(&self, to: &Subject, peer: &str) -> LaneResult {
        let inbox = self.inbox().await?;
        inbox.publish(to, ACCEPT.to_vec()).await?;
        Ok(inbox.into_lane(to.clone(), peer))
    }
}

/// Makes a lost server end all lanes, and passes the client's problems to `poll_accept`.
fn report_events(
    options: ConnectOptions,
    server: String,
    disconnect: watch::Sender<LinkError>,
    accept: mpsc::Sender<LaneResult>,
) -> ConnectOptions {
    let loss = disconnect.borrow().clone();
    options.event_callback(move |event| {
        let problem = match event {
            Event::Disconnected => {
                disconnect.send_replace(loss.clone());
                Some(loss.clone())
            }
            Event::ClientError(reason) => {
                let error = lost(format!("{loss}, and cannot connect again: {reason}"));
                let is_new = *disconnect.borrow() != error;
                // `open` reads the text. A notification would end lanes.
                disconnect.send_if_modified(|stored| {
                    stored.clone_from(&error);
                    false
                });
                is_new.then_some(error)
            }
            Event::ServerError(error) => {
                let message = format!("{server} says to this node: {error}");
                Some(
                    match message.to_lowercase().contains("permissions violation") {
                        true => LinkError::new(LinkErrorKind::Authentication, message),
                        false => lost(message),
                    },
                )
            }
            _ => None,
        };
        if let Some(problem) = problem {
            let _ = accept.try_send(Err(problem));
        }
        std::future::ready(())
    })
}

fn unique_token(client: &Client) -> String {
    client.new_inbox().trim_start_matches("_INBOX.").to_owned()
}

fn unreachable(message: String) -> LinkError {
    LinkError::new(LinkErrorKind::Unreachable, message)
}
