//! The start and the end of a node.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{RwLock, oneshot};
use zctor::System;
use zctor::extend::Services;
use zctor::extend::guard::plain;

use super::clock::{Clock, Timer};
use super::node_task::NodeTask;
use super::shared::Shared;
use super::upper::Upper;
use crate::config::Config;
use crate::link::{Endpoint, LinkError, LinkErrorKind};
use crate::session::limits::{MAX_TEXT, Timing, is_address};
use crate::session::{Hello, JoinError, Membership, Node, Overview, RELEASE};

/// A running node. It runs until it leaves or its system ends, also if this value is dropped.
pub(crate) struct Driver {
    shared: Arc<Shared>,
    /// Locked by the task of the node for as long as it runs.
    running: Arc<RwLock<()>>,
}

impl Driver {
    /// Listens, and waits until a seed has let the node in. If the future is dropped before, the
    /// node leaves.
    pub(crate) fn start(
        system: &System,
        config: Config,
        upper: Arc<dyn Upper>,
    ) -> impl Future<Output = Result<Self, JoinError>> + Send + use<> {
        Self::join(system.for_services(), config, upper)
    }

    async fn join(
        system: System,
        config: Config,
        upper: Arc<dyn Upper>,
    ) -> Result<Self, JoinError> {
        let node = plain(&config.name);
        if let Err(reason) = config.check() {
            return Err(JoinError::Config { node, reason });
        }
        // Each store that bridges one cluster has a secondary cluster with that name.
        let suffix = if config.is_secondary {
            format!(" (secondary {:08x})", system.random() as u32)
        } else {
            String::new()
        };
        let Some(name) = system.reserve_service_name(&format!("{}{suffix}", config.name)) else {
            return Err(JoinError::AlreadyJoined { node });
        };
        let clock = Clock::new(&system);
        let endpoint = match listen(&system, &config).await {
            Ok(endpoint) => endpoint,
            Err(_) if system.has_ended() => return Err(JoinError::SystemEnded { node }),
            Err(error) => return Err(JoinError::Link { node, error }),
        };
        let local = Hello {
            node: Node::new(config.name.as_str(), system.random()),
            address: endpoint.address().to_owned(),
            timing: Timing(config.failure_timeout),
            message_limit: config.message_limit,
            cluster: config.cluster_name.clone(),
            release: Some(RELEASE.to_owned()),
            requires_cluster: config.requires_cluster_name,
        };
        let deadline = clock.now().saturating_add(config.join_limit());
        let mut membership = Membership::new(local.clone(), &config.seeds, deadline);
        for seed in config.seeds.iter() {
            if endpoint.resolve(seed).is_some() {
                membership.look_up(seed);
            }
        }
        if !endpoint.has_exclusive_address() {
            membership.look_for_namesake();
        }
        if endpoint.dials_by_name() {
            membership.dial_by_name();
        }
        let shared = Shared::new(local, clock, membership);
        let (sender, joined) = oneshot::channel();
        let running = Arc::new(RwLock::new(()));
        system.spawn(NodeTask {
            shared: Arc::clone(&shared),
            upper,
            endpoint,
            timer: Timer::default(),
            joined: Some(sender),
            _name: name,
            _running: Arc::clone(&running).write_owned().await,
        });
        let driver = scopeguard::guard(Self { shared, running }, |driver| {
            driver.shared.input(|membership, _| membership.leave());
        });
        match joined.await {
            Ok(Ok(())) => Ok(scopeguard::ScopeGuard::into_inner(driver)),
            Ok(Err(error)) => {
                // The caller may try again at once, with the same name and address.
                driver.leave().await;
                Err(error)
            }
            Err(_) => Err(JoinError::SystemEnded { node }),
        }
    }

    pub(crate) fn node(&self) -> Node {
        self.shared.local.node.clone()
    }

    pub(crate) fn address(&self) -> String {
        self.shared.local.address.clone()
    }

    pub(crate) fn failure_timeout(&self) -> Duration {
        self.shared.local.timing.0
    }

    pub(crate) fn connect(&self, name: &str, address: &str) {
        (self.shared).input(|membership, now| membership.connect(now, name, address));
    }

    pub(crate) fn overview(&self) -> Overview {
        self.shared.read(Membership::overview)
    }

    pub(crate) fn may_be_restarting(&self, node: &str) -> bool {
        (self.shared).read(|membership, now| membership.may_be_restarting(now, node))
    }

    pub(crate) fn refusal_of(&self, node: &str, within: Duration) -> Option<String> {
        (self.shared).read(|membership, now| membership.refusal_of(now, node, within))
    }

    /// Returns false if the node has left, or its task was dropped.
    pub(crate) fn is_running(&self) -> bool {
        self.running.try_read().is_err()
    }

    /// Tells the peers that this system shuts down, and waits until all have confirmed that.
    pub(crate) async fn announce_shutdown(&self) {
        (self.shared).input(|membership, _| membership.announce_shutdown());
        self.shared.announced.notified().await;
    }

    /// Sends the payloads that are ready, exchanges goodbyes, and frees the address and the name.
    /// The first poll begins this, and a drop does not stop it.
    pub(crate) fn leave(&self) -> impl Future<Output = ()> + Send + use<> {
        let (shared, left) = (Arc::clone(&self.shared), self.left());
        async move {
            shared.input(|membership, _| membership.leave());
            left.await;
        }
    }

    /// Waits until the node has left.
    pub(crate) fn left(&self) -> impl Future<Output = ()> + Send + use<> {
        let running = Arc::clone(&self.running);
        async move { drop(running.read().await) }
    }
}

/// Opens the endpoint, and checks its address and those of the seeds.
async fn listen(system: &System, config: &Config) -> Result<Box<dyn Endpoint>, LinkError> {
    let limit = config
        .join_limit()
        .max(Timing(config.failure_timeout).handshake());
    let Ok(endpoint) = system
        .timeout(limit, config.link.listen_in(system, &config.name))
        .await
    else {
        let text = format!("the link did not start to listen within {limit:?}");
        return Err(LinkError::new(LinkErrorKind::Unreachable, text));
    };
    let endpoint = endpoint?;
    if !is_address(endpoint.address()) {
        let text =
            format!("its address must have 1 to {MAX_TEXT} bytes, and no control characters");
        return Err(LinkError::new(LinkErrorKind::Config, text));
    }
    config
        .seeds
        .iter()
        .try_for_each(|seed| endpoint.check_address(seed))?;
    Ok(endpoint)
}
