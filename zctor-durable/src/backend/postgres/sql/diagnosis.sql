-- Returns the likeliest reason why the statements on the schema $1 wait. It reads none of the store's tables,
-- so no lock on them delays it. It needs no rights, and shows no query, which may have customers' data.
WITH locks AS (
    SELECT l.pid, l.mode, l.granted, c.relname FROM pg_locks l
    JOIN pg_database d ON d.oid = l.database AND d.datname = current_database()
    JOIN pg_class c ON c.oid = l.relation AND c.relkind = 'r' AND starts_with(c.relname, 'zctor_')
    JOIN pg_namespace n ON n.oid = c.relnamespace AND n.nspname = $1
    WHERE l.locktype = 'relation'
), waiters AS (
    SELECT a.pid, a.wait_event FROM pg_stat_activity a
    WHERE a.pid IN (SELECT pid FROM locks) AND a.query_start < clock_timestamp() - interval '0.5 s'
), causes AS (
    -- This comes first, because a commit that waits for its standby keeps its locks.
    SELECT 1 AS rank, 'standby' AS cause, pid, current_setting('synchronous_standby_names') AS subject
    FROM waiters WHERE wait_event = 'SyncRep'
    UNION ALL
    -- A request that is not granted blocks others too, for as long as the sessions ahead of it take.
    SELECT CASE WHEN granted THEN 2 ELSE 3 END, 'lock',
        unnest(CASE WHEN granted THEN ARRAY[pid] ELSE pg_blocking_pids(pid) END), relname::text
    FROM locks WHERE mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
    UNION ALL
    SELECT 4, 'lock', unnest(pg_blocking_pids(pid)), NULL FROM waiters WHERE wait_event IN ('transactionid', 'tuple')
    UNION ALL
    -- The server hides when the transactions of other roles began.
    SELECT 5, 'snapshot', a.pid, NULL FROM pg_stat_activity a
    WHERE a.usename IS NOT NULL AND coalesce(a.backend_xmin, a.backend_xid) IS NOT NULL
        AND (coalesce(a.datname = current_database(), true) OR a.backend_xid IS NOT NULL)
        AND coalesce(a.xact_start < clock_timestamp() - interval '5 s', age(coalesce(a.backend_xmin, a.backend_xid)) > 500)
)
SELECT c.cause, c.subject, a.pid, a.application_name, a.usename::text
FROM causes c LEFT JOIN pg_stat_activity a ON a.pid = c.pid
ORDER BY c.rank, age(coalesce(a.backend_xmin, a.backend_xid)) DESC NULLS LAST, a.pid, c.subject LIMIT 1
