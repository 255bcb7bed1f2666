//! kameo's remote actors on libp2p: TCP and yamux, without encryption and without mDNS.
//!
//! Each message is a stream of its own, and kameo allows 100 at a time. So one-way messages are
//! sent with `send_ack`, 64 at a time.

use std::time::Duration;

use futures_util::StreamExt;
use kameo::prelude::*;
use libp2p::identity::Keypair;
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, Swarm, SwarmBuilder, plaintext, tcp, yamux};
use serde::{Deserialize, Serialize};
use tokio::runtime::Runtime;
use tokio::sync::Notify;

use crate::Result;
use crate::caller::{self, TEXT, Target, in_flight};

static CONNECTED: Notify = Notify::const_new();

#[derive(Actor, RemoteActor)]
struct Sink(u64);

#[derive(Serialize, Deserialize)]
struct Echo(String);

#[derive(Serialize, Deserialize)]
struct Note(String);

#[derive(Serialize, Deserialize)]
struct Count;

#[remote_message("echo")]
impl Message<Echo> for Sink {
    type Reply = String;

    async fn handle(&mut self, Echo(text): Echo, _: &mut Context<Self, String>) -> String {
        text
    }
}

#[remote_message("note")]
impl Message<Note> for Sink {
    type Reply = ();

    async fn handle(&mut self, Note(text): Note, _: &mut Context<Self, ()>) {
        self.0 += u64::from(text == TEXT);
    }
}

#[remote_message("count")]
impl Message<Count> for Sink {
    type Reply = u64;

    async fn handle(&mut self, _: Count, _: &mut Context<Self, u64>) -> u64 {
        std::mem::take(&mut self.0)
    }
}

struct Far(RemoteActorRef<Sink>);

impl Target for Far {
    async fn echo(&self, text: String) -> Result<String> {
        Ok(self.0.ask(&Echo(text)).await?)
    }

    async fn tell(&self, count: u64) -> Result<()> {
        in_flight(count, || async {
            Ok(self.0.tell(&Note(TEXT.into())).send_ack().await?)
        })
        .await
    }

    async fn take_count(&self) -> Result<u64> {
        Ok(self.0.ask(&Count).await?)
    }

    async fn watch(&self, watching: fn()) -> Result<()> {
        let linked = Sink::spawn(Sink(0));
        linked.link_remote(&self.0).await?;
        watching();
        linked.wait_for_shutdown().await;
        Ok(())
    }
}

/// Returns a node whose identity is the same after a restart, like the names of the others.
fn swarm(identity: u8) -> Result<Swarm<remote::Behaviour>> {
    let swarm = SwarmBuilder::with_existing_identity(Keypair::ed25519_from_bytes([identity; 32])?)
        .with_tokio()
        .with_tcp(
            tcp::Config::default().nodelay(true),
            |key: &Keypair| std::io::Result::Ok(plaintext::Config::new(key)),
            yamux::Config::default,
        )?
        .with_behaviour(|key| {
            remote::Behaviour::new(key.public().to_peer_id(), Default::default())
        })?
        .with_swarm_config(|config| config.with_idle_connection_timeout(Duration::from_secs(600)))
        .build();
    swarm.behaviour().try_init_global()?;
    Ok(swarm)
}

async fn drive(mut swarm: Swarm<remote::Behaviour>) {
    while let Some(event) = swarm.next().await {
        if let SwarmEvent::ConnectionEstablished {
            peer_id, endpoint, ..
        } = event
        {
            // Lookups ask only the peers whose address is known.
            swarm.add_peer_address(peer_id, endpoint.get_remote_address().clone());
            CONNECTED.notify_one();
        }
    }
}

fn address(port: u16) -> Result<Multiaddr> {
    Ok(format!("/ip4/127.0.0.1/tcp/{port}").parse()?)
}

async fn connect() -> Result<Far> {
    CONNECTED.notified().await;
    loop {
        if let Some(actor) = RemoteActorRef::lookup("sink").await? {
            return Ok(Far(actor));
        }
    }
}

pub fn caller(port: u16) -> Result<()> {
    Runtime::new()?.block_on(async {
        let mut swarm = swarm(1)?;
        swarm.listen_on(address(port)?)?;
        tokio::spawn(drive(swarm));
        tokio::spawn(caller::run(connect)).await?
    })
}

pub fn server(port: u16) -> Result<()> {
    Runtime::new()?.block_on(async {
        let mut swarm = swarm(2)?;
        let sink = Sink::spawn_with_mailbox(Sink(0), mailbox::unbounded());
        // The name is there before the caller sees the connection.
        tokio::select! {
            registered = sink.register("sink") => registered?,
            _ = swarm.by_ref().count() => return Err("the swarm has ended".into()),
        }
        swarm.dial(address(port)?)?;
        tokio::spawn(drive(swarm));
        super::wait_for_parent()
    })
}
