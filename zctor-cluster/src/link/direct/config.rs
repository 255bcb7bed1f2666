//! The configuration of the direct link.

use std::time::Duration;

use zctor::System;

use super::endpoint::{DirectEndpoint, Settings};
use crate::link::io_thread::IoThread;
use crate::link::renewal::Owner;
use crate::link::tcp::Address;
use crate::link::typed::OwnAddress;
use crate::link::{Endpoint, Link, LinkError, LinkErrorKind, Opening, Tls};

/// A link that connects the nodes directly over TCP, without a server. A seed is a `host:port`.
///
/// Without [`tls`](Self::tls) or [`insecure`](Self::insecure), the link listens and connects only
/// on loopback, so that a cluster is not exposed by accident.
///
/// ```
/// use zctor_cluster::link::{Direct, Link};
///
/// let link = Direct::new("127.0.0.1:0");
/// let endpoint = futures_executor::block_on(link.listen("alpha"))?;
/// assert!(endpoint.address().starts_with("127.0.0.1:"));
/// # Ok::<(), zctor_cluster::link::LinkError>(())
/// ```
#[doc(alias = "Tcp")]
#[doc(alias = "TcpTransport")]
#[derive(Clone, Debug)]
#[must_use]
pub struct Direct {
    listen: OwnAddress,
    advertise: Option<OwnAddress>,
    settings: Settings,
}

impl Direct {
    /// Returns a link that listens at `address`, a `host:port`. Port 0 picks a free port.
    pub fn new(address: impl Into<String>) -> Self {
        Self {
            listen: OwnAddress::new(address),
            advertise: None,
            settings: Settings {
                tls: None,
                insecure: false,
                busy_poll: Duration::from_micros(100),
            },
        }
    }

    /// Sets the address at which other nodes reach this node. You need it if the node listens on
    /// `0.0.0.0`, or behind a forwarded port. Port 0 stands for the port on which the node listens.
    #[doc(alias = "node_host")]
    pub fn advertise(mut self, address: impl Into<String>) -> Self {
        self.advertise = Some(OwnAddress::new(address));
        self
    }

    /// Encrypts all connections, and requires a certificate from each peer.
    pub fn tls(mut self, tls: Tls) -> Self {
        self.settings.tls = Some(tls);
        self
    }

    /// Allows all addresses without TLS, for a network that authenticates and encrypts by itself.
    ///
    /// Any host that reaches the port can then join under any name, and use all registered actors.
    /// This setting has no effect on a link with TLS.
    pub fn insecure(mut self) -> Self {
        self.settings.insecure = true;
        self
    }

    /// Sets how long a node polls its socket for a reply after a write, before it sleeps. The
    /// default is 100 µs. Zero saves processor time, but makes asks slower.
    ///
    /// Actors run between the polls. If the replies on a connection usually take longer than
    /// `time`, the node polls that connection less and less often.
    pub fn busy_poll(mut self, time: Duration) -> Self {
        self.settings.busy_poll = time;
        self
    }

    /// Checks the configuration, and returns the addresses to listen at and to advertise.
    fn check(&self, node: &str) -> Result<(Address, Address), LinkError> {
        let listen = self.settings.address(&self.listen.0)?;
        let advertise = self
            .settings
            .address(&self.advertise.as_ref().unwrap_or(&self.listen).0)?;
        if advertise.is_unspecified() {
            let message = format!(
                "other nodes cannot reach node `{node}` at {advertise}: \
                 pass the address of this machine to `Direct::advertise`"
            );
            return Err(LinkError::new(LinkErrorKind::Config, message));
        }
        Ok((listen, advertise))
    }

    fn start(&self, owner: Owner) -> Opening<Box<dyn Endpoint>> {
        let (checked, mut settings) = (self.check(&owner.node), self.settings.clone());
        Box::pin(async move {
            let (listen, advertise) = checked?;
            let thread = IoThread::start().await?;
            let runner = thread.clone();
            let bind = async move {
                if let Some(tls) = &mut settings.tls {
                    *tls = tls.for_node(owner).await?;
                }
                DirectEndpoint::bind(listen, advertise, settings, thread).await
            };
            runner.run(bind).await
        })
    }
}

impl Link for Direct {
    fn listen(&self, node: &str) -> Opening<Box<dyn Endpoint>> {
        self.start(Owner::new(node, None))
    }

    fn listen_in(&self, system: &System, node: &str) -> Opening<Box<dyn Endpoint>> {
        self.start(Owner::new(node, Some(system)))
    }
}
