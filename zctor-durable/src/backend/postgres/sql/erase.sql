-- One transaction, in which each statement has a new snapshot.
SET LOCAL enable_seqscan = off;
SET LOCAL enable_bitmapscan = off;
SET LOCAL enable_sort = off;
SET LOCAL jit = off;
SET LOCAL lock_timeout = '3s';
SELECT {schema}.zctor_check_1({seen}), {schema}.zctor_begin_write_1();

-- `zctor_move_1` skips a claim if its row is locked, and needs the advisory lock to create the rows. So no
-- node of any release gains a shard between the check below and the commit.
SELECT pg_advisory_xact_lock(hashtext({schema_text}), hashtext({kind}));
SELECT count(*) FROM (SELECT FROM {schema}.zctor_shards WHERE kind = {kind} FOR UPDATE NOWAIT) s;

WITH runners AS (
    SELECT FROM {schema}.zctor_nodes n WHERE NOT n.revoked
        AND ({kind} = ANY (n.kinds) OR n.id IN (SELECT node FROM {schema}.zctor_shards WHERE kind = {kind}))
), locked AS MATERIALIZED (
    SELECT tableoid, ctid FROM {schema}.{table} WHERE NOT EXISTS (SELECT FROM runners) AND {rows} FOR UPDATE NOWAIT
), deleted AS (
    -- A ctid is unique only within one partition.
    DELETE FROM {schema}.{table} t USING locked l WHERE t.ctid = l.ctid AND t.tableoid = l.tableoid
    RETURNING t.{order}
)
SELECT EXISTS (SELECT FROM runners), count(*), max({order}) FROM deleted
