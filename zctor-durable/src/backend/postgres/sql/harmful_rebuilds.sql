-- Cancels a rebuild of bloat/ that does harm. Behind a pooler it cannot have a lock_timeout.
-- A role that the session has assumed may not see the sessions of its login role.
SET LOCAL ROLE NONE;
SELECT pg_cancel_backend(a.pid) FROM pg_stat_activity a
WHERE a.datname = current_database() AND a.state = 'active' AND starts_with(a.query, {beginning})
    AND pg_has_role(a.usesysid, 'USAGE') AND (
        -- It waits for all older transactions, and meanwhile keeps autovacuum from its table.
        -- PostgreSQL 13 has no waitstart, so there the age of the statement counts.
        EXISTS (
            SELECT FROM pg_locks l WHERE l.pid = a.pid AND NOT l.granted
                AND ((jsonb_build_object('waitstart', a.query_start) || to_jsonb(l)) ->> 'waitstart')::timestamptz
                    < clock_timestamp() - interval '{milliseconds} ms'
        )
        -- All commits would queue behind such a request, as from an ALTER TABLE.
        OR a.pid IN (
            SELECT unnest(pg_blocking_pids(l.pid)) FROM pg_locks l WHERE NOT l.granted AND l.locktype = 'relation'
                AND l.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
        )
    )
