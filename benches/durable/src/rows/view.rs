//! The view `balances`, as SQL shows it.

use std::time::{Duration, Instant};

use tokio::time::sleep;
use tokio_postgres::Client;

use super::purse::TIERS;
use crate::postgres::connect;

const IS_COMPLETE: &str =
    "SELECT EXISTS (SELECT FROM zctor.zctor_views WHERE name = 'balances' AND is_complete)";

pub struct View(Client);

impl View {
    pub async fn open(url: &str) -> View {
        View(connect(url).await)
    }

    pub async fn is_complete(&self) -> bool {
        self.0.query_one(IS_COMPLETE, &[]).await.unwrap().get(0)
    }

    /// The timeout grows with the number of `keys`.
    pub async fn until_complete(&self, keys: u64) {
        self.until(IS_COMPLETE, Duration::from_millis(2 * keys))
            .await;
    }

    /// Deletes the marks of the filled shards, and waits until a node begins to fill them again.
    pub async fn refill(&self) {
        self.0
            .batch_execute("DELETE FROM zctor.zctor_view_marks")
            .await
            .unwrap();
        self.until(
            "SELECT EXISTS (SELECT FROM zctor.zctor_view_marks)",
            Duration::ZERO,
        )
        .await;
    }

    /// Returns true if the view is complete, and then panics unless it equals the states. One
    /// statement reads all three, so they are from one snapshot.
    pub async fn audit(&self) -> bool {
        let differences = format!(
            "SELECT ({IS_COMPLETE}), count(*), min(format('state %s, row %s', s, b))
            FROM (SELECT key::bigint, (state::json ->> 'cents')::bigint AS cents FROM zctor.zctor_states) s
            FULL JOIN zctor.balances b USING (key)
            WHERE (s.cents, s.cents % {TIERS}, 0) IS DISTINCT FROM (b.cents, b.tier, b.seq)"
        );
        let row = self.0.query_one(&differences, &[]).await.unwrap();
        let (is_complete, count): (bool, i64) = (row.get(0), row.get(1));
        assert!(
            !is_complete || count == 0,
            "the complete view differs for {count} keys, such as: {}",
            row.get::<_, &str>(2)
        );
        is_complete
    }

    async fn until(&self, condition: &str, extra: Duration) {
        let end = Instant::now() + zctor_rig::patience() + extra;
        let statement = self.0.prepare(condition).await.unwrap();
        while !self
            .0
            .query_one(&statement, &[])
            .await
            .unwrap()
            .get::<_, bool>(0)
        {
            assert!(Instant::now() < end, "still false: {condition}");
            sleep(Duration::from_millis(100)).await;
        }
    }
}
