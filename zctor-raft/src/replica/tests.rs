//! A follower whose leader is the test, for orders of requests that are rare in a group.

use std::time::Duration;

use bytes::Bytes;
use openraft::EntryPayload;
use openraft::vote::leader_id_std::CommittedLeaderId;
use zctor::prelude::*;
use zctor::sim::{Sim, SimNode};
use zctor_cluster::Cluster;
use zctor_cluster::link::Simulated;

use crate::network::Peers;
use crate::network::wire::{Append, Group, Request, Response, Rpc};
use crate::types::{Entry, LogId, Payload, SnapshotMeta, Vote};
use crate::{Config, Replica, Storage};

const SECOND: Duration = Duration::from_secs(1);

#[actor(replicated)]
enum Idle {
    Nothing,
}

#[derive(serde::Serialize, serde::Deserialize)]
struct Empty;

#[handlers]
impl IdleActor for Empty {
    fn nothing(&mut self) {}
}

struct Follower {
    node: SimNode,
    replica: Replica<Idle>,
    peers: Peers,
    member: u64,
}

impl Follower {
    fn start(sim: &Sim) -> Follower {
        let node = sim.system().node("a");
        let link = zctor_cluster::Config::new("a", Simulated::new(&node));
        let cluster = Cluster::join(&node.system(), link).wait().unwrap();
        let config = Config::join(Storage::simulated(&node));
        let replica = Idle::replicate(&cluster, "idle", config, Empty)
            .wait()
            .unwrap();
        let peers = Peers::new(&cluster, "idle");
        let enlist = Request::Enlist(Group {
            id: 1,
            founders: [].into(),
            backup: None,
        });
        let Ok(Ok(Response::Identity(it))) = sim.block_on(peers.request("a", &enlist)) else {
            panic!("not enlisted")
        };
        sim.advance(SECOND);
        Follower {
            node,
            replica,
            peers,
            member: it.member,
        }
    }

    fn send(&self, rpc: Rpc) -> impl Future<Output = Response> + use<> {
        let (group, member) = (1, self.member);
        let response = self
            .peers
            .request("a", &Request::Raft { group, member, rpc });
        async { response.await.unwrap() }
    }
}

fn id(index: u64) -> LogId {
    LogId::new(CommittedLeaderId::new(1), index)
}

fn append(entries: impl IntoIterator<Item = Entry>) -> Rpc {
    Rpc::Append(Append {
        vote: Vote::new_committed(1, 1).into(),
        previous: None,
        committed: None,
        entries: entries.into_iter().map(Into::into).collect(),
    })
}

#[test]
fn snapshot_that_ends_inside_the_log_commits_it_and_is_not_loaded() {
    let sim = Sim::new(0);
    let follower = Follower::start(&sim);
    let ask = |rpc| sim.block_on(follower.send(rpc)).unwrap();
    ask(append((0..=5).map(|index| Entry {
        log_id: id(index),
        payload: EntryPayload::Blank,
    })));
    let (vote, transfer) = (Vote::new_committed(1, 1).into(), 7);
    let bytes = Bytes::from_static(b"no state");
    let checksum = crc32fast::hash(&bytes);
    ask(Rpc::SnapshotPart {
        vote,
        transfer,
        offset: 0,
        bytes,
    });
    let meta = SnapshotMeta {
        last_log_id: Some(id(3)),
        ..SnapshotMeta::default()
    }
    .into();
    let response = ask(Rpc::SnapshotEnd {
        vote,
        transfer,
        meta,
        checksum,
    });
    assert!(matches!(response, Response::Vote(_)));
    sim.advance(SECOND);
    let status = follower.replica.status();
    assert_eq!(
        (status.applied, status.last_index, status.snapshot),
        (3, 5, 0)
    );
}

#[test]
fn requests_behind_a_stuck_vote_are_refused_above_the_budget() {
    let sim = Sim::new(0);
    let follower = Follower::start(&sim);
    follower
        .node
        .disk()
        .set_sync_delay(SECOND * 50..=SECOND * 50);
    let large = || {
        append([Entry {
            log_id: id(0),
            payload: EntryPayload::Normal(Payload(vec![0; 1 << 20].into())),
        }])
    };
    let _waiting: Vec<_> = (0..63).map(|_| follower.send(large())).collect();
    let response = sim.block_on(follower.send(large())).unwrap();
    assert!(matches!(response, Response::Refused));
}
