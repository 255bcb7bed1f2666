-- Returns the indexes that bloat/ checks: first the leftovers, and then the largest.
-- The sizes wait for locks, so they are read only for the tables that pass the conditions.
WITH parts AS (
    SELECT unnest({tree}) AS oid FROM pg_class root JOIN pg_namespace n ON n.oid = root.relnamespace
    WHERE n.nspname = {schema_text} AND root.relname IN ('zctor_receipts', 'zctor_messages', 'zctor_failures')
        -- In these minor versions, a concurrent build can omit rows.
        AND current_setting('server_version_num')::integer NOT BETWEEN 130000 AND 130004
        AND current_setting('server_version_num')::integer NOT BETWEEN 140000 AND 140003
), tables AS MATERIALIZED (
    -- On a partition, a rebuild can fail a concurrent ON CONFLICT with "invalid arbiter index list".
    SELECT t.oid, pg_has_role(t.relowner, 'USAGE') AND NOT t.relispartition AS is_managed
    FROM parts JOIN pg_class t USING (oid) WHERE t.relkind = 'r' AND NOT {is_repacking}
        -- A rebuild would wait for any other lock, and would interrupt autovacuum.
        AND t.oid <> ALL (ARRAY(
            SELECT relation FROM pg_locks JOIN pg_database d ON d.oid = database AND d.datname = current_database()
            WHERE locktype = 'relation'
                AND mode NOT IN ('AccessShareLock', 'RowShareLock', 'RowExclusiveLock', 'SIReadLock')
        ))
)
SELECT (pg_identify_object('pg_class'::regclass, c.oid, 0)).identity, NOT i.indisvalid AS is_leftover,
    t.is_managed, coalesce(pg_relation_size(c.oid), 0) AS bytes, coalesce(pg_table_size(t.oid), 0)
FROM tables t JOIN pg_index i ON i.indrelid = t.oid JOIN pg_class c ON c.oid = i.indexrelid
JOIN pg_am m ON m.oid = c.relam AND m.amname = 'btree'
-- Any other invalid index is from a first build, which indexes.rs repeats.
WHERE i.indisvalid OR c.relname ~ '_cc(new|old)[0-9]*$'
ORDER BY is_leftover DESC, bytes DESC
