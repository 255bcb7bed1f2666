//! Deploys releases, and causes the faults of the nodes and of the database.

use std::path::{Path, PathBuf};
use std::{fs, mem};

use zctor_rig::bank::Balancer;
use zctor_rig::{Folder, Replication, Server};

use super::events::{FESTIVAL, seats};
use crate::tickets::rollout::check_store;
use crate::tickets::{Shop, next_release, program};

/// Receipts expire after five minutes, so that their table has to level off.
const ARGUMENTS: [&str; 2] = ["--provider-delay=0", "--keep-receipts=300"];

/// A string has the names of nodes.
#[derive(Clone, Copy, Debug)]
pub enum Action {
    Nothing,
    /// Replaces one node at a time by the next release.
    Deploy(&'static str),
    RollBack(&'static str),
    /// Sends SIGKILL to these nodes together, and starts them again.
    Kill(&'static str),
    /// Stops a node until the others have taken its shards.
    Freeze(&'static str),
    /// Kills the primary, promotes its synchronous standby, and rebuilds the old primary as the standby.
    FailOver,
}

pub struct Operator {
    pub shop: Shop,
    pub balancer: Balancer,
    standby: Server,
    /// The URL of the store, with both servers.
    url: String,
    old: PathBuf,
    next: PathBuf,
    /// The program of each node.
    releases: [PathBuf; 3],
    logs: PathBuf,
    _programs: Folder,
}

impl Operator {
    pub fn open_shop(logs: &Path) -> Operator {
        let programs = Folder::new();
        let next = next_release::build(&programs);
        // A copy, so that you can build again while the soak runs.
        let old = programs.path().join("old-tickets");
        fs::copy(program(), &old).unwrap();
        let primary = Server::start();
        let standby = primary.replica(Replication::Synchronous);
        let url = zctor_rig::url(&[primary.port(), standby.port()]);
        let shop = Shop::start_at(&url, &old, seats(FESTIVAL), primary, &ARGUMENTS);
        Operator {
            balancer: Balancer::of(&shop.nodes),
            shop,
            standby,
            url,
            releases: [(); 3].map(|()| old.clone()),
            old,
            next,
            logs: logs.to_owned(),
            _programs: programs,
        }
    }

    /// Returns when all three nodes work again.
    pub fn carry_out(&mut self, action: Action) {
        let nodes = &self.shop.nodes;
        match action {
            Action::Nothing => {}
            Action::Deploy(names) => self.replace(names, &self.next.clone()),
            Action::RollBack(names) => self.replace(names, &self.old.clone()),
            // The balancer notices neither a kill nor a freeze, so the customers meet them.
            Action::Kill(names) => {
                indices(names).for_each(|index| nodes[index].kill());
                indices(names).for_each(|index| self.start(index));
            }
            Action::Freeze(names) => {
                for index in indices(names) {
                    nodes[index].freeze();
                    let owners =
                        "SELECT count(DISTINCT node) FROM zctor.zctor_shards WHERE node <> 0";
                    self.shop.wait_for_sql(owners, "2");
                    nodes[index].thaw();
                }
            }
            Action::FailOver => {
                self.shop.server.kill();
                self.standby.promote();
                mem::swap(&mut self.shop.server, &mut self.standby);
                self.standby.follow(&self.shop.server);
            }
        }
        self.shop.wait_until_all_nodes_have_jobs();
    }

    fn replace(&mut self, names: &str, release: &Path) {
        check_store(&self.shop, release);
        for index in indices(names) {
            self.balancer.withdraw(&self.shop.nodes[index]);
            self.shop.nodes[index].terminate();
            release.clone_into(&mut self.releases[index]);
            self.start(index);
            self.balancer.admit(&self.shop.nodes[index]);
            self.shop.wait_until_all_nodes_have_jobs();
        }
    }

    fn start(&mut self, index: usize) {
        self.shop.nodes[index].start(&self.releases[index], &self.url);
    }
}

/// Keeps the logs, whose folders are deleted.
impl Drop for Operator {
    fn drop(&mut self) {
        let nodes = self.shop.nodes.iter().map(|node| (node.name(), node.log()));
        let servers = [
            ("primary", self.shop.server.log()),
            ("standby", self.standby.log()),
        ];
        for (name, log) in nodes.chain(servers) {
            // A second panic would abort the process.
            let _ = fs::write(self.logs.join(format!("{name}.log")), log);
        }
    }
}

fn indices(names: &str) -> impl Iterator<Item = usize> {
    names.bytes().map(|name| usize::from(name - b'a'))
}
