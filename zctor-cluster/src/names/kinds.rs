//! Kinds: actors that a node starts when another asks for one.

use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor::extend::guard::{catch, lock, plain};
use zctor::extend::remote::Actor;
use zctor::spawning::StartError;
use zctor::{ExitReason, Failure, Handle, System};
use zctor_codec::{Remote, decode_value, encode_value};

use crate::actors::handles::{decode, encode};
use crate::actors::host::MAX_STARTS;
use crate::actors::hosting::expect_progress;
use crate::actors::imports::typed;
use crate::actors::reader::{Names, SpawnRequest};
use crate::actors::record::Record;
use crate::actors::tables::{Answer, Lent, Offer, Peer};
use crate::error::ClusterError;
use crate::names::directory::{Directory, Factory, Start, check_name};
use crate::names::find::{Subject, request};

/// The reason of a start that fails because the node's system is shutting down. Pools on other
/// nodes compare it, so it must not change.
pub(crate) const SHUT_DOWN: &str = "it was shut down before it had started";

pub(crate) fn factory<P, A>(
    spawn: impl Fn(&System, A) -> Result<P::Handle, Failure> + Send + Sync + 'static,
) -> Factory
where
    P: Remote,
    A: DeserializeOwned + Send + 'static,
{
    let spawn = Arc::new(spawn);
    Arc::new(move |host, body, offers| {
        let (argument, spawn) = (decode(offers, || decode_value(body)), Arc::clone(&spawn));
        Box::pin(async move {
            // A worker that started now would be recalled immediately.
            if host.services.is_shutting_down() {
                return Err(SHUT_DOWN.to_owned());
            }
            let argument =
                argument.map_err(|it| format!("its argument cannot be decoded: {it}"))?;
            let spawn =
                || spawn(&host.system, argument).map_err(|error| plain(&format_args!("{error:?}")));
            let actor = catch(spawn).map_err(|panic| format!("its function {panic}"))?;
            let actor = actor.map_err(|error| match host.system.is_shutting_down() {
                // Spawning fails late in a shutdown, so the error is not blamed on the kind's function.
                true => SHUT_DOWN.to_owned(),
                false => format!(
                    "its function has failed: {}",
                    error.replace("\\n  caused by", "")
                ),
            })?;
            let actor: &Handle<P> = &actor;
            actor.started().await.map_err(|error| match error {
                StartError::Ended {
                    reason: ExitReason::Shutdown,
                    ..
                } => SHUT_DOWN.to_owned(),
                error => catch(|| plain(&format!("{:#}", Failure::from(error))))
                    .unwrap_or_else(|panic| panic),
            })?;
            let lent = host.export(actor, None);
            lent.ok_or_else(|| "it is in another system than the cluster's".to_owned())
        })
    })
}

impl Subject {
    /// An empty reason means that the node has no such kind.
    fn not_started(&self, reason: String) -> ClusterError {
        let Subject { name: kind, node } = self.clone();
        match reason.is_empty() {
            true => ClusterError::UnknownKind { kind, node },
            false => ClusterError::spawn_failed(kind, node, reason),
        }
    }
}

impl Directory {
    pub(crate) fn add_kind(&self, kind: &str, factory: &Factory) -> Result<(), ClusterError> {
        check_name(kind)?;
        let mut lists = lock(&self.lists);
        self.check_open(&lists)?;
        if lists.kinds.contains_key(kind) {
            let Subject { name, node } = Subject::new(kind, &self.host.name);
            return Err(ClusterError::NameTaken { name, node });
        }
        lists.kinds.insert(kind.to_owned(), Arc::clone(factory));
        Ok(())
    }

    fn start(&self, kind: &str, body: &[u8], offers: Vec<Offer>) -> Option<Start> {
        let factory = lock(&self.lists).kinds.get(kind).cloned()?;
        Some(factory(Arc::clone(&self.host), body, offers))
    }

