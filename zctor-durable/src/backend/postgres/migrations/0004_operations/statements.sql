-- Applies a batch if the fence is at from_number. The arrays are the columns of its rows, and null
-- if there are none.
--
-- Plans are kept for as long as the connection, and may be made while a table is empty. So no
-- statement joins a table, and the settings leave the planner only one index for each. The purge names
-- the partition of each receipt, because a ctid is unique only within one.
CREATE OR REPLACE FUNCTION {schema}.zctor_commit_1(
    self bigint, from_number bigint, to_number bigint, new_clock bigint,
    state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[],
    deleted_kinds text[], deleted_keys text[],
    -- The first messages are stored only if they were dead letters.
    revived integer,
    message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[],
    message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[],
    message_periods bigint[], message_attempts bigint[], message_bodies bytea[],
    handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[],
    handled_positions bigint[],
    receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[],
    receipt_expiries bigint[], receipt_replies bytea[],
    purge_from bigint, purge_until bigint, purge_limit bigint,
    dead_ids bigint[], dead_kinds text[], dead_timers boolean[], dead_keys text[], dead_lanes text[],
    dead_attempts bigint[], dead_times bigint[], dead_errors text[], dead_bodies bytea[],
    discarded_ids bigint[],
    new_kinds text[], leaves boolean, victims bigint[], victim_numbers bigint[],
    released_kinds text[], released_shards smallint[],
    claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[],
    -- The number is null if the fence is missing. The next purge can begin at purged_until.
    OUT is_applied boolean, OUT number bigint, OUT is_revoked boolean, OUT purged_until bigint
) LANGUAGE plpgsql
{settings} AS $$
DECLARE
    r record;
    skipped bigint[] := '{}';
    expired record;
    purged bigint := 0;
    last_purged bigint;
