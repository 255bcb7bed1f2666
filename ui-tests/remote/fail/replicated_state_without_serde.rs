use zctor::prelude::*;

#[actor(replicated)]
enum Ledger {
    Pay,
}

struct Books;

#[handlers]
impl LedgerActor for Books {
    fn pay(&mut self) {}
}

fn start(cluster: &zctor_cluster::Cluster, config: zctor_raft::Config) {
    let _ = Ledger::replicate(cluster, "ledger", config, Books);
}

fn future_as_state(cluster: &zctor_cluster::Cluster, config: zctor_raft::Config) {
    let _ = Ledger::replicate(cluster, "ledger", config, async { Books });
}

fn main() {}
