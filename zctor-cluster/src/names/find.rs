//! Lookups of names and groups.

use std::time::Duration;

use zctor::Handle;
use zctor::extend::guard::{catch, lock};
use zctor::extend::{RouteError, Unanswered};
use zctor_codec::Remote;

use crate::actors::imports::{Unfit, typed};
use crate::actors::record::Record;
use crate::actors::tables::{Answer, Lent, Peer};
use crate::error::ClusterError;
use crate::names::directory::{Directory, Title, check_name};

/// The pause of a wait for a name whose node has not given its actor.
const RETRY: Duration = Duration::from_millis(10);

type Found<P> = Result<Vec<Handle<P>>, ClusterError>;

/// The name or kind that a request is about, and the node that it goes to.
#[derive(Clone)]
pub(super) struct Subject {
    pub(super) name: String,
    pub(super) node: String,
}

impl Subject {
    pub(super) fn new(name: &str, node: &str) -> Subject {
        Subject {
            name: name.to_owned(),
            node: node.to_owned(),
        }
    }

    pub(super) fn unfit<P: Remote>(&self, unfit: Unfit) -> ClusterError {
        let Subject { name, node } = self.clone();
        match unfit {
            Unfit::Protocol(found) => ClusterError::WrongProtocol {
                name,
                node,
                expected: P::NAME,
                found,
            },
            Unfit::Mismatch(difference) => ClusterError::Mismatch {
                name,
                node,
                difference,
            },
            Unfit::TooMany => ClusterError::TooMany { name, node },
        }
    }

    pub(super) fn unreachable(&self) -> ClusterError {
        let Subject { name, node } = self.clone();
        ClusterError::Unreachable { name, node }
    }

    pub(super) fn unanswered(&self, why: &Unanswered) -> ClusterError {
        let Subject { name, node } = self.clone();
        match why {
            Unanswered::Route(RouteError::Unreachable(_)) => self.unreachable(),
            _ => ClusterError::NodeLeft { name, node },
        }
    }
}

/// Sends a request now. `read` runs in the reader, which is where handles must be accepted.
pub(super) fn request<'a, T: Send + 'static>(
    peer: &Peer,
    record: impl FnOnce(u64) -> Record<'a>,
    (body, handles): (&[u8], &[Lent]),
    read: impl FnOnce(Answer<'_>) -> T + Send + 'static,
) -> oneshot::AsyncReceiver<T> {
    let (sender, receiver) = oneshot::async_channel();
    // The waker of the future may belong to any executor.
    let waiting = move |answer: Answer<'_>| drop(catch(|| sender.send(read(answer))));
    peer.request(record, body, handles, Box::new(waiting));
    receiver
}

impl Directory {
    /// Returns the names of all nodes with this one, the lowest first.
    pub(super) fn all_nodes(&self) -> Vec<String> {
        let mut nodes: Vec<_> = lock(&self.host.peers).keys().cloned().collect();
        nodes.push(self.host.name.clone());
        nodes.sort();
        nodes
    }

    /// Skips the actors that a shutdown has closed, so that callers wait for their successors.
    pub(super) fn listed(&self, title: &Title) -> Vec<Lent> {
        let lists = lock(&self.lists);
        let is_open = |lent: &&Lent| !lent.export.actor.is_closed_by_shutdown();
        lists.alive(title).filter(is_open).cloned().collect()
    }

    /// Asks `node` now, and returns the future of its answer.
    fn find_on<P: Remote>(
        &self,
        node: &str,
        title: &Title,
    ) -> impl Future<Output = Found<P>> + use<P> {
        let subject = Subject::new(&title.name, node);
        let (mut known, mut asked) = (Err(subject.unreachable()), None);
        if node == self.host.name {
            let listed = self.listed(title);
            let handles = listed.iter().map(|lent| typed(&lent.export.actor));
            known = handles
                .map(|it| it.map_err(|unfit| subject.unfit::<P>(unfit)))
                .collect();
        } else if let Some(peer) = self.host.peer(node) {
            let record = |request| Record::Find {
                request,
                is_group: title.is_group,
                name: &title.name,
            };
            asked = Some(request(&peer, record, (&[], &[]), move |answer| {
                let (_, offers) = answer.map_err(|why| subject.unanswered(&why))?;
                let handles = offers.into_iter().map(|mut offer| offer.accept());
                handles
                    .map(|it| it.map_err(|unfit| subject.unfit::<P>(unfit)))
                    .collect()
            }));
        }
        async move {
            match asked {
                Some(answer) => answer.await.unwrap_or(known),
                None => known,
            }
        }
    }

    /// Asks all `nodes` at once, and skips those that leave. For a name the first handle is enough.
    async fn find_among<P: Remote>(&self, nodes: &[String], title: &Title) -> Found<P> {
        self.check(&title.name)?;
        let answers: Vec<_> = nodes.iter().map(|node| self.find_on(node, title)).collect();
        let mut handles = Vec::new();
        for answer in answers {
            match answer.await {
                Err(ClusterError::Unreachable { .. } | ClusterError::NodeLeft { .. }) => {}
                found => handles.extend(found?),
            }
            if !title.is_group && !handles.is_empty() {
                break;
            }
        }
        Ok(handles)
    }

    pub(super) fn check(&self, name: &str) -> Result<(), ClusterError> {
        check_name(name)?;
        self.check_open(&lock(&self.lists))
    }

    pub(crate) async fn members<P: Remote>(&self, group: &str) -> Found<P> {
        self.find_among(&self.all_nodes(), &Title::group(group))
            .await
    }

    pub(crate) async fn lookup<P: Remote>(&self, name: String) -> Result<Handle<P>, ClusterError> {
        let title = Title::name(&name);
        let owners = lock(&self.lists).owners(&self.host.name, &name);
        if let Some(handle) = self.find_among(&owners, &title).await?.pop() {
            return Ok(handle);
        }
        // The announcement of a new name may still be on its way.
        let nodes = self.all_nodes();
        let found = self.find_among(&nodes, &title).await?.pop();
        found.ok_or(ClusterError::NotFound { name, nodes })
    }

    pub(crate) async fn lookup_on<P: Remote>(
        &self,
        node: String,
        name: String,
    ) -> Result<Handle<P>, ClusterError> {
        self.check(&name)?;
        let found = self.find_on(&node, &Title::name(&name)).await?.pop();
        let nodes = vec![node];
        found.ok_or(ClusterError::NotFound { name, nodes })
    }

    pub(crate) async fn wait_for<P: Remote>(&self, name: &str) -> Result<Handle<P>, ClusterError> {
        check_name(name)?;
        loop {
            let owners = self.until(name, |lists| {
                Some(lists.owners(&self.host.name, name)).filter(|nodes| !nodes.is_empty())
            });
            if let Some(handle) = self
                .find_among(&owners.await?, &Title::name(name))
                .await?
                .pop()
            {
                return Ok(handle);
            }
            self.host.services.sleep(RETRY).await;
        }
    }
}
