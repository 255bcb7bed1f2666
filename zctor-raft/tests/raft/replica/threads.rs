//! Real threads, sockets and files.

use std::path::{Path, PathBuf};
use std::time::Duration;

use zctor::System;
use zctor_cluster::Cluster;
use zctor_cluster::link::Direct;
use zctor_raft::{Config, Replica, Role, Storage};

use super::world::{ABC, Journal, Lines, assert_fails};
use crate::executors;

const LIMIT: Duration = Duration::from_secs(120);

pub struct Folder(pub PathBuf);

impl Folder {
    pub fn new(test: &str) -> Folder {
        let name = format!("replica-{test}-{}", std::process::id());
        Folder(Path::new(env!("CARGO_TARGET_TMPDIR")).join(name))
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        std::fs::remove_dir_all(&self.0).ok();
    }
}

pub fn join(system: &System) -> Vec<Cluster> {
    let mut clusters = Vec::new();
    for node in ABC {
        let config = zctor_cluster::Config::new(node, Direct::new("127.0.0.1:0"));
        let config = config.seeds(clusters.first().map(Cluster::address));
        clusters.push(Cluster::join(system, config).wait().unwrap());
    }
    clusters
}

fn start(
    clusters: &[Cluster],
    folder: &Path,
    backup: Option<&Path>,
) -> Result<Vec<Replica<Journal>>, zctor_raft::ReplicaError> {
    let start = |cluster: &Cluster| {
        let mut config = Config::new(ABC, Storage::directory(folder.join(cluster.name())));
        if let Some(backup) = backup {
            config = config.restore(backup);
        }
        Journal::replicate(cluster, "journal", config, Lines::default()).wait()
    };
    clusters.iter().map(start).collect()
}

fn write(replica: &Replica<Journal>) -> usize {
    replica
        .handle()
        .write("line".into())
        .timeout(LIMIT)
        .wait()
        .unwrap()
}

fn stop(replicas: &[Replica<Journal>]) {
    replicas.iter().for_each(|it| it.stop().wait().unwrap());
}

#[test]
fn backup_begins_a_new_group_only_on_empty_storage() -> zctor::Result<()> {
    let folder = Folder::new("backup");
    let [old, new, file] = ["old", "new", "backup"].map(|it| folder.0.join(it));
    let system = executors::system();
    let clusters = join(&system);
    let replicas = start(&clusters, &old, None)?;
    assert_eq!(replicas.iter().map(write).collect::<Vec<_>>(), [1, 2, 3]);
    replicas[1].backup(&file).wait()?;
    write(&replicas[0]);
    stop(&replicas);

    assert_fails(start(&clusters, &old, Some(&file)), "empty storage");
    assert_fails(
        start(&clusters, &new, Some(&old.join("missing"))),
        "missing",
    );
    for count in [4, 5] {
        let replicas = start(&clusters, &new, Some(&file))?;
        assert_eq!(write(&replicas[2]), count);
        stop(&replicas);
    }

    // A later member gets the restored state, which is in no entry of the log.
    let replicas = start(&clusters[..2], &new, None)?;
    let wiped = start(&clusters[2..], &folder.0.join("wiped"), None)?;
    replicas[0].replace("c", "c").wait()?;
    wiped[0].transfer_leadership("c").wait()?;
    assert_eq!(write(&wiped[0]), 6);
    system.shutdown().wait()
}

#[test]
fn end_of_the_system_frees_the_directories() -> zctor::Result<()> {
    let folder = Folder::new("end");
    let mut kept = Vec::new();
    for count in [1, 2] {
        let system = executors::system();
        let replicas = start(&join(&system), &folder.0, None)?;
        assert_eq!(write(&replicas[0]), count);
        system.shutdown().wait()?;
        replicas[0].stopped().wait()?;
        assert_eq!(replicas[0].status().role, Role::Stopped);
        kept.push(replicas);
    }
    Ok(())
}