    /// Starts an actor for another node, in a task of its own. The reply has its handle, or as its
    /// body the reason why there is none.
    pub(super) fn serve_spawn(&self, peer: &Arc<Peer>, spawn: SpawnRequest<'_>) {
        let request = spawn.request;
        let Ok(place) = Arc::clone(&self.host.starts).try_acquire_owned() else {
            let reason = format!("{MAX_STARTS} actors are still starting there; try again later");
            return peer.reply(request, reason.as_bytes(), &[]);
        };
        let Some(start) = self.start(spawn.kind, spawn.argument, spawn.offers) else {
            return peer.reply(request, &[], &[]);
        };
        let peer = Arc::clone(peer);
        self.host.system.spawn(async move {
            let started = start.await;
            drop(place);
            match started {
                Ok(mut lent) => {
                    lent.is_child = spawn.is_child;
                    match lent.is_child {
                        true => peer.reply_with_child(request, &lent),
                        false => peer.reply(request, &[], std::slice::from_ref(&lent)),
                    }
                    if peer.has_room(None).is_err() {
                        // The node of the supervisor has left meanwhile.
                        lent.give_back();
                    }
                }
                Err(reason) => peer.reply(request, reason.as_bytes(), &[]),
            }
        });
    }

    pub(crate) async fn spawn_on<P: Remote>(
        &self,
        node: &str,
        kind: &str,
        argument: &(impl Serialize + Sync),
        is_child: bool,
    ) -> Result<Handle<P>, ClusterError> {
        self.check(kind)?;
        let subject = Subject::new(kind, node);
        let peer = self.host.peer(node);
        let limit = peer
            .as_ref()
            .map_or(self.host.limits.message, |it| it.message_limit());
        let encoded = encode(&self.host, limit, |out| encode_value(argument, out))
            .map_err(|error| subject.not_started(format!("its argument {error}")))?;
        if node == self.host.name {
            let here = |lent: &Lent| Offer::Here(lent.export.actor.hold());
            let start = self.start(
                kind,
                &encoded.bytes,
                encoded.handles.iter().map(here).collect(),
            );
            let start = start.ok_or_else(|| subject.not_started(String::new()))?;
            let lent = start.await.map_err(|reason| subject.not_started(reason))?;
            return typed(&lent.export.actor).map_err(|unfit| subject.unfit::<P>(unfit));
        }
        let peer = peer.ok_or_else(|| subject.unreachable())?;
        let record = |request| Record::Spawn {
            request,
            kind,
            is_child,
        };
        let answer = request(
            &peer,
            record,
            (&encoded.bytes, &encoded.handles),
            move |answer| {
                let (body, mut offers) = answer.map_err(|why| subject.unanswered(&why))?;
                let Some(mut offer) = offers.pop() else {
                    return Err(subject.not_started(plain(&String::from_utf8_lossy(body))));
                };
                let handle = offer.accept().map_err(|unfit| subject.unfit::<P>(unfit))?;
                expect_progress(&Actor::of(&handle), body);
                Ok(handle)
            },
        );
        drop(encoded);
        answer.await.unwrap_or_else(|_| Err(self.closed()))
    }

    /// Returns the nodes that have a kind: at least one, the lowest first.
    pub(crate) async fn nodes_with(&self, kind: &str) -> Result<Vec<String>, ClusterError> {
        self.check(kind)?;
        let mut answers = Vec::new();
        for peer in self.host.peers() {
            let record = |request| Record::HasKind { request, kind };
            let read = |answer: Answer<'_>| matches!(answer, Ok(([1], _)));
            answers.push((request(&peer, record, (&[], &[]), read), peer));
        }
        let here = &self.host.name;
        let mut nodes = Vec::from_iter(self.has_kind(kind).then(|| here.clone()));
        for (answer, peer) in answers {
            if answer.await.unwrap_or(false) {
                nodes.push(peer.name().to_owned());
            }
        }
        nodes.sort();
        match nodes.is_empty() {
            true => Err(Subject::new(kind, here).not_started(String::new())),
            false => Ok(nodes),
        }
    }
}
