//! The actors that relays have killed and that have not ended yet.
//!
//! A kill is only queued for the other node, while the supervisor restarts the relay at once. The
//! new incarnation waits here, since the old actor may have a name or a file that the new one needs.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use zctor_executor::deadline::Deadline;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{Core, Observer};
use zctor_runtime::{ActorId, Exit};

use crate::remote::actor::Actor;

/// Time limit of the wait.
const LIMIT: Duration = Duration::from_secs(10);

/// The remote actors that relays have killed and that have not exited yet. Give clones of one value
/// to all [relays](super::child) of a transport.
///
/// A restarted relay waits up to 10 seconds for its old actor, because that actor may hold a name
/// or a file that the new one needs.
#[derive(Debug, Clone, Default)]
pub struct Predecessors(Arc<Mutex<BTreeMap<ActorId, oneshot::AsyncReceiver<()>>>>);

struct AtEnd {
    all: Predecessors,
    relay: ActorId,
    sender: Mutex<Option<oneshot::Sender<()>>>,
}

impl Observer for AtEnd {
    fn exited(&self, _: &Exit, _: bool) {
        let sender = lock(&self.sender).take();
        if sender.is_some() {
            lock(&self.all.0).remove(&self.relay);
        }
    }
}

impl Predecessors {
    pub(super) fn add(&self, relay: ActorId, killed: &Actor) {
        let (sender, ended) = oneshot::async_channel();
        lock(&self.0).insert(relay, ended);
        let (all, sender) = (self.clone(), Mutex::new(Some(sender)));
        killed.observe(Arc::new(AtEnd { all, relay, sender }));
    }

    pub(super) async fn wait(&self, relay: &Core) {
        let Some(mut ended) = lock(&self.0).remove(&relay.id) else {
            return;
        };
        let executor = &relay.system.executor;
        let mut limit = Deadline::after(executor, LIMIT);
        poll_fn(|cx| match Pin::new(&mut ended).poll(cx) {
            Poll::Ready(_) => Poll::Ready(()),
            Poll::Pending => limit.poll_passed(cx),
        })
        .await;
    }
}
