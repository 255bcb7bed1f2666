-- A job and its record change only under the lock on the job's row. This takes the locks that are worth a wait,
-- before the commit locks any receipt, and in the order of the primary key, so that nodes do not deadlock.
-- Returns the number of missing rows, or null if the fence has moved.
CREATE OR REPLACE FUNCTION {schema}.zctor_lock_tells_1(
    self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]
) RETURNS bigint LANGUAGE plpgsql
{settings} AS $$
BEGIN
    -- Other nodes find a stalled transaction by its lock on the fence.
    PERFORM FROM {schema}.zctor_nodes n WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN NULL;
    END IF;
    RETURN (
        SELECT count(*) - count(m.id) FROM (
            SELECT * FROM unnest(kinds, keys, lanes, ids) u(kind, key, lane, id)
            ORDER BY u.kind COLLATE "C", u.key COLLATE "C", u.lane COLLATE "C", u.id
        ) u LEFT JOIN LATERAL (
            SELECT m.id FROM {schema}.zctor_messages m
            WHERE m.kind = u.kind AND NOT m.timer AND m.key = u.key AND m.lane = u.lane AND m.position = u.id
            LIMIT 1 FOR UPDATE
        ) m ON true
    );
END
$$;

-- Precedes a commit that withdraws these jobs.
CREATE OR REPLACE FUNCTION {schema}.zctor_await_jobs_1(
    self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]
) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    PERFORM {schema}.zctor_lock_tells_1(self, from_number, kinds, keys, lanes, ids);
    RETURN true;
END
$$;

-- Precedes a commit. Fails if a tell that was handled has no row, because it would count twice.
-- The locks keep other nodes from deleting a job while this one finishes it, or stores it again.
CREATE OR REPLACE FUNCTION {schema}.zctor_check_tells_1(
    self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]
) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    -- An earlier attempt of this commit may have deleted the row. It has then moved the fence too.
    IF {schema}.zctor_lock_tells_1(self, from_number, kinds, keys, lanes, ids) > 0 THEN
        RAISE 'a tell that was handled is not stored' USING ERRCODE = 'ZC004';
    END IF;
    RETURN true;
END
$$;

-- Precedes a commit. If heartbeats have moved the fence, takes it back to where the commit expects it,
-- which no other transaction sees. The commit is then certain to pass the fence, so this also writes
-- the batch's failures.
--
-- It locks each tell before its record. In the other order, it would deadlock with a change of the job.
CREATE OR REPLACE FUNCTION {schema}.zctor_prepare_commit_1(
    self bigint, from_number bigint, slack bigint,
    ids bigint[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[],
    dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[],
    uptimes bigint[], errors text[], deleted_ids bigint[]
) RETURNS boolean LANGUAGE plpgsql
{settings} AS $$
DECLARE
    number bigint;
BEGIN
    SELECT n.commit_number INTO number FROM {schema}.zctor_nodes n
    WHERE n.id = self AND n.commit_number BETWEEN from_number AND from_number + slack AND NOT n.revoked
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN true;
    ELSIF number > from_number THEN
        UPDATE {schema}.zctor_nodes n SET commit_number = from_number WHERE n.id = self;
    END IF;
    PERFORM {schema}.zctor_lock_tells_1(
        self, from_number, array_agg(t.kind), array_agg(t.key), array_agg(t.lane), array_agg(t.id)
    ) FROM (
        SELECT * FROM unnest(kinds, timers, keys, lanes, ids)
        UNION ALL
        SELECT f.kind, f.timer, f.key, f.lane, f.id FROM {schema}.zctor_failures f WHERE f.id = ANY (deleted_ids)
    ) t(kind, timer, key, lane, id) WHERE NOT t.timer HAVING count(*) > 0;
    IF ids IS NOT NULL THEN
        INSERT INTO {schema}.zctor_failures
            (id, kind, timer, key, lane, shard, due, scheduled, first_attempt, crashes, running_on, uptime, error)
        SELECT unnest(ids), unnest(kinds), unnest(timers), unnest(keys), unnest(lanes), unnest(shards),
            unnest(dues), unnest(schedules), unnest(first_attempts), unnest(crash_counts), unnest(runners),
            unnest(uptimes), unnest(errors)
        ON CONFLICT (id) DO UPDATE SET
            timer = excluded.timer, lane = excluded.lane, due = excluded.due, scheduled = excluded.scheduled,
            first_attempt = excluded.first_attempt, crashes = excluded.crashes,
            running_on = excluded.running_on, uptime = excluded.uptime, error = excluded.error;
    END IF;
    IF deleted_ids IS NOT NULL THEN
        DELETE FROM {schema}.zctor_failures f WHERE f.id = ANY (deleted_ids);
    END IF;
    RETURN true;
END
$$;
