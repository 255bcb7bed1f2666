//! ractor_cluster. The caller finds the actor in a process group, which it monitors.

use std::net::Ipv4Addr;

use ractor::{Actor, ActorRef, RpcReplyPort, SupervisionEvent, call, pg};
use ractor_cluster::{NodeServer, NodeServerMessage, RactorClusterMessage};
use tokio::runtime::Runtime;
use tokio::sync::Notify;

use crate::Result;
use crate::caller::{self, TEXT, Target};

const GROUP: &str = "sink";

static GROUP_CHANGED: Notify = Notify::const_new();

mod message {
    use super::{RactorClusterMessage, RpcReplyPort};

    #[derive(RactorClusterMessage)]
    pub enum Message {
        #[rpc]
        Echo(String, RpcReplyPort<String>),
        Note(String),
        #[rpc]
        Count(RpcReplyPort<u64>),
    }
}
use message::Message;

/// The actor of the server, and the caller's monitor of the group.
struct Sink;

impl Actor for Sink {
    type Msg = Message;
    type State = u64;
    type Arguments = ();

    async fn pre_start(&self, _: ActorRef<Message>, (): ()) -> Result<u64> {
        Ok(0)
    }

    async fn handle(&self, _: ActorRef<Message>, message: Message, count: &mut u64) -> Result<()> {
        match message {
            Message::Echo(text, reply) => reply.send(text)?,
            Message::Note(text) => *count += u64::from(text == TEXT),
            Message::Count(reply) => reply.send(std::mem::take(count))?,
        }
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        _: ActorRef<Message>,
        _: SupervisionEvent,
        _: &mut u64,
    ) -> Result<()> {
        GROUP_CHANGED.notify_one();
        Ok(())
    }
}

impl Target for ActorRef<Message> {
    async fn echo(&self, text: String) -> Result<String> {
        Ok(call!(self, Message::Echo, text)?)
    }

    async fn tell(&self, count: u64) -> Result<()> {
        Ok((0..count).try_for_each(|_| self.cast(Message::Note(TEXT.into())))?)
    }

    async fn take_count(&self) -> Result<u64> {
        Ok(call!(self, Message::Count)?)
    }

    async fn watch(&self, watching: fn()) -> Result<()> {
        watching();
        while member().is_some() {
            GROUP_CHANGED.notified().await;
        }
        Ok(())
    }
}

fn member() -> Option<ActorRef<Message>> {
    pg::get_members(&GROUP.to_owned()).pop().map(ActorRef::from)
}

async fn connect() -> Result<ActorRef<Message>> {
    loop {
        match member() {
            Some(actor) => return Ok(actor),
            None => GROUP_CHANGED.notified().await,
        }
    }
}

async fn node(name: &str, port: u16) -> Result<ActorRef<NodeServerMessage>> {
    let node = NodeServer::new(
        port,
        "bench".into(),
        name.into(),
        "127.0.0.1".into(),
        None,
        None,
    );
    let node = node.with_listen_addr(Ipv4Addr::LOCALHOST.into());
    Ok(Actor::spawn(None, node, ()).await?.0)
}

pub fn caller(port: u16) -> Result<()> {
    Runtime::new()?.block_on(async {
        let _node = node("caller", port).await?;
        let (monitor, _) = Actor::spawn(None, Sink, ()).await?;
        pg::monitor(GROUP.into(), monitor.get_cell());
        tokio::spawn(caller::run(connect)).await?
    })
}

pub fn server(port: u16) -> Result<()> {
    Runtime::new()?.block_on(async {
        let node = node("server", 0).await?;
        let (sink, _) = Actor::spawn(None, Sink, ()).await?;
        pg::join(GROUP.into(), vec![sink.get_cell()]);
        ractor_cluster::client_connect(&node, (Ipv4Addr::LOCALHOST, port)).await?;
        super::wait_for_parent()
    })
}