BEGIN
    is_applied := {schema}.zctor_begin_write_1();
    UPDATE {schema}.zctor_nodes n SET
        commit_number = to_number,
        clock = greatest(n.clock, new_clock),
        kinds = coalesce(new_kinds, n.kinds),
        moved_at = CASE WHEN released_kinds IS NULL AND claimed_kinds IS NULL THEN n.moved_at ELSE to_number END
    WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked;
    is_applied := FOUND;
    IF NOT is_applied THEN
        -- A write, so that the answer waits until a synchronous standby has what it shows.
        UPDATE {schema}.zctor_nodes n SET commit_number = n.commit_number WHERE n.id = self;
        -- RETURNING would be empty under suppress_redundant_updates_trigger. The row is then only locked,
        -- which waits for the standby too.
        SELECT n.commit_number, n.revoked INTO number, is_revoked FROM {schema}.zctor_nodes n WHERE n.id = self;
        RETURN;
    END IF;

    IF state_kinds IS NOT NULL THEN
        INSERT INTO {schema}.zctor_states (kind, key, version, state)
        SELECT unnest(state_kinds), unnest(state_keys), unnest(state_versions), unnest(state_texts)
        ON CONFLICT (kind, key) DO UPDATE SET version = excluded.version, state = excluded.state;
    END IF;
    IF deleted_kinds IS NOT NULL THEN
        FOR r IN SELECT unnest(deleted_kinds) AS kind, unnest(deleted_keys) AS key LOOP
            DELETE FROM {schema}.zctor_states s WHERE s.kind = r.kind AND s.key = r.key;
        END LOOP;
    END IF;

    FOR i IN 1..revived LOOP
        DELETE FROM {schema}.zctor_dead_letters d WHERE d.id = message_ids[i];
        IF NOT FOUND THEN
            skipped := skipped || i::bigint;
        END IF;
    END LOOP;
    IF message_kinds IS NOT NULL THEN
        -- A revived message may have the same primary key as another one, and a statement cannot
        -- write a row twice. So each revived message has a statement, and all others share the last.
        FOR i IN 1..revived + 1 LOOP
            CONTINUE WHEN i = ANY (skipped);
            INSERT INTO {schema}.zctor_messages
                (kind, timer, key, lane, position, shard, id, due, period, attempts, body)
            SELECT unnest(message_kinds[i:j]), unnest(message_timers[i:j]), unnest(message_keys[i:j]),
                unnest(message_lanes[i:j]), unnest(message_positions[i:j]), unnest(message_shards[i:j]),
                unnest(message_ids[i:j]), unnest(message_dues[i:j]), unnest(message_periods[i:j]),
                unnest(message_attempts[i:j]), unnest(message_bodies[i:j])
            FROM (SELECT CASE WHEN i <= revived THEN i ELSE cardinality(message_ids) END) last(j)
            ON CONFLICT (kind, timer, key, lane, position) DO UPDATE SET
                id = excluded.id, due = excluded.due, period = excluded.period,
                attempts = excluded.attempts, body = excluded.body;
        END LOOP;
    END IF;
    IF handled_kinds IS NOT NULL THEN
        FOR r IN SELECT unnest(handled_kinds) AS kind, unnest(handled_timers) AS timer,
            unnest(handled_keys) AS key, unnest(handled_lanes) AS lane, unnest(handled_positions) AS position
        LOOP
            DELETE FROM {schema}.zctor_messages m
            WHERE m.kind = r.kind AND m.timer = r.timer AND m.key = r.key AND m.lane = r.lane
                AND m.position = r.position;
        END LOOP;
    END IF;

    IF receipt_kinds IS NOT NULL THEN
        INSERT INTO {schema}.zctor_receipts (kind, key, id, digest, expires, reply)
        SELECT unnest(receipt_kinds), unnest(receipt_keys), unnest(receipt_ids), unnest(receipt_digests),
            unnest(receipt_expiries), unnest(receipt_replies)
        ON CONFLICT (kind, key, id) DO UPDATE SET
            digest = excluded.digest, expires = excluded.expires, reply = excluded.reply;
    END IF;

    IF dead_ids IS NOT NULL THEN
        INSERT INTO {schema}.zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body)
        SELECT unnest(dead_ids), unnest(dead_kinds), unnest(dead_timers), unnest(dead_keys),
            unnest(dead_lanes), unnest(dead_attempts), unnest(dead_times), unnest(dead_errors),
            unnest(dead_bodies)
        ON CONFLICT (id) DO UPDATE SET
            kind = excluded.kind, timer = excluded.timer, key = excluded.key, lane = excluded.lane,
            attempts = excluded.attempts, failed_at = excluded.failed_at, error = excluded.error,
            body = excluded.body;
    END IF;
    IF discarded_ids IS NOT NULL THEN
        DELETE FROM {schema}.zctor_dead_letters d WHERE d.id = ANY (discarded_ids);
    END IF;

    IF victims IS NOT NULL OR released_kinds IS NOT NULL OR claimed_kinds IS NOT NULL THEN
        PERFORM {schema}.zctor_move_1(
            self, victims, victim_numbers, released_kinds, released_shards,
            claimed_kinds, claimed_shards, claimed_epochs
        );
    END IF;
    IF leaves THEN
        UPDATE {schema}.zctor_nodes n SET revoked = true, revoked_at = clock_timestamp() WHERE n.id = self;
    END IF;

    -- Only this locks the receipts of other nodes. It comes last and waits for nothing, so it cannot
    -- be part of a deadlock.
    IF purge_limit > 0 THEN
        FOR expired IN
            SELECT l.tableoid, array_agg(l.ctid) AS ctids, max(l.expires) AS latest FROM (
                SELECT e.tableoid, e.ctid, e.expires FROM {schema}.zctor_receipts e
                WHERE e.expires BETWEEN purge_from AND purge_until
                ORDER BY e.expires LIMIT purge_limit FOR UPDATE SKIP LOCKED
            ) l GROUP BY l.tableoid
        LOOP
            DELETE FROM {schema}.zctor_receipts d WHERE d.tableoid = expired.tableoid AND d.ctid = ANY (expired.ctids);
            purged := purged + cardinality(expired.ctids);
            last_purged := greatest(last_purged, expired.latest);
        END LOOP;
        purged_until := CASE WHEN purged < purge_limit THEN purge_until ELSE last_purged END;
    END IF;
END
$$;

-- Like zctor_commit_1, for a batch that only writes states, messages and receipts. Returns null if the
-- fence is not at from_number. Otherwise returns where the next purge can begin, and then the ID of the
-- first tell of each of the given lanes.
CREATE OR REPLACE FUNCTION {schema}.zctor_commit_2(
    self bigint, from_number bigint, to_number bigint, new_clock bigint,
    state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[],
    message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[],
    message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[],
    message_periods bigint[], message_attempts bigint[], message_bodies bytea[],
    handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[],
    handled_positions bigint[],
    receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[],
    receipt_expiries bigint[], receipt_replies bytea[],
    purge_from bigint, purge_until bigint, purge_limit bigint,
    lane_kinds text[], lane_keys text[], lane_names text[], lane_floors bigint[]
) RETURNS bigint[] LANGUAGE plpgsql
{settings} AS $$
DECLARE
    has_begun boolean := {schema}.zctor_begin_write_1();
    firsts bigint[] := '{}';
    expired record;
    purged bigint := 0;
    last_purged bigint;
