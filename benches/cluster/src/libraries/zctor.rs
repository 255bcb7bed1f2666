//! zctor over the direct link: with its defaults, with `busy_poll` turned off, and as the worker of a pool.

use std::time::Duration;

use zctor::prelude::*;
use zctor_cluster::link::Direct;
use zctor_cluster::{Cluster, Config};

use crate::Result;
use crate::caller::{self, TEXT, Target};

#[actor(remote)]
enum Sink {
    #[reply(String)]
    Repeat(String),
    Note(String),
    #[reply(u64)]
    Count,
}

struct Notes(u64);

#[handlers]
impl SinkActor for Notes {
    fn repeat(&self, text: String) -> String {
        text
    }

    fn note(&mut self, text: String) {
        self.0 += u64::from(text == TEXT);
    }

    fn count(&mut self) -> u64 {
        std::mem::take(&mut self.0)
    }
}

impl Target for SinkHandle {
    async fn echo(&self, text: String) -> Result<String> {
        Ok(self.repeat(text).await?)
    }

    async fn tell(&self, count: u64) -> Result<()> {
        Ok((0..count).try_for_each(|_| self.note(TEXT.into()))?)
    }

    async fn take_count(&self) -> Result<u64> {
        Ok(self.count().await?)
    }

    async fn watch(&self, watching: fn()) -> Result<()> {
        watching();
        let _ = self.stopped().await;
        Ok(())
    }
}

fn config(name: &str, port: u16, polls: bool) -> Config {
    let link = Direct::new(format!("127.0.0.1:{port}"));
    Config::new(
        name,
        if polls {
            link
        } else {
            link.busy_poll(Duration::ZERO)
        },
    )
}

pub fn caller<const POLLS: bool>(port: u16) -> Result<()> {
    let system = System::new().map_err(|failure| failure.to_string())?;
    let cluster = Cluster::join(&system, config("caller", port, POLLS)).wait()?;
    let (sender, result) = std::sync::mpsc::channel();
    system.spawn(async move {
        let connect = || async { Ok(cluster.wait_for::<Sink>("sink").await?) };
        let _ = sender.send(caller::run(connect).await);
    });
    result.recv()?
}

/// Like [`caller`], but the actor is a remote child, so each message passes its proxy and its window.
pub fn supervisor(port: u16) -> Result<()> {
    let system = System::builder().quiet().build();
    let system = system.map_err(|failure| failure.to_string())?;
    let cluster = Cluster::join(&system, config("caller", port, true)).wait()?;
    let (sender, result) = std::sync::mpsc::channel();
    system.spawn(async move {
        let connect = || async {
            cluster.wait_for::<Sink>("sink").await?;
            // The pool ends with the server, so that the caller notices the kill.
            let builder = cluster.pool::<Sink>("sink", ()).size(1).max_restarts(0);
            let pool = builder.spawn(cluster.system())?;
            pool.detach();
            Ok(pool.next())
        };
        let _ = sender.send(caller::run(connect).await);
    });
    result.recv()?
}

pub fn server<const POLLS: bool>(port: u16) -> Result<()> {
    let system = System::new().map_err(|failure| failure.to_string())?;
    let config = config("server", 0, POLLS).seed(format!("127.0.0.1:{port}"));
    let cluster = Cluster::join(&system, config).wait()?;
    cluster.register_kind::<Sink, ()>("sink", |system, ()| Sink::spawn(system, Notes(0)))?;
    cluster.register("sink", &Sink::spawn(&system, Notes(0)))?;
    super::wait_for_parent()
}
