//! [`Load`]: clients that keep writing, and whose calls must all succeed.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use zctor::sim::SimTask;
use zctor_durable::prelude::*;

use super::fleet::Fleet;
use crate::notebook::{Notebook, lines};
use crate::{MS, SECOND};

const CLIENTS: u32 = 8;

pub struct Load {
    is_stopped: Arc<AtomicBool>,
    clients: Vec<SimTask<Duration>>,
}

impl Load {
    /// Starts clients on a node. Each one appends 0, 1, 2 and so on to its own key, without IDs.
    pub fn start(fleet: &Fleet, name: &str, notebooks: &Durable<Notebook>) -> Load {
        let (is_stopped, run) = (Arc::new(AtomicBool::new(false)), fleet.sim.random());
        let client = |client| {
            let (fleet, notebooks) = (fleet.clone(), notebooks.clone());
            let (key, is_stopped) = (format!("{run}-{client}"), Arc::clone(&is_stopped));
            fleet.sim.node(name).spawn(async move {
                let (mut written, mut longest) = (0, Duration::ZERO);
                while !is_stopped.load(SeqCst) {
                    let call = notebooks.get(&key).append(written).timeout(30 * SECOND);
                    let (result, took) = fleet.timed(call).await;
                    result.unwrap();
                    (written, longest) = (written + 1, longest.max(took));
                    fleet.sleep((fleet.sim.random() % 400) as u32 * MS).await;
                }
                assert!(written > 0);
                assert_eq!(lines(&notebooks, &key).await, Vec::from_iter(0..written));
                longest
            })
        };
        let clients = (0..CLIENTS).map(client).collect();
        Load {
            is_stopped,
            clients,
        }
    }

    /// Checks that each call was applied once, and returns the time of the slowest one.
    pub async fn stop(self) -> Duration {
        self.is_stopped.store(true, SeqCst);
        let mut longest = Duration::ZERO;
        for client in self.clients {
            longest = longest.max(client.await.expect("the clients' node is alive"));
        }
        longest
    }
}
