//! The settings of a node.

use std::sync::Arc;
use std::time::Duration;

use zctor::extend::guard::plain;

use crate::link::Link;
use crate::link::typed::{self, Addresses};
use crate::session::limits::{self, FAILURE_TIMEOUTS, MAX_MESSAGE, MAX_PEERS, MAX_TEXT};

/// The settings of a node: its name, its link, its seeds and its limits.
///
/// The join checks them, and fails with [`JoinError::Config`](crate::JoinError::Config).
///
/// ```
/// use std::time::Duration;
/// use zctor_cluster::{Config, link::Direct};
///
/// let config = Config::new("worker-1", Direct::new("127.0.0.1:0"))
///     .seed("127.0.0.1:7400")
///     .failure_timeout(Duration::from_secs(2));
/// # let _ = config;
/// ```
#[doc(alias = "ClusterConfig")]
#[doc(alias = "NodeConfig")]
#[derive(Clone, Debug)]
#[must_use]
pub struct Config {
    pub(crate) name: String,
    pub(crate) link: Arc<dyn Link>,
    pub(crate) seeds: Addresses,
    pub(crate) cluster_name: Option<String>,
    pub(crate) requires_cluster_name: bool,
    pub(crate) failure_timeout: Duration,
    join_timeout: Option<Duration>,
    pub(crate) message_limit: usize,
    pub(crate) queue_limit: usize,
    pub(crate) leaves_at_shutdown: bool,
    pub(crate) is_secondary: bool,
}

impl Config {
    /// Returns the settings of a node without seeds, which starts a new cluster.
    ///
    /// The name must be unique in the cluster. It has 1 to 255 ASCII letters, digits, `-`, `_` and
    /// `.`. With TLS it is the name in the node's certificate.
    ///
    /// Two nodes with one name can both be admitted, at the same moment or during a partition. About
    /// 15 s after both can reach the cluster, one of them leaves, and its health check `nodes` says why.
    pub fn new(name: impl Into<String>, link: impl Link) -> Self {
        Self {
            name: typed::setting(name),
            link: Arc::new(link),
            seeds: Addresses::default(),
            cluster_name: None,
            requires_cluster_name: false,
            failure_timeout: Duration::from_secs(5),
            join_timeout: None,
            message_limit: 16 << 20,
            queue_limit: 64 << 20,
            leaves_at_shutdown: false,
            is_secondary: false,
        }
    }

    /// Adds the address of a node through which this node joins. The join needs only one seed to
    /// answer.
    ///
    /// All nodes can share one list of seeds, because a node that is among its own seeds starts
    /// alone if no other seed admits it. Such a node fails to join only if all other seeds refuse
    /// its version or certificate. A node keeps dialing unconnected seeds for as long as it runs.
    ///
    /// A seed may be a host name with many or changing addresses, such as a headless service of
    /// Kubernetes, or the address of a load balancer. The node keeps looking for other nodes behind
    /// such a seed, so nodes that have started alone become one cluster.
    pub fn seed(mut self, address: impl Into<String>) -> Self {
        self.seeds.push(typed::trimmed(&address.into()).to_owned());
        self
    }

    /// Adds several [seeds](Self::seed), up to 256 in all.
    pub fn seeds(self, addresses: impl IntoIterator<Item = impl Into<String>>) -> Self {
        addresses.into_iter().fold(self, Self::seed)
    }

    /// Names the cluster, so that this node refuses the nodes of a cluster with another name.
    ///
    /// Give each environment its own name, because an address that was a seed of staging can belong
    /// to production a moment later. The name has 1 to 255 ASCII letters, digits, `-`, `_` and `.`.
    /// It is not a secret, and does not replace TLS.
    ///
    /// Nodes without a cluster name are accepted, so a running cluster can get its name one node at
    /// a time. After that, add [`require_cluster_name`](Self::require_cluster_name).
    ///
    /// ```
    /// use zctor_cluster::{Config, link::Direct};
    ///
    /// let config = Config::new("shop-0", Direct::new("127.0.0.1:0"))
    ///     .cluster_name("shop.production")
    ///     .require_cluster_name();
    /// # let _ = config;
    /// ```
    pub fn cluster_name(mut self, name: impl Into<String>) -> Self {
        self.cluster_name = Some(typed::setting(name));
        self
    }

