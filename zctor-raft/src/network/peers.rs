//! [`Peers`]: the endpoints of one group, by the names of their nodes.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use bytes::Bytes;
use futures_util::future::{BoxFuture, Either};
use tokio::sync::oneshot;
use zctor::AskError;
use zctor::extend::Services;
use zctor::extend::guard::lock;
use zctor::sending::Sent;
use zctor_cluster::Cluster;

use super::wire::{Call, CallError, RaftEndpoint, RaftEndpointHandle, Request, Response, encode};

#[derive(Clone)]
pub(crate) struct Peers(Arc<Shared>);

struct Shared {
    cluster: Cluster,
    name: String,
    /// The group whose leader has answered the first call.
    group: OnceLock<u64>,
    routes: Mutex<BTreeMap<String, Route>>,
}

enum Route {
    Found(RaftEndpointHandle),
    /// The requests that wait for the lookup, in order.
    Sought(Vec<(Bytes, oneshot::Sender<Sent<Bytes>>)>),
}

impl Peers {
    pub(crate) fn new(cluster: &Cluster, name: &str) -> Peers {
        Peers(Arc::new(Shared {
            cluster: cluster.clone(),
            name: name.to_owned(),
            group: OnceLock::new(),
            routes: Mutex::default(),
        }))
    }

    pub(crate) fn cluster(&self) -> &Cluster {
        &self.0.cluster
    }

    /// Returns the name under which the replica of a node is registered.
    pub(crate) fn endpoint_name(&self, node: &str) -> String {
        format!("raft/{}/{node}", self.0.name)
    }

    /// Returns the nodes that may have a replica, this one first.
    pub(crate) fn nodes(&self) -> Vec<String> {
        let mut nodes = vec![self.cluster().name().to_owned()];
        nodes.extend(self.cluster().nodes().iter().map(|it| it.name().to_owned()));
        nodes
    }

    /// Returns the size of the largest call. As an entry it still fits into an append.
    pub(crate) fn max_bytes(&self) -> usize {
        (self.cluster().message_limit() / 2).min(2 << 20)
    }

    /// Like `request`, for a client.
    pub(crate) fn call(
        &self,
        node: &str,
        call: Call,
    ) -> BoxFuture<'static, Result<Bytes, CallError>> {
        let needs_leader = !matches!(call, Call::StaleQuery(_));
        let (shared, group) = (Arc::clone(&self.0), self.0.group.get().copied());
        let response = self.request(node, &Request::Client { group, call });
        Box::pin(async move {
            match response.await? {
                Response::Client { group, result } => {
                    if needs_leader
                        && result.is_ok()
                        && *shared.group.get_or_init(|| group) != group
                    {
                        return Err(CallError::Unknown);
                    }
                    result
                }
                Response::Refused => Err(CallError::NotLeader(None)),
                _ => Err(CallError::Unknown),
            }
        })
    }

    /// Queues a request now, behind all earlier ones to that node. It has no time limit, and fails
    /// with `NotSent` or `Unknown`.
    pub(crate) fn request(
        &self,
        node: &str,
        request: &Request,
    ) -> impl Future<Output = Result<Response, CallError>> + Send + use<> {
        let queued = self.queue(node, encode(request));
        async {
            let sent = match queued {
                Either::Left(sent) => sent,
                Either::Right(later) => later.await.map_err(|_| CallError::NotSent)?,
            };
            match sent.await {
                Ok(bytes) => postcard::from_bytes(&bytes).map_err(|_| CallError::Unknown),
                Err(AskError::Unreachable { .. } | AskError::Full { .. }) => {
                    Err(CallError::NotSent)
                }
                Err(_) => Err(CallError::Unknown),
            }
        }
    }

    fn queue(
        &self,
        node: &str,
        bytes: Bytes,
    ) -> Either<Sent<Bytes>, oneshot::Receiver<Sent<Bytes>>> {
        let mut routes = self.routes();
        if let Some(Route::Found(endpoint)) = routes.get(node)
            && endpoint.is_alive()
        {
            let endpoint = endpoint.clone();
            drop(routes);
            return Either::Left(endpoint.request(bytes).send());
        }
        let (sender, later) = oneshot::channel();
        if let Some(Route::Sought(waiting)) = routes.get_mut(node) {
            waiting.push((bytes, sender));
        } else {
            let _ended = routes.insert(node.to_owned(), Route::Sought(vec![(bytes, sender)]));
            drop(routes);
            self.cluster()
                .system()
                .for_services()
                .spawn(self.clone().look_up(node.to_owned()));
        }
        Either::Right(later)
    }

    async fn look_up(self, node: String) {
        let name = self.endpoint_name(&node);
        let Ok(endpoint) = self.cluster().lookup_on::<RaftEndpoint>(&node, &name).await else {
            let _unsent = self.routes().remove(&node);
            return;
        };
        loop {
            let mut routes = self.routes();
            let waiting = match routes.get_mut(&node) {
                Some(Route::Sought(waiting)) if !waiting.is_empty() => std::mem::take(waiting),
                _ => return drop(routes.insert(node, Route::Found(endpoint))),
            };
            drop(routes);
            for (bytes, sender) in waiting {
                if !sender.is_closed() {
                    drop(sender.send(endpoint.request(bytes).send()));
                }
            }
        }
    }

    fn routes(&self) -> MutexGuard<'_, BTreeMap<String, Route>> {
        lock(&self.0.routes)
    }
}
