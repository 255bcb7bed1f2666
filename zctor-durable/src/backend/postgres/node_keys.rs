//! The statements about the public keys of nodes.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};

use futures_util::FutureExt;
use tokio_postgres::{Error, Row};

use super::connection::Connection;
use super::errors::Fault;
use super::pool::ConnectionUse;
use super::statement::Statement;
use super::{Postgres, Shared, rights};
use crate::backend::Answer;
use crate::backend::node_keys::{KeyTable, KeyedContact, NodeKey};
use crate::backend::roster::Contact;
use crate::base::ids::{NodeId, ProcessId};

pub(super) const PUBLISH: &str = "zctor_publish_key_1";

impl KeyTable for Postgres {
    fn check_rights(&self) -> Answer<()> {
        self.ask(ConnectionUse::Write, "join", |connection, shared| {
            check_rights(connection, shared).boxed()
        })
    }

    fn local_ip(&self) -> Answer<Option<IpAddr>> {
        self.ask(ConnectionUse::Write, "join", |connection, _| {
            Box::pin(async { Ok(connection.server().and_then(source_for)) })
        })
    }

    fn join_with(&self, key: NodeKey) {
        self.shared.own_key.get_or_init(|| key);
    }

    fn peers(&self, own: Contact) -> Answer<Vec<KeyedContact>> {
        self.ask(ConnectionUse::Load, "read", move |connection, shared| {
            Box::pin(async move {
                let mut peers = read(connection, shared, own.process).await?;
                if let Some(at) = peers
                    .iter()
                    .position(|it| it.contact.process == own.process)
                    && let Some(key) = shared.own_key.get()
                {
                    peers.remove(at);
                    publish(connection, shared, &own, key).await?;
                }
                Ok(peers)
            })
        })
    }

    fn release_of(&self, node: NodeId) -> Answer<Option<String>> {
        self.query(ConnectionUse::Load, move |connection, shared| {
            Box::pin(async move {
                let mut select = Statement::new(format!(
                    "SELECT min(release) FROM {}.zctor_node_releases WHERE node = $1",
                    shared.schema
                ));
                Ok(connection.query_one(select.bind(node)).await?.try_get(0)?)
            })
        })
    }
}

/// The driver hides its socket. Connecting a UDP socket chooses the same route, and sends nothing.
fn source_for(server: SocketAddr) -> Option<IpAddr> {
    let any = match server {
        SocketAddr::V4(_) => IpAddr::from(Ipv4Addr::UNSPECIFIED),
        SocketAddr::V6(_) => IpAddr::from(Ipv6Addr::UNSPECIFIED),
    };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect(server).ok()?;
    Some(socket.local_addr().ok()?.ip().to_canonical()).filter(|ip| !ip.is_loopback())
}

async fn check_rights(connection: &Connection, shared: &Shared) -> Result<(), Fault> {
    let schema = shared.pool.target.schema();
    rights::require(connection, schema, rights::TO_HAVE_A_KEY).await?;
    rehearse(connection, shared).await
}

/// Only an attempt shows what the policies allow. No node has this process, so no row remains.
async fn rehearse(connection: &Connection, shared: &Shared) -> Result<(), Fault> {
    let nobody = Contact {
        process: ProcessId(-1),
        ..Contact::default()
    };
    read(connection, shared, nobody.process).await?;
    publish(connection, shared, &nobody, &NodeKey::default()).await
}

async fn publish(
    connection: &Connection,
    shared: &Shared,
    contact: &Contact,
    key: &NodeKey,
) -> Result<(), Fault> {
    let mut call = Statement::call(shared.scope(), PUBLISH);
    bind(&mut call, contact, key);
    connection.query(&call).await.map(drop)
}

/// Binds the arguments of [`PUBLISH`].
pub(super) fn bind<'a>(call: &mut Statement<'a>, contact: &'a Contact, key: &'a NodeKey) {
    call.bind(contact.process).bind(&*contact.name);
    call.bind(&*key.public_key);
    call.bind_array(Some(key.addresses.iter().map(String::as_str).collect()));
    call.bind(i32::from(key.port)).bind(key.is_bridge);
}

async fn read(
    connection: &Connection,
    shared: &Shared,
    own: ProcessId,
) -> Result<Vec<KeyedContact>, Fault> {
    let mut call = Statement::call(shared.scope(), "zctor_peers_1");
    let rows = connection.query(call.bind(own)).await?;
    rows.iter().map(|row| Ok(peer(row)?)).collect()
}

fn peer(row: &Row) -> Result<KeyedContact, Error> {
    let key = match row.try_get("key")? {
        Some(public_key) => Some(NodeKey {
            public_key,
            addresses: row.try_get("addresses")?,
            // The table's constraint keeps the cast exact.
            port: row.try_get::<_, i32>("port")? as u16,
            is_bridge: row.try_get("is_bridge")?,
        }),
        None => None,
    };
    let contact = contact(row)?;
    Ok(KeyedContact { contact, key })
}

pub(super) fn contact(row: &Row) -> Result<Contact, Error> {
    Ok(Contact {
        process: row.try_get("process")?,
        name: row.try_get("name")?,
        address: row.try_get("address")?,
        host: row.try_get("host")?,
    })
}
