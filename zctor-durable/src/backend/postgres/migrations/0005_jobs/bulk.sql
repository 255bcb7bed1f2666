-- The two most frequent changes, with the verdicts of zctor_change_jobs_1. No job may occur twice.

-- Finishes the jobs that this node has claimed. It fails the commit instead of skipping a required one.
CREATE OR REPLACE FUNCTION {schema}.zctor_finish_jobs_1(
    self bigint, kinds text[], keys text[], lanes text[], ids bigint[],
    answer_kinds text[], answer_timers boolean[], answer_keys text[], answer_lanes text[], answer_ids bigint[],
    answer_attempts bigint[], answer_bodies bytea[], answer_shards smallint[], answer_dues bigint[],
    answer_periods bigint[], required boolean[]
) RETURNS bigint[] LANGUAGE plpgsql
{settings} AS $$
DECLARE
    verdicts bigint[] := array_fill(0, ARRAY[cardinality(ids)]);
    part record;
    owned bigint[];
    locked bigint[] := '{}';
    finished bigint[] := '{}';
BEGIN
    -- A ctid is unique only within one partition.
    FOR part IN
        SELECT m.tableoid, array_agg(m.ctid) AS ctids, array_agg(u.id) AS ids
        FROM (SELECT unnest(kinds), unnest(keys), unnest(lanes), unnest(ids)) u(kind, key, lane, id), LATERAL (
            SELECT m.tableoid, m.ctid FROM {schema}.zctor_messages m
            WHERE m.kind = u.kind AND NOT m.timer AND m.key = u.key AND m.lane = u.lane AND m.position = u.id
            FOR UPDATE SKIP LOCKED
        ) m GROUP BY m.tableoid
    LOOP
        -- A separate statement, whose snapshot has the writes of the locks' last holders.
        WITH claims AS (
            DELETE FROM {schema}.zctor_failures f
            WHERE f.id = ANY (part.ids) AND f.due = {claimed} AND abs(f.running_on) = self RETURNING f.id
        ) SELECT array_agg(c.id) INTO owned FROM claims c;
        DELETE FROM {schema}.zctor_messages m WHERE m.tableoid = part.tableoid AND m.ctid = ANY (part.ctids)
            AND (cardinality(owned) = cardinality(part.ids) OR m.id = ANY (owned));
        locked := locked || part.ids;
        finished := finished || owned;
    END LOOP;
    IF cardinality(finished) < cardinality(ids) THEN
        FOR i IN 1..cardinality(ids) LOOP
            CONTINUE WHEN ids[i] = ANY (finished);
            IF required[i] THEN
                RAISE 'a job was changed while its outcome was handled' USING HINT = 'Its node recovers by itself.';
            END IF;
            verdicts[i] := CASE WHEN ids[i] = ANY (locked) THEN -1
                WHEN {schema}.zctor_sweep_job_1(self, kinds[i], keys[i], lanes[i], ids[i]) THEN -1 ELSE -2 END;
        END LOOP;
    END IF;
    IF answer_ids IS NOT NULL THEN
        INSERT INTO {schema}.zctor_messages (kind, timer, key, lane, position, shard, id, due, period, attempts, body)
        SELECT a.kind, a.timer IS TRUE, a.key, a.lane, CASE WHEN a.timer THEN 0 ELSE a.id END, a.shard, a.id,
            coalesce(a.due, 0), a.period, coalesce(a.attempts, 0), a.body
        FROM (
            SELECT unnest(verdicts), unnest(answer_kinds), unnest(answer_timers), unnest(answer_keys),
                unnest(answer_lanes), unnest(answer_shards), unnest(answer_ids), unnest(answer_dues),
                unnest(answer_periods), unnest(answer_attempts), unnest(answer_bodies)
        ) a(verdict, kind, timer, key, lane, shard, id, due, period, attempts, body)
        WHERE a.verdict = 0 AND a.id IS NOT NULL
        ON CONFLICT (kind, timer, key, lane, position) DO UPDATE SET
            id = excluded.id, due = excluded.due, period = excluded.period,
            attempts = excluded.attempts, body = excluded.body;
    END IF;
    RETURN verdicts;
END
$$;

-- Claims the jobs that have no record, for workers without shared limits. A null is 0.
CREATE OR REPLACE FUNCTION {schema}.zctor_begin_jobs_1(
    self bigint, kinds text[], keys text[], lanes text[], ids bigint[],
    if_own boolean[], seen_attempts bigint[], schedules bigint[], first_attempts bigint[], uptimes bigint[]
) RETURNS bigint[] LANGUAGE plpgsql
{settings} AS $$
DECLARE
    shards smallint[];
    begun bigint[];
BEGIN
    -- A job that could not be locked has no shard.
    shards := ARRAY(
        SELECT (
            SELECT m.shard FROM {schema}.zctor_messages m
            WHERE m.kind = u.kind AND NOT m.timer AND m.key = u.key AND m.lane = u.lane AND m.position = u.id
                AND m.attempts = coalesce(u.attempts, 0)
            FOR UPDATE SKIP LOCKED
        ) FROM (
            SELECT unnest(kinds), unnest(keys), unnest(lanes), unnest(ids), unnest(seen_attempts)
        ) u(kind, key, lane, id, attempts)
    );
    -- A separate statement, whose snapshot has the writes of the locks' last holders. That is faster than ON CONFLICT.
    WITH claims AS (
        INSERT INTO {schema}.zctor_failures AS f
            (id, kind, timer, key, lane, shard, due, scheduled, first_attempt, crashes, running_on, uptime, error)
        SELECT u.id, u.kind, false, u.key, u.lane, u.shard, {claimed}, coalesce(u.scheduled, 0), u.first_attempt,
            0, self, coalesce(u.uptime, 0), ''
        FROM (
            SELECT unnest(kinds), unnest(keys), unnest(lanes), unnest(ids), unnest(shards), unnest(schedules),
                unnest(first_attempts), unnest(uptimes)
        ) u(kind, key, lane, id, shard, scheduled, first_attempt, uptime)
        WHERE u.shard IS NOT NULL AND (SELECT true FROM {schema}.zctor_failures r WHERE r.id = u.id) IS NULL
        RETURNING f.id
    ) SELECT array_agg(c.id) INTO begun FROM claims c;
    IF cardinality(begun) = cardinality(ids) THEN
        RETURN array_fill(0::bigint, ARRAY[cardinality(ids)]);
    END IF;
    -- The rest are tried one by one. A change without an action is considered applied.
    RETURN (
        SELECT {schema}.zctor_change_jobs_1(
            self, kinds, keys, lanes, ids, array_agg(CASE WHEN u.id NOT IN (SELECT unnest(begun)) THEN 'begin' END),
            if_own, array_agg(coalesce(u.attempts, 0)), dues => array_agg({claimed}),
            schedules => array_agg(coalesce(u.scheduled, 0)), first_attempts => first_attempts,
            crash_counts => array_agg(0::bigint), runners => array_agg(self),
            uptimes => array_agg(coalesce(u.uptime, 0)), errors => array_agg(''::text)
        ) FROM unnest(ids, seen_attempts, schedules, uptimes) u(id, attempts, scheduled, uptime)
    );
END
$$;