BEGIN
    UPDATE {schema}.zctor_nodes n SET commit_number = to_number, clock = greatest(n.clock, new_clock)
    WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked;
    IF NOT FOUND THEN
        RETURN NULL;
    END IF;

    IF state_kinds IS NOT NULL THEN
        INSERT INTO {schema}.zctor_states (kind, key, version, state)
        SELECT unnest(state_kinds), unnest(state_keys), unnest(state_versions), unnest(state_texts)
        ON CONFLICT (kind, key) DO UPDATE SET version = excluded.version, state = excluded.state;
    END IF;

    IF message_kinds IS NOT NULL THEN
        INSERT INTO {schema}.zctor_messages
            (kind, timer, key, lane, position, shard, id, due, period, attempts, body)
        SELECT unnest(message_kinds), unnest(message_timers), unnest(message_keys), unnest(message_lanes),
            unnest(message_positions), unnest(message_shards), unnest(message_ids), unnest(message_dues),
            unnest(message_periods), unnest(message_attempts), unnest(message_bodies)
        ON CONFLICT (kind, timer, key, lane, position) DO UPDATE SET
            id = excluded.id, due = excluded.due, period = excluded.period,
            attempts = excluded.attempts, body = excluded.body;
    END IF;
    FOR i IN 1..coalesce(cardinality(handled_kinds), 0) LOOP
        DELETE FROM {schema}.zctor_messages m
        WHERE m.kind = handled_kinds[i] AND m.timer = handled_timers[i] AND m.key = handled_keys[i]
            AND m.lane = handled_lanes[i] AND m.position = handled_positions[i];
        IF NOT FOUND AND NOT handled_timers[i] THEN
            RAISE 'a tell that was handled is not stored' USING ERRCODE = 'ZC004';
        END IF;
    END LOOP;
    IF lane_kinds IS NOT NULL THEN
        firsts := ARRAY(
            SELECT coalesce((
                SELECT m.position FROM {schema}.zctor_messages m
                WHERE m.kind = u.kind AND NOT m.timer AND m.key = u.key AND m.lane = u.lane AND m.position >= u.floor
                ORDER BY m.position LIMIT 1
            ), 0)
            FROM unnest(lane_kinds, lane_keys, lane_names, lane_floors) WITH ORDINALITY u(kind, key, lane, floor, place)
            ORDER BY u.place
        );
    END IF;

    IF receipt_kinds IS NOT NULL THEN
        INSERT INTO {schema}.zctor_receipts (kind, key, id, digest, expires, reply)
        SELECT unnest(receipt_kinds), unnest(receipt_keys), unnest(receipt_ids), unnest(receipt_digests),
            unnest(receipt_expiries), unnest(receipt_replies)
        ON CONFLICT (kind, key, id) DO UPDATE SET
            digest = excluded.digest, expires = excluded.expires, reply = excluded.reply;
    END IF;
    -- This comes last, for the reason that zctor_commit_1 gives.
    IF purge_limit > 0 THEN
        FOR expired IN
            SELECT l.tableoid, array_agg(l.ctid) AS ctids, max(l.expires) AS latest FROM (
                SELECT e.tableoid, e.ctid, e.expires FROM {schema}.zctor_receipts e
                WHERE e.expires BETWEEN purge_from AND purge_until
                ORDER BY e.expires LIMIT purge_limit FOR UPDATE SKIP LOCKED
            ) l GROUP BY l.tableoid
        LOOP
            DELETE FROM {schema}.zctor_receipts d WHERE d.tableoid = expired.tableoid AND d.ctid = ANY (expired.ctids);
            purged := purged + cardinality(expired.ctids);
            last_purged := greatest(last_purged, expired.latest);
        END LOOP;
        purge_from := CASE WHEN purged < purge_limit THEN purge_until ELSE last_purged END;
    END IF;
    RETURN purge_from || firsts;
END
$$;