    /// Refuses nodes that have no [cluster name](Self::cluster_name). The join fails if this node
    /// has no cluster name itself.
    pub fn require_cluster_name(mut self) -> Self {
        self.requires_cluster_name = true;
        self
    }

    /// Sets how long another node may be silent before it is declared dead: 10 ms to 1 hour, 5
    /// seconds by default.
    ///
    /// Two nodes use the shorter of their two settings. They stay connected if either node, or the
    /// network, pauses for up to half this time.
    pub fn failure_timeout(mut self, timeout: Duration) -> Self {
        self.failure_timeout = timeout;
        self
    }

    /// Sets how long the join keeps trying its seeds.
    ///
    /// The default is 10 seconds, or twice the [failure timeout](Self::failure_timeout) if that is
    /// longer: a restarted node may have to wait until its earlier process is declared dead.
    /// Over NATS, a shorter timeout does not end that wait for a node that may start alone.
    pub fn join_timeout(mut self, timeout: Duration) -> Self {
        self.join_timeout = Some(timeout);
        self
    }

    /// Sets the size of the largest encoded message or reply: up to 1 GiB, 16 MiB by default.
    pub fn message_limit(mut self, bytes: usize) -> Self {
        self.message_limit = bytes;
        self
    }

    /// Sets the number of bytes that may wait to be sent to one node: 64 MiB by default.
    pub fn queue_limit(mut self, bytes: usize) -> Self {
        self.queue_limit = bytes;
        self
    }

    /// Makes the shutdown of the system end with [`leave`](crate::Cluster::leave), after the actors
    /// and the replicas have stopped. Use it for a node that is stopped on purpose, such as a pod.
    ///
    /// Without this setting a shutdown says no goodbye, so the other nodes treat this node as dead:
    /// they keep dialing it, and its last confirmations of tells may not arrive. Their health checks
    /// report no lost node in either case.
    pub fn leave_at_shutdown(mut self) -> Self {
        self.leaves_at_shutdown = true;
        self
    }

    /// Lets the node have the name of a node of another cluster in the same system. Only that other
    /// node reports health and series.
    #[doc(hidden)]
    pub fn secondary(mut self) -> Self {
        self.is_secondary = true;
        self
    }

    pub(crate) fn join_limit(&self) -> Duration {
        let default = Duration::from_secs(10).max(self.failure_timeout.saturating_mul(2));
        self.join_timeout.unwrap_or(default)
    }

    /// Returns the rule that a setting breaks, as an error.
    pub(crate) fn check(&self) -> Result<(), String> {
        Err(if !limits::is_name(&self.name) {
            format!("a name must have 1 to {MAX_TEXT} ASCII letters, digits, `-`, `_` and `.`")
        } else if let Some(name) = self
            .cluster_name
            .as_ref()
            .filter(|name| !limits::is_name(name))
        {
            let name = plain(name);
            format!(
                "cluster_name `{name}` must have 1 to {MAX_TEXT} ASCII letters, digits, `-`, `_` and `.`"
            )
        } else if self.requires_cluster_name && self.cluster_name.is_none() {
            "require_cluster_name needs a cluster_name for this node too".to_owned()
        } else if self.seeds.len() > MAX_PEERS {
            format!("there must be at most {MAX_PEERS} seeds")
        } else if let Some(seed) = self.seeds.iter().find(|seed| !limits::is_address(seed)) {
            let seed = plain(&typed::masked(seed));
            format!("seed `{seed}` must have 1 to {MAX_TEXT} bytes, and no control characters")
        } else if !FAILURE_TIMEOUTS.contains(&self.failure_timeout) {
            format!("failure_timeout must be in {FAILURE_TIMEOUTS:?}")
        } else if self.join_limit().is_zero() {
            "join_timeout must not be zero".to_owned()
        } else if !(1..=MAX_MESSAGE).contains(&self.message_limit) {
            format!("message_limit must be 1 to {MAX_MESSAGE} bytes")
        } else if self.queue_limit == 0 {
            "queue_limit must not be zero".to_owned()
        } else {
            return Ok(());
        })
    }
}
