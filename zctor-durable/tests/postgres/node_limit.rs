//! A store admits only as many nodes as can all connect to one another.

use crate::postgres::Server;
use crate::rig::{connects, is_refused};
use crate::support::within;

#[test]
#[ignore = "needs PostgreSQL"]
fn node_beyond_the_limit_is_refused_until_another_has_stopped() {
    within(10, || {
        let server = Server::start();
        connects(&server.url());
        // A join revokes no node that has a shard, and no node dials the loopback of another host.
        server.sql(
            "UPDATE zctor.zctor_nodes SET revoked = true, revoked_at = now();
             INSERT INTO zctor.zctor_nodes (id, clock, process, slot, name, address, host)
             SELECT n, n, n::bigint << 24 | 6975330, n - 1, 'n' || n, '127.0.0.1:0', 'elsewhere' FROM generate_series(1, 257) n;
             INSERT INTO zctor.zctor_shards SELECT 'Kind' || n, 0, n, 1 FROM generate_series(1, 257) n",
        );
        is_refused(&server.url(), &["257 live nodes", "stop some"]);
        server.sql(
            "DELETE FROM zctor.zctor_shards;
             DELETE FROM zctor.zctor_sightings;
             UPDATE zctor.zctor_nodes SET revoked = true, revoked_at = now() WHERE id = 257",
        );
        connects(&server.url());
    });
}
