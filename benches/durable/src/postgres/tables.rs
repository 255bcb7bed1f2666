//! Reads the tables of a zctor store, beside its nodes.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tokio_postgres::Client;

use super::server::connect;

const PATIENCE: Duration = Duration::from_secs(120);

pub struct Tables(Client);

impl Tables {
    pub async fn open(url: &str) -> Tables {
        Tables(connect(url).await)
    }

    /// Waits until the 256 shards of each enum are spread evenly over this many nodes. That includes
    /// an enum that a node has announced, and that has no shards yet.
    pub async fn until_balanced(&self, nodes: usize) {
        self.until_balanced_with(&[], nodes).await;
    }

    /// Like [`Tables::until_balanced`], but also waits for these enums. A node announces an enum
    /// only after its start has returned, so until then no table shows that it is missing.
    pub async fn until_balanced_with(&self, kinds: &[&str], nodes: usize) {
        let kinds = kinds.join(",");
        let is_balanced = format!(
            "WITH owned AS (
                SELECT kind, count(*) FILTER (WHERE node <> 0) AS shards
                FROM zctor.zctor_shards GROUP BY kind, node
            ), expected AS (
                SELECT kind FROM owned
                UNION SELECT unnest(kinds) FROM zctor.zctor_nodes WHERE NOT revoked
                UNION SELECT unnest('{{{kinds}}}'::text[])
            ), kinds AS (
                SELECT count(shards) = {nodes} AND sum(shards) = 256 AND max(shards) - min(shards) <= 1 AS is_even
                FROM expected LEFT JOIN owned USING (kind) GROUP BY kind
            ) SELECT coalesce(bool_and(is_even), false) FROM kinds"
        );
        self.until(&is_balanced, Duration::from_millis(100)).await;
    }

    /// Waits until no tell or timer is left, and returns how long that took.
    pub async fn until_delivered(&self) -> Duration {
        let is_empty = "SELECT NOT EXISTS (SELECT FROM zctor.zctor_messages)";
        self.until(is_empty, Duration::from_millis(20)).await
    }

    /// Panics unless the stored balances add up to `money`. The nodes answer from their memory, so
    /// their answers do not show that.
    pub async fn audit(&self, money: u64) {
        let sum = "SELECT sum((state::json ->> 'cents')::bigint)::bigint FROM zctor.zctor_states";
        let stored = self.number(sum).await;
        assert_eq!(stored, money, "the stored balances are wrong");
    }

    /// Returns the commits of all nodes so far, including heartbeats. A large commit also raises
    /// its node's number by 2^24, which leaves room for heartbeats.
    pub async fn commits(&self) -> u64 {
        let sum = "SELECT sum(commit_number % (1 << 24))::bigint FROM zctor.zctor_nodes";
        self.number(sum).await
    }

    /// Returns the states, messages and receipts that were inserted, updated or deleted so far.
    /// A busy connection reports its rows up to a second late.
    pub async fn written_rows(&self) -> u64 {
        let sum = "SELECT sum(n_tup_ins + n_tup_upd + n_tup_del)::bigint FROM pg_stat_user_tables
            WHERE relname IN ('zctor_states', 'zctor_messages', 'zctor_receipts')";
        self.number(sum).await
    }

    /// Stores the keys `0..keys` of an enum, each with one cent.
    pub async fn seed(&self, kind: &str, keys: u64) {
        let states = format!(
            r#"INSERT INTO zctor.zctor_states
            SELECT '{kind}', n::text, 1, '{{"cents":1}}' FROM generate_series(0, {keys} - 1) n"#
        );
        for statement in [&states, "VACUUM ANALYZE zctor.zctor_states", "CHECKPOINT"] {
            self.0.batch_execute(statement).await.unwrap();
        }
    }

    /// Returns the node of each shard, or 0 for a shard without an owner.
    pub async fn owners(&self) -> Vec<i64> {
        let owners = "SELECT array_agg(node ORDER BY kind, shard) FROM zctor.zctor_shards";
        self.0.query_one(owners, &[]).await.unwrap().get(0)
    }

    pub async fn receipts(&self) -> u64 {
        let count = "SELECT count(*) FROM zctor.zctor_receipts";
        self.number(count).await
    }

    /// Returns the KiB of each table, with its indexes.
    pub async fn sizes(&self) -> BTreeMap<String, i64> {
        let sizes = "SELECT relname::text, pg_total_relation_size(relid) / 1024
            FROM pg_stat_user_tables WHERE schemaname = 'zctor'";
        let rows = self.0.query(sizes, &[]).await.unwrap();
        rows.iter().map(|row| (row.get(0), row.get(1))).collect()
    }

    async fn number(&self, query: &str) -> u64 {
        let row = self.0.query_one(query, &[]).await.unwrap();
        row.get::<_, i64>(0).cast_unsigned()
    }

    async fn until(&self, condition: &str, pause: Duration) -> Duration {
        let begun = Instant::now();
        while !self
            .0
            .query_one(condition, &[])
            .await
            .unwrap()
            .get::<_, bool>(0)
        {
            assert!(begun.elapsed() < PATIENCE, "still false: {condition}");
            tokio::time::sleep(pause).await;
        }
        begun.elapsed()
    }
}
