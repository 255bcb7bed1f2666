//! [`Network`]: the clusters through which a node reaches the others.
//!
//! `open` makes a cluster whose links are pinned to the keys in the store, and `join` uses the program's.
//! A *bridge* has both, so that a service can move from one to the other in rolling updates.

use std::sync::Arc;

use zctor::System;
use zctor::extend::Services;
use zctor_cluster::link::pinned::{KeyPair, Keyring, Pinned};
use zctor_cluster::{Cluster, Config};

use super::addresses::{Exposure, cannot_listen};
use super::loopback::{host_name, is_out_of_reach};
use super::trust::{Trust, Way};
use crate::backend::node_keys::{KeyTable, NodeKey};
use crate::backend::roster::Contact;
use crate::base::error::StoreError;

#[derive(Clone)]
pub(crate) struct Network {
    /// The cluster whose address the node's row has.
    pub(crate) cluster: Cluster,
    /// The pinned cluster of a bridge.
    second: Option<Cluster>,
    pub(super) host: String,
    pub(super) keys: Option<(Arc<Trust>, Arc<dyn KeyTable>)>,
}

impl Network {
    /// Uses only this cluster, and no keys.
    pub(crate) fn of(cluster: Cluster, host: String) -> Network {
        Network {
            cluster,
            second: None,
            host,
            keys: None,
        }
    }

    /// Makes the store's own cluster. With the `program`'s cluster, the node is a bridge.
    pub(crate) async fn listen(
        system: &System,
        table: Arc<dyn KeyTable>,
        exposure: Option<Exposure>,
        program: Option<&Cluster>,
    ) -> Result<Network, StoreError> {
        let host = host_name();
        let name = program.map_or_else(|| node_name(system, &host), |it| it.name().to_owned());
        table.check_rights().await?;
        let pair = KeyPair::generate().map_err(|error| {
            StoreError::configuration(format_args!(
                "this process cannot make the key by which the store's other nodes recognize it: {error}"
            ))
        })?;
        let (keyring, public_key) = (Keyring::default(), pair.public_key().to_vec());
        let (ips, port) = match exposure.clone() {
            Some(exposure) => {
                let (route, port, owned) =
                    (table.local_ip().await?, exposure.port, system.unowned());
                let ips = system
                    .for_services()
                    .spawn_blocking(move || exposure.to_bind(&owned, route));
                (
                    ips.await
                        .map_err(|error| cannot_listen().caused_by(error))??,
                    port,
                )
            }
            None => (Vec::new(), 0),
        };
        let link = Pinned::bind(pair, keyring.clone(), &ips, port).map_err(|error| match port {
            0 => cannot_listen().caused_by(error),
            _ => StoreError::configuration(format_args!(
                "{} ({error}); give each store and each cluster on this machine a different port, or omit `node_port`",
                cannot_listen()
            )),
        })?;
        if !ips.is_empty() && link.addresses().is_empty() {
            return Err(StoreError::unavailable(format_args!(
                "{} at any of {ips:?}; start again when the network is up, or set `node_host`",
                cannot_listen()
            )));
        }
        let key = NodeKey {
            public_key,
            addresses: exposure
                .as_ref()
                .map_or_else(Vec::new, |it| it.to_publish(&link)),
            port: link.port(),
            is_bridge: program.is_some(),
        };
        table.join_with(key.clone());
        let trust = Trust::new(key, exposure.is_some(), host.clone(), keyring);
        let config = Config::new(name, link);
        let (cluster, second) = match program {
            Some(program) => (
                program.clone(),
                Some(join(system, config.secondary()).await?),
            ),
            None => (join(system, config).await?, None),
        };
        Ok(Network {
            cluster,
            second,
            host,
            keys: Some((Arc::new(trust), table)),
        })
    }

    /// Returns the cluster that [`listen`](Self::listen) has made.
    pub(crate) fn own(&self) -> &Cluster {
        self.second.as_ref().unwrap_or(&self.cluster)
    }

    pub(super) fn clusters(&self) -> impl Iterator<Item = &Cluster> {
        [&self.cluster].into_iter().chain(&self.second)
    }

    /// Returns the cluster in which `peer` can be reached, as far as its key is known.
    pub(super) fn cluster_of(&self, peer: &Contact, own: &Contact) -> Option<&Cluster> {
        let by_address = (!is_out_of_reach(peer, own)).then_some(&self.cluster);
        match self.keys.as_ref().map(|(trust, _)| trust.way(peer)) {
            None => by_address,
            Some(Way::Program) => by_address.filter(|_| self.second.is_some()),
            Some(Way::Own) => Some(self.own()),
            Some(Way::Unknown | Way::OutOfReach) => None,
        }
    }
}

/// Returns a name that shows the machine and the process.
fn node_name(system: &System, host: &str) -> String {
    let is_allowed = |it: &char| it.is_ascii_alphanumeric() || "-_.".contains(*it);
    let host: String = host.chars().filter(is_allowed).take(64).collect();
    format!(
        "{host}-{}-{:04x}",
        std::process::id(),
        system.random() as u16
    )
}

async fn join(system: &System, config: Config) -> Result<Cluster, StoreError> {
    // The largest message of a durable actor, with its key and its ID.
    let config = config.message_limit(17 << 20).leave_at_shutdown();
    let joined = Cluster::join(system, config).await;
    joined.map_err(|error| cannot_listen().caused_by(error))
}
