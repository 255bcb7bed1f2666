-- Returns the likeliest reason why the statements on the schema $1 wait. It reads none of the store's tables,
-- so no lock on them delays it. It needs no rights, and shows no query, which may have customers' data.
WITH locks AS (
    SELECT l.pid, l.virtualtransaction, l.mode, l.granted, c.relname FROM pg_locks l
    JOIN pg_database d ON d.oid = l.database AND d.datname = current_database()
    JOIN pg_class c ON c.oid = l.relation AND c.relkind IN ('r', 'p')
    JOIN pg_class root ON root.oid = coalesce(pg_partition_root(c.oid), c.oid) AND starts_with(root.relname, 'zctor_')
    JOIN pg_namespace n ON n.oid = root.relnamespace AND n.nspname = $1
    WHERE l.locktype = 'relation'
), waiters AS (
    SELECT a.pid, a.wait_event FROM pg_stat_activity a
    WHERE a.pid IN (SELECT pid FROM locks) AND a.query_start < clock_timestamp() - interval '0.5 s'
), prepared AS (
    SELECT p.*, l.virtualtransaction FROM pg_prepared_xacts p
    JOIN pg_locks l ON l.transactionid = p.transaction AND l.pid IS NULL
), waits AS (
    -- This comes first, because a commit that waits for its standby keeps its locks.
    SELECT 1 AS rank, 'standby' AS cause, pid, current_setting('synchronous_standby_names') AS subject,
        NULL AS virtualtransaction
    FROM waiters WHERE wait_event = 'SyncRep'
    UNION ALL
    -- A request that is not granted blocks others too, for as long as the sessions ahead of it take.
    SELECT CASE WHEN granted THEN 2 ELSE 3 END, 'lock',
        unnest(CASE WHEN granted THEN ARRAY[pid] ELSE pg_blocking_pids(pid) END), relname::text,
        CASE WHEN granted THEN virtualtransaction ELSE (
            SELECT min(h.virtualtransaction) FROM locks h WHERE h.pid IS NULL AND h.relname = locks.relname
        ) END
    FROM locks WHERE mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
    UNION ALL
    SELECT 4, 'lock', unnest(pg_blocking_pids(pid)), NULL, (
        SELECT min(h.virtualtransaction) FROM pg_locks w JOIN pg_locks h USING (transactionid)
        WHERE w.pid = waiters.pid AND NOT w.granted AND h.pid IS NULL
    ) FROM waiters WHERE wait_event IN ('transactionid', 'tuple')
), causes AS (
    -- The pid of a prepared transaction is null or 0.
    SELECT w.rank, w.cause, w.subject, w.pid, CASE WHEN p.gid IS NULL THEN 'session' ELSE 'prepared' END AS holder,
        p.gid AS name, p.database, age(p.transaction) AS age
    FROM waits w LEFT JOIN prepared p ON coalesce(w.pid, 0) = 0 AND p.virtualtransaction = w.virtualtransaction
    UNION ALL
    -- The server hides when the transactions of other roles began.
    SELECT 5, 'snapshot', NULL, a.pid, 'session', NULL, NULL, NULL FROM pg_stat_activity a
    WHERE a.usename IS NOT NULL AND coalesce(a.backend_xmin, a.backend_xid) IS NOT NULL
        AND (a.datname = current_database() OR a.backend_xid IS NOT NULL)
        AND coalesce(a.xact_start < clock_timestamp() - interval '5 s', age(coalesce(a.backend_xmin, a.backend_xid)) > 500)
        -- Vacuum ignores the snapshot of another vacuum.
        AND a.pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
    UNION ALL
    SELECT 5, 'snapshot', NULL, NULL, 'prepared', gid, database, age(transaction) FROM prepared
    WHERE prepared < clock_timestamp() - interval '5 s' OR age(transaction) > 500
    UNION ALL
    -- Even a standby without queries is behind, because by default it reports only every 10 s.
    SELECT 5, 'snapshot', NULL, r.pid, 'feedback', r.application_name, NULL, age(coalesce(s.xmin, r.backend_xmin))
    FROM pg_stat_replication r LEFT JOIN pg_replication_slots s ON s.active_pid = r.pid
    WHERE age(coalesce(s.xmin, r.backend_xmin)) > 20000 AND s.database IS NULL
    UNION ALL
    -- The catalog_xmin of a logical slot keeps no rows of the store.
    SELECT 5, 'snapshot', NULL, NULL, 'slot', slot_name::text, NULL, age(xmin) FROM pg_replication_slots
    WHERE NOT active AND age(xmin) > 500
    UNION ALL
    -- PostgreSQL 16 has removed this setting.
    SELECT 5, 'snapshot', NULL, NULL, 'setting', name, NULL, age
    FROM (VALUES ('vacuum_defer_cleanup_age')) s(name), CAST(current_setting(name, true) AS integer) age WHERE age > 500
)
SELECT c.cause, c.subject, c.holder, quote_literal(c.name) AS name, c.database::text,
    a.pid, a.application_name, a.usename::text
FROM causes c LEFT JOIN pg_stat_activity a ON a.pid = c.pid
-- An open transaction makes each later snapshot as old as itself, so it wins a tie.
ORDER BY c.rank, coalesce(c.age, age(coalesce(a.backend_xmin, a.backend_xid))) DESC NULLS LAST,
    c.holder = 'prepared' DESC, age(a.backend_xid) DESC NULLS LAST, a.pid, c.subject
LIMIT 1
