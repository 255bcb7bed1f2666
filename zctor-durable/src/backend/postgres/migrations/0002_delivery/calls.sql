-- Like zctor_read_1, and then returns a row for each page of the IDs of an actor's receipts.
CREATE OR REPLACE FUNCTION {schema}.zctor_read_2(
    actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[],
    page_kinds text[], page_keys text[], page_starts text[], page_limits bigint[]
) RETURNS TABLE (
    version bigint, state text, names text[], timer_ids bigint[], digest bigint, expires bigint, reply bytea
) LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    RETURN QUERY SELECT * FROM {schema}.zctor_read_1(
        NULL, NULL, actor_kinds, actor_keys, receipt_kinds, receipt_keys, receipt_ids
    );
    IF page_kinds IS NOT NULL THEN
        RETURN QUERY SELECT NULL::bigint, NULL::text, ARRAY(
            SELECT r.id FROM {schema}.zctor_receipts r
            WHERE r.kind = u.kind AND r.key = u.key AND r.id >= u.start ORDER BY r.id LIMIT u.max_rows
        ), NULL::bigint[], NULL::bigint, NULL::bigint, NULL::bytea
        FROM unnest(page_kinds, page_keys, page_starts, page_limits) WITH ORDINALITY u(kind, key, start, max_rows, place)
        ORDER BY u.place;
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
        WITH purged AS (
            DELETE FROM {schema}.zctor_receipts WHERE ctid = ANY (ARRAY(
                SELECT e.ctid FROM {schema}.zctor_receipts e
                WHERE e.expires BETWEEN purge_from AND purge_until
                ORDER BY e.expires LIMIT purge_limit FOR UPDATE SKIP LOCKED
            )) RETURNING expires
        )
        SELECT CASE WHEN count(*) < purge_limit THEN purge_until ELSE max(expires) END
        INTO purge_from FROM purged;
    END IF;
    RETURN purge_from || firsts;
END
$$;
