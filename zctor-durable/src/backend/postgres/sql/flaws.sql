-- Returns the harmful changes to the tables of a store, as JSON: see flaws.rs. It locks only inheriting tables.
SET LOCAL jit = off;
WITH RECURSIVE needs(name, is_key, columns, condition) AS (VALUES
    -- The keys are those that an ON CONFLICT depends on.
    ('zctor_states', true, '{kind, key}'::name[], ''),
    ('zctor_messages', true, '{kind, timer, key, lane, position}', ''),
    ('zctor_receipts', true, '{kind, key, id}', ''),
    ('zctor_dead_letters', true, '{id}', ''),
    ('zctor_failures', true, '{id}', ''),
    ('zctor_shards', true, '{kind, shard}', ''),
    ('zctor_shard_versions', true, '{kind, shard}', ''),
    ('zctor_view_marks', true, '{name, shard}', ''),
    ('zctor_messages', false, '{kind, due, key, lane}', ' WHERE timer AND position = 0'),
    ('zctor_receipts', false, '{expires}', ''),
    ('zctor_failures', false, '{kind, due, id}', ' WHERE shard >= 0')
), tree(name, root, oid) AS (
    SELECT c.relname, c.oid, c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE n.nspname = {schema_text} AND c.relkind IN ('r', 'p')
        AND c.relname = ANY (ARRAY(SELECT name::name FROM needs) || '{zctor_store, zctor_nodes, zctor_tables}')
    UNION
    SELECT t.name, t.root, i.inhrelid FROM tree t JOIN pg_inherits i ON i.inhparent = t.oid
), tables AS (
    SELECT t.*, c.relkind, c.relispartition, c.relpersistence FROM tree t JOIN pg_class c USING (oid)
), indexes AS MATERIALIZED (
    SELECT i.indrelid, i.indimmediate, i.indisunique AND i.indpred IS NULL AS is_unique, ARRAY(
        SELECT (SELECT a.attname FROM pg_attribute a WHERE a.attrelid = i.indrelid AND a.attnum = i.indkey[k])
        FROM generate_series(0, i.indnkeyatts - 1) k ORDER BY k
    ) AS columns
    FROM pg_index i WHERE i.indisvalid AND i.indrelid = ANY (ARRAY(SELECT oid FROM tree))
), flaws(flaw, oid, detail) AS (
    SELECT 'key', t.oid, array_to_string(n.columns, ', ') FROM tables t JOIN needs n USING (name)
    WHERE n.is_key AND t.oid = t.root AND (
        SELECT bool_and(i.indimmediate) FROM indexes i
        WHERE i.indrelid = t.oid AND i.is_unique AND i.columns @> n.columns AND i.columns <@ n.columns
    ) IS NOT TRUE
    UNION ALL
    -- The rows of these tables are replaced, and ON CONFLICT does not see a child's. A child without a page is unused.
    SELECT CASE WHEN pg_relation_size(t.oid) > 0 THEN 'child' ELSE 'unused child' END, t.root,
        (pg_identify_object('pg_class'::regclass, t.oid, 0)).identity
    FROM tables t WHERE t.oid <> t.root AND NOT t.relispartition
        AND t.name IN ('zctor_states', 'zctor_messages', 'zctor_receipts', 'zctor_failures')
    UNION ALL
    -- zctor_mark_1 finds a row by its ctid, which is unique only within one partition.
    SELECT 'marks', t.oid, '' FROM tables t WHERE t.name = 'zctor_view_marks' AND t.oid = t.root
        AND (SELECT count(*) FROM tables p WHERE p.root = t.oid AND p.relkind = 'r') > 1
    UNION ALL
    -- ON CONFLICT allows no rule for UPDATE (2), even a disabled one, or INSERT (3).
    SELECT 'rule', t.oid, quote_ident(r.rulename) FROM tables t JOIN needs n USING (name)
    JOIN pg_rewrite r ON r.ev_class = t.oid
    WHERE n.is_key AND t.oid = t.root AND (
        r.ev_type = '2' OR r.ev_enabled IN ('O', 'A') AND (r.ev_type = '3' OR r.is_instead)
    )
    UNION ALL
    -- Only a trigger BEFORE (2) each ROW (1) can change or skip that row. A partition's copy goes with its original.
    SELECT 'trigger', t.oid, quote_ident(g.tgname) FROM tables t JOIN pg_trigger g ON g.tgrelid = t.oid
    WHERE g.tgtype & 3 = 3 AND g.tgenabled IN ('O', 'A') AND NOT g.tgisinternal
        AND g.tgfoid <> 'pg_catalog.suppress_redundant_updates_trigger'::regproc
        AND NOT EXISTS (
            SELECT FROM pg_depend d WHERE d.classid = 'pg_trigger'::regclass AND d.objid = g.oid AND d.deptype = 'P'
        )
    UNION ALL
    -- An index may have any name, as after CREATE TABLE ... LIKE.
    SELECT 'index', t.oid, format('(%s)%s', array_to_string(n.columns, ', '), n.condition)
    FROM tables t JOIN needs n USING (name) WHERE t.relkind = 'r' AND NOT EXISTS (
        SELECT FROM indexes i WHERE i.indrelid = t.oid AND i.columns[:cardinality(n.columns)] = n.columns
    )
    UNION ALL
    SELECT 'unlogged', t.oid, '' FROM tables t WHERE t.relkind = 'r' AND t.relpersistence = 'u'
)
SELECT coalesce(json_agg(json_build_array(flaw, o.identity, detail) ORDER BY flaw, o.identity, detail), '[]')
FROM flaws, pg_identify_object('pg_class'::regclass, oid, 0) o
