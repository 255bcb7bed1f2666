-- pg_dump of a store that release db44560 has created, without tables of rows, and with one state.

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

CREATE SCHEMA format_1;

CREATE FUNCTION format_1.zctor_backlog_1(of_kind text, of_key text) RETURNS bigint
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    RETURN (SELECT count(*) FROM "format_1".zctor_messages m WHERE m.kind = of_kind AND NOT m.timer AND m.key = of_key);
END
$$;

CREATE FUNCTION format_1.zctor_beat_1(self bigint, from_number bigint, slack bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    PERFORM FROM "format_1".zctor_nodes n
    WHERE n.id = self AND n.commit_number BETWEEN from_number AND from_number + slack - 1 AND NOT n.revoked
    FOR NO KEY UPDATE SKIP LOCKED;
    IF FOUND THEN
        UPDATE "format_1".zctor_nodes n SET commit_number = n.commit_number + 1 WHERE n.id = self;
    END IF;
    RETURN FOUND;
END
$$;

CREATE FUNCTION format_1.zctor_begin_write_1() RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') THEN
        RAISE 'the isolation level is %', current_setting('transaction_isolation')
            USING ERRCODE = 'ZC001';
    END IF;
    RETURN set_config('client_min_messages', 'warning', true) IS NOT NULL;
END
$$;

CREATE FUNCTION format_1.zctor_check_1(seen_node bigint, seen_number bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    setting text;
BEGIN
    IF pg_is_in_recovery() THEN
        RAISE 'the server is a standby' USING ERRCODE = 'ZC002';
    END IF;
    IF row_security_active(E'\U00000022format_1\U00000022\U0000002Ezctor_store'::regclass)
        OR row_security_active(E'\U00000022format_1\U00000022\U0000002Ezctor_nodes'::regclass)
        OR row_security_active(E'\U00000022format_1\U00000022\U0000002Ezctor_shards'::regclass)
        OR row_security_active(E'\U00000022format_1\U00000022\U0000002Ezctor_states'::regclass)
        OR row_security_active(E'\U00000022format_1\U00000022\U0000002Ezctor_messages'::regclass)
        OR row_security_active(E'\U00000022format_1\U00000022\U0000002Ezctor_receipts'::regclass)
        OR row_security_active(E'\U00000022format_1\U00000022\U0000002Ezctor_dead_letters'::regclass)
        OR row_security_active(E'\U00000022format_1\U00000022\U0000002Ezctor_sightings'::regclass)
        OR row_security_active(E'\U00000022format_1\U00000022\U0000002Ezctor_links'::regclass)
        OR row_security_active(E'\U00000022format_1\U00000022\U0000002Ezctor_failures'::regclass)
        OR row_security_active(E'\U00000022format_1\U00000022\U0000002Ezctor_losses'::regclass) THEN
        PERFORM "format_1".zctor_check_policies_1(ARRAY[E'\U00000022format_1\U00000022\U0000002Ezctor_store', E'\U00000022format_1\U00000022\U0000002Ezctor_nodes', E'\U00000022format_1\U00000022\U0000002Ezctor_shards', E'\U00000022format_1\U00000022\U0000002Ezctor_states', E'\U00000022format_1\U00000022\U0000002Ezctor_messages', E'\U00000022format_1\U00000022\U0000002Ezctor_receipts', E'\U00000022format_1\U00000022\U0000002Ezctor_dead_letters', E'\U00000022format_1\U00000022\U0000002Ezctor_sightings', E'\U00000022format_1\U00000022\U0000002Ezctor_links', E'\U00000022format_1\U00000022\U0000002Ezctor_failures', E'\U00000022format_1\U00000022\U0000002Ezctor_losses']);
    ELSE
        -- If it is turned on while this transaction waits for a table, the query fails. An assignment
        -- is faster than PERFORM, which starts the executor.
        setting := set_config('row_security', 'off', true);
    END IF;
    IF seen_node IS NOT NULL THEN
        RETURN "format_1".zctor_check_seen_1(seen_node, seen_number);
    END IF;
    RETURN true;
END
$$;

CREATE FUNCTION format_1.zctor_check_policies_1(tables text[]) RETURNS void
    LANGUAGE plpgsql
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    name text;
BEGIN
    -- No policy can change until the transaction ends.
    EXECUTE 'LOCK TABLE ' || array_to_string(tables, ', ') || ' IN ACCESS SHARE MODE';
    FOREACH name IN ARRAY tables LOOP
        CONTINUE WHEN NOT row_security_active(name);
        IF EXISTS (
            -- The commands SELECT, UPDATE and DELETE. A refused INSERT is an error anyway.
            SELECT FROM unnest('{r,w,d}'::"char"[]) command, LATERAL (
                SELECT bool_or(p.polpermissive AND pg_get_expr(p.polqual, p.polrelid) = 'true')
                    AND bool_and(p.polpermissive OR pg_get_expr(p.polqual, p.polrelid) = 'true') AS shows_all
                FROM pg_policy p
                WHERE p.polrelid = name::regclass AND p.polcmd IN ('*', command) AND EXISTS (
                    SELECT FROM unnest(p.polroles) r
                    WHERE CASE WHEN r = 0 THEN true ELSE pg_has_role(r, 'USAGE') END
                )
            ) policies WHERE policies.shows_all IS NOT TRUE
        ) THEN
            RAISE 'row-level security can hide rows of %', name USING ERRCODE = 'ZC003';
        END IF;
    END LOOP;
END
$$;

CREATE FUNCTION format_1.zctor_check_seen_1(seen_node bigint, seen_number bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM "format_1".zctor_nodes n WHERE n.id = seen_node AND n.commit_number >= seen_number) THEN
        RAISE 'the server lacks the last commit of this node' USING ERRCODE = 'ZC002';
    END IF;
    RETURN true;
END
$$;

CREATE FUNCTION format_1.zctor_check_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    IF EXISTS (
        SELECT FROM unnest(kinds, keys, lanes, ids) u(kind, key, lane, id)
        LEFT JOIN LATERAL (
            SELECT m.id FROM "format_1".zctor_messages m
            WHERE m.kind = u.kind AND NOT m.timer AND m.key = u.key AND m.lane = u.lane AND m.position = u.id
            LIMIT 1
        ) m ON true
        WHERE m.id IS NULL
    -- An earlier attempt of this commit may have deleted the row. It has then moved the fence too.
    ) AND EXISTS (
        SELECT FROM "format_1".zctor_nodes n WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked
    ) THEN
        RAISE 'a tell that was handled is not stored' USING ERRCODE = 'ZC004';
    END IF;
    RETURN true;
END
$$;

CREATE FUNCTION format_1.zctor_commit_1(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], deleted_kinds text[], deleted_keys text[], revived integer, message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, dead_ids bigint[], dead_kinds text[], dead_timers boolean[], dead_keys text[], dead_lanes text[], dead_attempts bigint[], dead_times bigint[], dead_errors text[], dead_bodies bytea[], discarded_ids bigint[], new_kinds text[], leaves boolean, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[], OUT is_applied boolean, OUT number bigint, OUT is_revoked boolean, OUT purged_until bigint) RETURNS record
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    r record;
    skipped bigint[] := '{}';
BEGIN
    is_applied := "format_1".zctor_begin_write_1();
    UPDATE "format_1".zctor_nodes n SET
        commit_number = to_number,
        clock = greatest(n.clock, new_clock),
        kinds = coalesce(new_kinds, n.kinds),
        moved_at = CASE WHEN released_kinds IS NULL AND claimed_kinds IS NULL THEN n.moved_at ELSE to_number END
    WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked;
    is_applied := FOUND;
    IF NOT is_applied THEN
        -- A write, so that the answer waits until a synchronous standby has what it shows.
        UPDATE "format_1".zctor_nodes n SET commit_number = n.commit_number WHERE n.id = self
        RETURNING n.commit_number, n.revoked INTO number, is_revoked;
        RETURN;
    END IF;

    IF state_kinds IS NOT NULL THEN
        INSERT INTO "format_1".zctor_states (kind, key, version, state)
        SELECT unnest(state_kinds), unnest(state_keys), unnest(state_versions), unnest(state_texts)
        ON CONFLICT (kind, key) DO UPDATE SET version = excluded.version, state = excluded.state;
    END IF;
    IF deleted_kinds IS NOT NULL THEN
        FOR r IN SELECT unnest(deleted_kinds) AS kind, unnest(deleted_keys) AS key LOOP
            DELETE FROM "format_1".zctor_states s WHERE s.kind = r.kind AND s.key = r.key;
        END LOOP;
    END IF;

    FOR i IN 1..revived LOOP
        DELETE FROM "format_1".zctor_dead_letters d WHERE d.id = message_ids[i];
        IF NOT FOUND THEN
            skipped := skipped || i::bigint;
        END IF;
    END LOOP;
    IF message_kinds IS NOT NULL THEN
        -- A revived message may have the same primary key as another one, and a statement cannot
        -- write a row twice. So each revived message has a statement, and all others share the last.
        FOR i IN 1..revived + 1 LOOP
            CONTINUE WHEN i = ANY (skipped);
            INSERT INTO "format_1".zctor_messages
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
            DELETE FROM "format_1".zctor_messages m
            WHERE m.kind = r.kind AND m.timer = r.timer AND m.key = r.key AND m.lane = r.lane
                AND m.position = r.position;
        END LOOP;
    END IF;

    IF receipt_kinds IS NOT NULL THEN
        INSERT INTO "format_1".zctor_receipts (kind, key, id, digest, expires, reply)
        SELECT unnest(receipt_kinds), unnest(receipt_keys), unnest(receipt_ids), unnest(receipt_digests),
            unnest(receipt_expiries), unnest(receipt_replies)
        ON CONFLICT (kind, key, id) DO UPDATE SET
            digest = excluded.digest, expires = excluded.expires, reply = excluded.reply;
    END IF;

    IF dead_ids IS NOT NULL THEN
        INSERT INTO "format_1".zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body)
        SELECT unnest(dead_ids), unnest(dead_kinds), unnest(dead_timers), unnest(dead_keys),
            unnest(dead_lanes), unnest(dead_attempts), unnest(dead_times), unnest(dead_errors),
            unnest(dead_bodies)
        ON CONFLICT (id) DO UPDATE SET
            kind = excluded.kind, timer = excluded.timer, key = excluded.key, lane = excluded.lane,
            attempts = excluded.attempts, failed_at = excluded.failed_at, error = excluded.error,
            body = excluded.body;
    END IF;
    IF discarded_ids IS NOT NULL THEN
        DELETE FROM "format_1".zctor_dead_letters d WHERE d.id = ANY (discarded_ids);
    END IF;

    IF victims IS NOT NULL OR released_kinds IS NOT NULL OR claimed_kinds IS NOT NULL THEN
        PERFORM "format_1".zctor_move_1(
            self, victims, victim_numbers, released_kinds, released_shards,
            claimed_kinds, claimed_shards, claimed_epochs
        );
    END IF;
    IF leaves THEN
        UPDATE "format_1".zctor_nodes n SET revoked = true, revoked_at = clock_timestamp() WHERE n.id = self;
    END IF;

    -- Only this locks the receipts of other nodes. It comes last and waits for nothing, so it cannot
    -- be part of a deadlock.
    IF purge_limit > 0 THEN
        WITH purged AS (
            DELETE FROM "format_1".zctor_receipts WHERE ctid = ANY (ARRAY(
                SELECT e.ctid FROM "format_1".zctor_receipts e
                WHERE e.expires BETWEEN purge_from AND purge_until
                ORDER BY e.expires LIMIT purge_limit FOR UPDATE SKIP LOCKED
            )) RETURNING expires
        )
        SELECT CASE WHEN count(*) < purge_limit THEN purge_until ELSE max(expires) END
        INTO purged_until FROM purged;
    END IF;
END
$$;

CREATE FUNCTION format_1.zctor_commit_2(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, lane_kinds text[], lane_keys text[], lane_names text[], lane_floors bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    has_begun boolean := "format_1".zctor_begin_write_1();
    firsts bigint[] := '{}';
BEGIN
    UPDATE "format_1".zctor_nodes n SET commit_number = to_number, clock = greatest(n.clock, new_clock)
    WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked;
    IF NOT FOUND THEN
        RETURN NULL;
    END IF;

    IF state_kinds IS NOT NULL THEN
        INSERT INTO "format_1".zctor_states (kind, key, version, state)
        SELECT unnest(state_kinds), unnest(state_keys), unnest(state_versions), unnest(state_texts)
        ON CONFLICT (kind, key) DO UPDATE SET version = excluded.version, state = excluded.state;
    END IF;

    IF message_kinds IS NOT NULL THEN
        INSERT INTO "format_1".zctor_messages
            (kind, timer, key, lane, position, shard, id, due, period, attempts, body)
        SELECT unnest(message_kinds), unnest(message_timers), unnest(message_keys), unnest(message_lanes),
            unnest(message_positions), unnest(message_shards), unnest(message_ids), unnest(message_dues),
            unnest(message_periods), unnest(message_attempts), unnest(message_bodies)
        ON CONFLICT (kind, timer, key, lane, position) DO UPDATE SET
            id = excluded.id, due = excluded.due, period = excluded.period,
            attempts = excluded.attempts, body = excluded.body;
    END IF;
    FOR i IN 1..coalesce(cardinality(handled_kinds), 0) LOOP
        DELETE FROM "format_1".zctor_messages m
        WHERE m.kind = handled_kinds[i] AND m.timer = handled_timers[i] AND m.key = handled_keys[i]
            AND m.lane = handled_lanes[i] AND m.position = handled_positions[i];
        IF NOT FOUND AND NOT handled_timers[i] THEN
            RAISE 'a tell that was handled is not stored' USING ERRCODE = 'ZC004';
        END IF;
    END LOOP;
    IF lane_kinds IS NOT NULL THEN
        firsts := ARRAY(
            SELECT coalesce((
                SELECT m.position FROM "format_1".zctor_messages m
                WHERE m.kind = u.kind AND NOT m.timer AND m.key = u.key AND m.lane = u.lane AND m.position >= u.floor
                ORDER BY m.position LIMIT 1
            ), 0)
            FROM unnest(lane_kinds, lane_keys, lane_names, lane_floors) WITH ORDINALITY u(kind, key, lane, floor, place)
            ORDER BY u.place
        );
    END IF;

    IF receipt_kinds IS NOT NULL THEN
        INSERT INTO "format_1".zctor_receipts (kind, key, id, digest, expires, reply)
        SELECT unnest(receipt_kinds), unnest(receipt_keys), unnest(receipt_ids), unnest(receipt_digests),
            unnest(receipt_expiries), unnest(receipt_replies)
        ON CONFLICT (kind, key, id) DO UPDATE SET
            digest = excluded.digest, expires = excluded.expires, reply = excluded.reply;
    END IF;
    -- This comes last, for the reason that zctor_commit_1 gives.
    IF purge_limit > 0 THEN
        WITH purged AS (
            DELETE FROM "format_1".zctor_receipts WHERE ctid = ANY (ARRAY(
                SELECT e.ctid FROM "format_1".zctor_receipts e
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

CREATE FUNCTION format_1.zctor_dead_letters_1(first_id bigint, max_rows bigint) RETURNS TABLE(id bigint, kind text, timer boolean, key text, lane text, attempts bigint, failed_at bigint, error text, body bytea)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    RETURN QUERY SELECT d.id, d.kind, d.timer, d.key, d.lane, d.attempts, d.failed_at, d.error, d.body
    FROM "format_1".zctor_dead_letters d WHERE d.id >= first_id ORDER BY d.id LIMIT max_rows;
END
$$;

CREATE FUNCTION format_1.zctor_delete_receipts_1(kinds text[], keys text[], ids text[]) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    u record;
BEGIN
    FOR u IN SELECT unnest(kinds) AS kind, unnest(keys) AS key, unnest(ids) AS id LOOP
        DELETE FROM "format_1".zctor_receipts r WHERE r.kind = u.kind AND r.key = u.key AND r.id = u.id;
    END LOOP;
    RETURN true;
END
$$;

CREATE FUNCTION format_1.zctor_end_stalled_1(holder xid) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM pg_terminate_backend(a.pid) FROM pg_stat_activity a
    WHERE a.backend_xid = holder AND a.wait_event_type = 'Client'
        AND a.xact_start < clock_timestamp() - interval '500 ms';
EXCEPTION WHEN insufficient_privilege THEN
    -- It belongs to another role.
END
$$;

CREATE FUNCTION format_1.zctor_fence_2(self bigint) RETURNS bigint[]
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    is_checked boolean := "format_1".zctor_check_1(NULL, NULL);
    fence bigint[];
BEGIN
    SELECT ARRAY[n.commit_number, n.revoked::integer] INTO fence FROM "format_1".zctor_nodes n WHERE n.id = self;
    RETURN fence;
END
$$;

CREATE FUNCTION format_1.zctor_join_1(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, lowest_clock bigint, slots integer, OUT free_slot integer, OUT first_clock bigint, OUT store_id text) RETURNS record
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    PERFORM "format_1".zctor_begin_write_1();
    PERFORM "format_1".zctor_end_stalled_1(s.xmax) FROM "format_1".zctor_store s;
    PERFORM "format_1".zctor_end_stalled_1(n.xmax) FROM "format_1".zctor_nodes n
    WHERE n.process = new_process AND NOT n.revoked;

    SELECT s.id INTO STRICT store_id FROM "format_1".zctor_store s FOR UPDATE;
    UPDATE "format_1".zctor_nodes n SET revoked = true, revoked_at = clock_timestamp()
    WHERE n.process = new_process AND NOT n.revoked;

    -- One snapshot, so that the clock is above the last one of the slot's earlier node.
    SELECT
        (SELECT min(s) FROM generate_series(0, slots - 1) s
         WHERE s NOT IN (SELECT n.slot FROM "format_1".zctor_nodes n WHERE NOT n.revoked)),
        (SELECT greatest(max(n.clock) + 1, lowest_clock) FROM "format_1".zctor_nodes n)
    INTO free_slot, first_clock;
    IF free_slot IS NULL THEN
        RETURN;
    END IF;
    INSERT INTO "format_1".zctor_nodes (id, clock, process, slot, name, address, host)
    VALUES (new_node, first_clock, new_process, free_slot, new_name, new_address, new_host);

    -- The new row has the highest clock, so no older one is needed for that.
    DELETE FROM "format_1".zctor_nodes WHERE id = ANY (ARRAY(
        SELECT n.id FROM "format_1".zctor_nodes n WHERE n.id = ANY (ARRAY(
            SELECT r.id FROM "format_1".zctor_nodes r WHERE r.revoked ORDER BY r.revoked_at DESC OFFSET 100
        )) FOR UPDATE SKIP LOCKED
    ));
END
$$;

CREATE FUNCTION format_1.zctor_join_2(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, slots integer, known_store text, patience_ms bigint, known_timeline bigint, seen_node bigint, seen_number bigint, OUT free_slot integer, OUT first_clock bigint, OUT store_id text, OUT database text, OUT server_time bigint) RETURNS record
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    PERFORM "format_1".zctor_begin_write_1();
    PERFORM "format_1".zctor_end_stalled_1(s.xmax) FROM "format_1".zctor_store s;
    SELECT s.id INTO STRICT store_id FROM "format_1".zctor_store s FOR UPDATE;
    IF store_id <> known_store THEN
        RAISE 'the schema has another store than at the start of this node' USING ERRCODE = 'ZC005';
    END IF;
    -- An upgrade of PostgreSQL begins the timelines again too, but keeps the node's commits.
    IF "format_1".zctor_timeline_1() < known_timeline AND NOT EXISTS (
        SELECT FROM "format_1".zctor_nodes n WHERE n.id = seen_node AND n.commit_number >= seen_number
    ) THEN
        RAISE 'the server is a former primary, and lacks the commits since the fail-over' USING ERRCODE = 'ZC005';
    END IF;

    -- A process that exits within seconds sees no other node stand still for long enough to revoke it.
    -- So each one leaves its sightings to the next. A node with shards is left to the running nodes,
    -- which can tell its silence from an outage of the database.
    UPDATE "format_1".zctor_nodes SET revoked = true, revoked_at = clock_timestamp() WHERE id = ANY (ARRAY(
        SELECT n.id FROM "format_1".zctor_nodes n
        JOIN "format_1".zctor_sightings s ON s.node = n.id AND s.commit_number = n.commit_number
        WHERE NOT n.revoked AND extract(epoch FROM clock_timestamp() - s.seen_at) * 1000 >= patience_ms
            AND n.id NOT IN (SELECT h.node FROM "format_1".zctor_shards h)
        FOR UPDATE OF n SKIP LOCKED
    ));

    -- The lowest clock is in microseconds since 2000: see `first_clock` in backend/mod.rs.
    SELECT j.free_slot, j.first_clock INTO free_slot, first_clock FROM "format_1".zctor_join_1(
        new_node, new_process, new_name, new_address, new_host,
        (SELECT CASE WHEN micros < 2 ^ 52 THEN micros ELSE 0 END
         FROM (SELECT (extract(epoch FROM clock_timestamp())::numeric - 946684800) * 1000000) t(micros))::bigint,
        slots
    ) j;

    DELETE FROM "format_1".zctor_sightings s WHERE (s.node, s.commit_number) NOT IN (
        SELECT n.id, n.commit_number FROM "format_1".zctor_nodes n WHERE NOT n.revoked
    );
    INSERT INTO "format_1".zctor_sightings
    SELECT n.id, n.commit_number, clock_timestamp() FROM "format_1".zctor_nodes n WHERE NOT n.revoked
    ON CONFLICT DO NOTHING;
    DELETE FROM "format_1".zctor_links WHERE node = ANY (ARRAY(
        SELECT l.node FROM "format_1".zctor_links l
        WHERE l.node NOT IN (SELECT n.id FROM "format_1".zctor_nodes n WHERE NOT n.revoked)
        FOR UPDATE SKIP LOCKED
    ));
    IF free_slot IS NOT NULL THEN
        INSERT INTO "format_1".zctor_links VALUES (new_node, '{}');
    END IF;
    database := current_database();
    server_time := extract(epoch FROM clock_timestamp()) * 1000;
END
$$;

CREATE FUNCTION format_1.zctor_keys_1(of_kind text, first_key text, max_rows bigint) RETURNS SETOF text
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    RETURN QUERY SELECT s.key FROM "format_1".zctor_states s
    WHERE s.kind = of_kind AND s.key >= first_key ORDER BY s.key LIMIT max_rows;
END
$$;

CREATE FUNCTION format_1.zctor_kinds_1() RETURNS text[]
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    previous text := '';
    kinds text[] := '{}';
BEGIN
    LOOP
        previous := least(
            (SELECT s.kind FROM "format_1".zctor_states s WHERE s.kind > previous ORDER BY s.kind LIMIT 1),
            (SELECT m.kind FROM "format_1".zctor_messages m WHERE m.kind > previous ORDER BY m.kind LIMIT 1)
        );
        EXIT WHEN previous IS NULL;
        kinds := kinds || previous;
    END LOOP;
    RETURN kinds;
END
$$;

CREATE FUNCTION format_1.zctor_letters_1(from_id bigint, of_kind text, of_key text, sender text, max_found bigint, max_rows bigint, max_body bigint, max_error bigint) RETURNS TABLE(id bigint, kind text, timer boolean, key text, lane text, attempts bigint, failed_at bigint, error text, body bytea, bytes bigint, beyond boolean)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    letter bigint;
    is_match boolean;
BEGIN
    FOR letter, is_match IN
        SELECT d.id, of_kind IS NULL OR d.kind = of_kind AND d.key = of_key OR NOT d.timer AND d.lane = sender
        FROM "format_1".zctor_dead_letters d WHERE d.id >= from_id ORDER BY d.id
    LOOP
        beyond := max_found <= 0 OR max_rows <= 0;
        IF beyond OR is_match THEN
            RETURN QUERY SELECT d.id, d.kind, d.timer, d.key, d.lane, d.attempts, d.failed_at,
                substr(d.error, 1, max_error::integer), substr(d.body, 1, max_body::integer),
                octet_length(d.body)::bigint, beyond
            FROM "format_1".zctor_dead_letters d WHERE d.id = letter;
            EXIT WHEN beyond;
            max_found := max_found - 1;
        END IF;
        max_rows := max_rows - 1;
    END LOOP;
END
$$;

CREATE FUNCTION format_1.zctor_links_1(self bigint, processes bigint[]) RETURNS TABLE(node bigint, unreached bigint[])
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    UPDATE "format_1".zctor_links l SET unreached = processes WHERE l.node = self AND l.unreached <> processes;
    RETURN QUERY SELECT l.node, l.unreached FROM "format_1".zctor_links l
    JOIN "format_1".zctor_nodes n ON n.id = l.node WHERE NOT n.revoked;
END
$$;

CREATE FUNCTION format_1.zctor_messages_1(kinds text[], timers boolean[], keys text[], lanes text[], positions bigint[], max_rows bigint, max_body bigint) RETURNS TABLE(place bigint, id bigint, due bigint, period bigint, attempts bigint, body bytea, failure_due bigint, scheduled bigint, first_attempt bigint, crashes bigint, running_on bigint, uptime bigint, error text, lane text, bytes bigint)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    FOR i IN 1..coalesce(cardinality(kinds), 0) LOOP
        RETURN QUERY SELECT i::bigint - 1, m.id, m.due, m.period, m.attempts, substr(m.body, 1, max_body::integer),
            f.due, f.scheduled, f.first_attempt, f.crashes, f.running_on, f.uptime, f.error,
            m.lane, octet_length(m.body)::bigint
        FROM "format_1".zctor_messages m
        LEFT JOIN LATERAL (SELECT * FROM "format_1".zctor_failures f WHERE f.id = m.id LIMIT 1) f ON true
        WHERE m.kind = kinds[i] AND m.timer = timers[i] AND m.key = keys[i]
            AND (m.lane, m.position) >= (lanes[i], positions[i])
        ORDER BY m.lane, m.position LIMIT max_rows;
    END LOOP;
END
$$;

CREATE FUNCTION format_1.zctor_move_1(self bigint, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    r record;
BEGIN
    FOR r IN SELECT * FROM unnest(victims, victim_numbers) u(id, number) LOOP
        PERFORM FROM "format_1".zctor_nodes n
        WHERE n.id = r.id AND n.commit_number = r.number AND NOT n.revoked FOR UPDATE SKIP LOCKED;
        IF FOUND THEN
            UPDATE "format_1".zctor_nodes n SET revoked = true, revoked_at = clock_timestamp()
            WHERE n.id = r.id;
        ELSE
            PERFORM "format_1".zctor_end_stalled_1(n.xmax) FROM "format_1".zctor_nodes n
            WHERE n.id = r.id AND n.commit_number = r.number AND NOT n.revoked;
        END IF;
    END LOOP;

    FOR r IN SELECT * FROM unnest(released_kinds, released_shards) u(kind, shard) LOOP
        UPDATE "format_1".zctor_shards s SET node = 0
        WHERE s.kind = r.kind AND s.shard = r.shard AND s.node = self;
    END LOOP;

    FOR r IN SELECT * FROM unnest(claimed_kinds, claimed_shards, claimed_epochs) u(kind, shard, epoch) LOOP
        IF r.epoch = 0 AND NOT EXISTS (
            SELECT FROM "format_1".zctor_shards s WHERE s.kind = r.kind AND s.shard = r.shard
        ) THEN
            -- An insert cannot skip the rows that another node is inserting, so one node adds all.
            CONTINUE WHEN NOT pg_try_advisory_xact_lock(
                hashtext('format_1'), hashtext(r.kind)
            );
            INSERT INTO "format_1".zctor_shards SELECT r.kind, generate_series(0, 255), 0, 0
            ON CONFLICT DO NOTHING;
        END IF;
        PERFORM FROM "format_1".zctor_shards s
        WHERE s.kind = r.kind AND s.shard = r.shard AND s.epoch = r.epoch
            AND (SELECT n.revoked FROM "format_1".zctor_nodes n WHERE n.id = s.node) IS NOT FALSE
        FOR UPDATE SKIP LOCKED;
        IF FOUND THEN
            UPDATE "format_1".zctor_shards s SET node = self, epoch = s.epoch + 1
            WHERE s.kind = r.kind AND s.shard = r.shard;
        END IF;
    END LOOP;
END
$$;

CREATE FUNCTION format_1.zctor_prepare_commit_1(self bigint, from_number bigint, slack bigint, ids bigint[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], deleted_ids bigint[]) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    number bigint;
BEGIN
    SELECT n.commit_number INTO number FROM "format_1".zctor_nodes n
    WHERE n.id = self AND n.commit_number BETWEEN from_number AND from_number + slack AND NOT n.revoked
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN true;
    ELSIF number > from_number THEN
        UPDATE "format_1".zctor_nodes n SET commit_number = from_number WHERE n.id = self;
    END IF;
    IF ids IS NOT NULL THEN
        INSERT INTO "format_1".zctor_failures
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
        DELETE FROM "format_1".zctor_failures f WHERE f.id = ANY (deleted_ids);
    END IF;
    RETURN true;
END
$$;

CREATE FUNCTION format_1.zctor_read_1(seen_node bigint, seen_number bigint, actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[]) RETURNS TABLE(version bigint, state text, timer_names text[], timer_ids bigint[], digest bigint, expires bigint, reply bytea)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    IF seen_node IS NOT NULL AND NOT EXISTS (
        SELECT FROM "format_1".zctor_nodes n WHERE n.id = seen_node AND n.commit_number >= seen_number
    ) THEN
        RAISE 'the server lacks the last commit of this node' USING ERRCODE = 'ZC002';
    END IF;
    -- A subquery with a limit is run for each row. A plain join could be planned the other way round.
    IF actor_kinds IS NOT NULL THEN
        RETURN QUERY SELECT s.version, s.state, t.names, t.ids, NULL::bigint, NULL::bigint, NULL::bytea
        FROM unnest(actor_kinds, actor_keys) WITH ORDINALITY u(kind, key, place)
        LEFT JOIN LATERAL (
            SELECT s.version, s.state FROM "format_1".zctor_states s
            WHERE s.kind = u.kind AND s.key = u.key LIMIT 1
        ) s ON true
        CROSS JOIN LATERAL (
            SELECT array_agg(m.lane) AS names, array_agg(m.id) AS ids FROM "format_1".zctor_messages m
            WHERE m.kind = u.kind AND m.timer AND m.key = u.key
        ) t
        ORDER BY u.place;
    END IF;
    IF receipt_kinds IS NOT NULL THEN
        RETURN QUERY SELECT NULL::bigint, NULL::text, NULL::text[], NULL::bigint[], r.digest, r.expires, r.reply
        FROM unnest(receipt_kinds, receipt_keys, receipt_ids) WITH ORDINALITY u(kind, key, id, place)
        LEFT JOIN LATERAL (
            SELECT r.digest, r.expires, r.reply FROM "format_1".zctor_receipts r
            WHERE r.kind = u.kind AND r.key = u.key AND r.id = u.id LIMIT 1
        ) r ON true
        ORDER BY u.place;
    END IF;
END
$$;

CREATE FUNCTION format_1.zctor_read_2(actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], page_kinds text[], page_keys text[], page_starts text[], page_limits bigint[]) RETURNS TABLE(version bigint, state text, names text[], timer_ids bigint[], digest bigint, expires bigint, reply bytea)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    RETURN QUERY SELECT * FROM "format_1".zctor_read_1(
        NULL, NULL, actor_kinds, actor_keys, receipt_kinds, receipt_keys, receipt_ids
    );
    IF page_kinds IS NOT NULL THEN
        RETURN QUERY SELECT NULL::bigint, NULL::text, ARRAY(
            SELECT r.id FROM "format_1".zctor_receipts r
            WHERE r.kind = u.kind AND r.key = u.key AND r.id >= u.start ORDER BY r.id LIMIT u.max_rows
        ), NULL::bigint[], NULL::bigint, NULL::bigint, NULL::bytea
        FROM unnest(page_kinds, page_keys, page_starts, page_limits) WITH ORDINALITY u(kind, key, start, max_rows, place)
        ORDER BY u.place;
    END IF;
END
$$;

CREATE FUNCTION format_1.zctor_roster_1(with_shards boolean) RETURNS TABLE(part text, node bigint, number bigint, moved_at bigint, clock bigint, process bigint, name text, address text, host text, kinds text[], shards smallint[], holders bigint[], epochs bigint[], server_time bigint)
    LANGUAGE plpgsql STABLE
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    FOR node, number, moved_at, clock, process, name, address, host, kinds IN
        SELECT n.id, n.commit_number, n.moved_at, n.clock, n.process, n.name, n.address, n.host, n.kinds
        FROM "format_1".zctor_nodes n WHERE NOT n.revoked ORDER BY n.id
    LOOP
        part := 'node';
        RETURN NEXT;
    END LOOP;
    IF with_shards THEN
        FOR name, shards, holders, epochs IN
            SELECT s.kind, array_agg(s.shard), array_agg(s.node), array_agg(s.epoch)
            FROM "format_1".zctor_shards s GROUP BY s.kind
        LOOP
            part := 'kind';
            RETURN NEXT;
        END LOOP;
    END IF;
    SELECT 'store', coalesce(max(n.clock), 0), extract(epoch FROM clock_timestamp()) * 1000, NULL, NULL, NULL
    INTO part, clock, server_time, shards, holders, epochs FROM "format_1".zctor_nodes n;
    RETURN NEXT;
END
$$;

CREATE FUNCTION format_1.zctor_roster_2(with_shards boolean) RETURNS TABLE(part text, node bigint, number bigint, moved_at bigint, clock bigint, process bigint, name text, address text, host text, kinds text[], shards smallint[], holders bigint[], epochs bigint[], server_time bigint, timeline bigint)
    LANGUAGE plpgsql STABLE
    SET jit TO 'off'
    AS $$
BEGIN
    RETURN QUERY SELECT r.*, (SELECT "format_1".zctor_timeline_1()) FROM "format_1".zctor_roster_1(with_shards) r;
END
$$;

CREATE FUNCTION format_1.zctor_scan_1(of_kind text, shards bytea, due_by bigint, after_key text, after_lane text, after_number bigint, max_rows bigint, max_bytes bigint) RETURNS TABLE(key text, lane text, id bigint, due bigint, period bigint, attempts bigint, body bytea)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    messages refcursor;
BEGIN
    IF due_by IS NULL THEN
        OPEN messages NO SCROLL FOR
        SELECT m.key, m.lane, m.id, m.due, m.period, m.attempts, m.body FROM "format_1".zctor_messages m
        WHERE m.kind = of_kind AND NOT m.timer AND get_bit(shards, m.shard) = 1
            AND (m.key, m.lane, m.position) > (after_key, after_lane, after_number)
        ORDER BY m.key, m.lane, m.position;
    ELSE
        OPEN messages NO SCROLL FOR
        SELECT m.key, m.lane, m.id, m.due, m.period, m.attempts, m.body FROM "format_1".zctor_messages m
        WHERE m.kind = of_kind AND m.timer AND m.position = 0 AND get_bit(shards, m.shard) = 1
            AND (m.due, m.key, m.lane) > (after_number, after_key, after_lane)
        ORDER BY m.due, m.key, m.lane;
    END IF;
    LOOP
        FETCH messages INTO key, lane, id, due, period, attempts, body;
        EXIT WHEN NOT FOUND;
        IF max_rows <= 0 OR max_bytes <= 0 OR due > due_by THEN
            body := '';
            RETURN NEXT;
            EXIT;
        END IF;
        max_rows := max_rows - 1;
        max_bytes := max_bytes - octet_length(body);
        RETURN NEXT;
    END LOOP;
    CLOSE messages;
END
$$;

CREATE FUNCTION format_1.zctor_scan_due_1(of_kind text, shards bytea, of_timers boolean, from_due bigint, from_key text, from_lane text, from_id bigint, due_by bigint, horizon bigint, max_rows bigint) RETURNS TABLE(key text, lane text, timer boolean, id bigint, due bigint, is_orphaned boolean)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    entries refcursor;
BEGIN
    IF of_timers THEN
        OPEN entries NO SCROLL FOR
        SELECT m.key, m.lane, true, m.id, m.due, false FROM "format_1".zctor_messages m
        WHERE m.kind = of_kind AND m.timer AND m.position = 0 AND get_bit(shards, m.shard) = 1
            AND (m.due, m.key, m.lane) >= (from_due, from_key, from_lane) AND m.due <= horizon
        ORDER BY m.due, m.key, m.lane;
    ELSE
        OPEN entries NO SCROLL FOR
        SELECT f.key, f.lane, f.timer, f.id, f.due, f.id IS DISTINCT FROM (
            SELECT m.id FROM "format_1".zctor_messages m
            WHERE m.kind = f.kind AND m.timer = f.timer AND m.key = f.key AND m.lane = f.lane
                AND m.position = CASE WHEN f.timer THEN 0 ELSE f.id END
        ) FROM "format_1".zctor_failures f
        WHERE f.kind = of_kind AND f.shard >= 0 AND get_bit(shards, f.shard) = 1
            AND (f.due, f.id) >= (from_due, from_id) AND f.due <= horizon
        ORDER BY f.due, f.id;
    END IF;
    LOOP
        FETCH entries INTO key, lane, timer, id, due, is_orphaned;
        EXIT WHEN NOT FOUND;
        RETURN NEXT;
        EXIT WHEN max_rows <= 0 OR due > due_by;
        max_rows := max_rows - 1;
    END LOOP;
    CLOSE entries;
END
$$;

CREATE FUNCTION format_1.zctor_scan_lanes_1(of_kind text, timers boolean[], keys text[], lanes text[], afters bigint[], limits bigint[], due_by bigint, max_body bigint, lane_bytes bigint, max_bytes bigint) RETURNS TABLE(place bigint, id bigint, due bigint, period bigint, attempts bigint, body bytea, failure_due bigint, scheduled bigint, first_attempt bigint, crashes bigint, running_on bigint, uptime bigint, error text)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    r record;
    size bigint;
    bytes bigint;
    taken bigint;
BEGIN
    FOR r IN SELECT * FROM unnest(timers, keys, lanes, afters, limits)
        WITH ORDINALITY u(timer, key, lane, after, max_rows, place)
    LOOP
        place := r.place - 1;
        IF max_bytes <= 0 THEN
            SELECT NULL, NULL, NULL, NULL INTO id, due, body, error;
            RETURN NEXT;
            CONTINUE;
        END IF;
        bytes := 0;
        taken := 0;
        FOR id, due, period, attempts, body, size, failure_due, scheduled, first_attempt, crashes,
            running_on, uptime, error
        IN SELECT m.id, m.due, m.period, m.attempts, m.body, octet_length(m.body), f.due, f.scheduled,
                f.first_attempt, f.crashes, f.running_on, f.uptime, f.error
            FROM "format_1".zctor_messages m
            LEFT JOIN LATERAL (SELECT * FROM "format_1".zctor_failures f WHERE f.id = m.id LIMIT 1) f ON true
            WHERE m.kind = of_kind AND m.timer = r.timer AND m.key = r.key AND m.lane = r.lane
                AND m.position > r.after
            ORDER BY m.position LIMIT r.max_rows + 1
        LOOP
            IF due > due_by OR taken >= r.max_rows OR bytes >= lane_bytes OR size > max_body THEN
                body := NULL;
                RETURN NEXT;
                EXIT;
            END IF;
            bytes := bytes + size;
            taken := taken + 1;
            RETURN NEXT;
        END LOOP;
        max_bytes := max_bytes - bytes;
    END LOOP;
END
$$;

CREATE FUNCTION format_1.zctor_scan_tells_1(of_kind text, shards bytea, from_key text, from_lane text, due_by bigint, max_rows bigint) RETURNS TABLE(key text, lane text, timer boolean, id bigint, due bigint, is_orphaned boolean)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    r record;
    next_due bigint;
BEGIN
    timer := false;
    is_orphaned := false;
    FOR r IN SELECT m.key, m.lane, m.id, m.due, m.shard FROM "format_1".zctor_messages m
        WHERE m.kind = of_kind AND NOT m.timer AND (m.key, m.lane) >= (from_key, from_lane)
        ORDER BY m.key, m.lane, m.position LIMIT max_rows
    LOOP
        max_rows := max_rows - 1;
        CONTINUE WHEN r.key = key AND r.lane = lane;
        key := r.key;
        lane := r.lane;
        CONTINUE WHEN get_bit(shards, r.shard) = 0;
        IF r.due <= due_by THEN
            id := r.id;
            due := r.due;
            RETURN NEXT;
        ELSIF next_due IS NULL OR r.due < next_due THEN
            IF (SELECT f.due FROM "format_1".zctor_failures f WHERE f.id = r.id) IS DISTINCT FROM r.due THEN
                next_due := r.due;
            END IF;
        END IF;
    END LOOP;
    SELECT NULL, next_due, CASE WHEN max_rows = 0 THEN key END INTO id, due, key;
    RETURN NEXT;
END
$$;

CREATE FUNCTION format_1.zctor_sent_1(sender text, of_kind text, from_key text, from_lane text, from_id bigint, max_found bigint, max_rows bigint) RETURNS TABLE(key text, lane text, id bigint, beyond boolean)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    FOR key, lane, id IN SELECT m.key, m.lane, m.position FROM "format_1".zctor_messages m
        WHERE m.kind = of_kind AND NOT m.timer AND (m.key, m.lane, m.position) >= (from_key, from_lane, from_id)
        ORDER BY m.key, m.lane, m.position
    LOOP
        beyond := max_found <= 0 OR max_rows <= 0;
        IF beyond OR lane = sender THEN
            RETURN NEXT;
            EXIT WHEN beyond;
            max_found := max_found - 1;
        END IF;
        max_rows := max_rows - 1;
    END LOOP;
END
$$;

CREATE FUNCTION format_1.zctor_summary_1(of_kind text, of_key text, of_shard smallint, max_bytes bigint, OUT version bigint, OUT bytes bigint, OUT state text, OUT owner text, OUT kinds text[]) RETURNS record
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    SELECT s.version, octet_length(s.state), CASE WHEN octet_length(s.state) <= max_bytes THEN s.state END
    INTO version, bytes, state FROM "format_1".zctor_states s WHERE s.kind = of_kind AND s.key = of_key;
    SELECT n.name INTO owner FROM "format_1".zctor_nodes n WHERE NOT n.revoked AND n.id = (
        SELECT s.node FROM "format_1".zctor_shards s WHERE s.kind = of_kind AND s.shard = of_shard
    );
    kinds := "format_1".zctor_kinds_1();
END
$$;

CREATE FUNCTION format_1.zctor_survey_1(late_by bigint, max_late bigint, crowded bigint) RETURNS TABLE(kind text, key text, total bigint, late_timers bigint)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    previous text := '';
BEGIN
    LOOP
        -- This jumps from one kind to the next. DISTINCT would read every row.
        kind := least(
            (SELECT s.kind FROM "format_1".zctor_states s WHERE s.kind > previous ORDER BY s.kind LIMIT 1),
            (SELECT m.kind FROM "format_1".zctor_messages m WHERE m.kind > previous ORDER BY m.kind LIMIT 1)
        );
        EXIT WHEN kind IS NULL;
        previous := kind;
        SELECT count(*) INTO total FROM "format_1".zctor_messages m WHERE m.kind = previous AND NOT m.timer;
        SELECT count(*) INTO late_timers FROM (
            SELECT FROM "format_1".zctor_messages m
            WHERE m.kind = previous AND m.timer AND m.position = 0 AND m.due <= late_by
            ORDER BY m.due LIMIT max_late
        ) late;
        RETURN NEXT;
        IF total >= crowded THEN
            RETURN QUERY SELECT previous, m.key, count(*), NULL::bigint FROM "format_1".zctor_messages m
            WHERE m.kind = previous AND NOT m.timer GROUP BY m.key HAVING count(*) >= crowded ORDER BY m.key;
        END IF;
    END LOOP;
    RETURN QUERY SELECT NULL::text, NULL::text, count(*), NULL::bigint FROM "format_1".zctor_dead_letters;
END
$$;

CREATE FUNCTION format_1.zctor_survey_2(late_by bigint, max_late bigint, crowded bigint) RETURNS TABLE(subject text, kind text, detail text, total bigint, late_timers bigint, oldest bigint)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    of_kind text;
BEGIN
    FOREACH of_kind IN ARRAY "format_1".zctor_kinds_1() LOOP
        SELECT 'kind', of_kind, count(*), min(m.position) INTO subject, kind, total, oldest
        FROM "format_1".zctor_messages m WHERE m.kind = of_kind AND NOT m.timer;
        SELECT f.error INTO detail FROM "format_1".zctor_failures f WHERE f.id = oldest AND f.due > late_by;
        SELECT count(*) INTO late_timers FROM (
            SELECT FROM "format_1".zctor_messages m
            WHERE m.kind = of_kind AND m.timer AND m.position = 0 AND m.due <= late_by
            ORDER BY m.due LIMIT max_late
        ) late;
        RETURN NEXT;
        IF total >= crowded THEN
            RETURN QUERY SELECT 'actor', of_kind, m.key, count(*), NULL::bigint, NULL::bigint
            FROM "format_1".zctor_messages m
            WHERE m.kind = of_kind AND NOT m.timer GROUP BY m.key HAVING count(*) >= crowded ORDER BY m.key;
        END IF;
    END LOOP;
    RETURN QUERY SELECT 'dead', d.kind, NULL::text, count(*), NULL::bigint, NULL::bigint
    FROM "format_1".zctor_dead_letters d GROUP BY d.kind;
    RETURN QUERY SELECT 'loss', '', NULL::text, count(*), NULL::bigint, max(l.noticed_at) FROM "format_1".zctor_losses l;
END
$$;

CREATE FUNCTION format_1.zctor_timeline_1() RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint;
EXCEPTION WHEN OTHERS THEN
    RETURN NULL;
END
$$;

SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE format_1.zctor_dead_letters (
    id bigint NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    timer boolean NOT NULL,
    key text NOT NULL COLLATE pg_catalog."C",
    lane text NOT NULL COLLATE pg_catalog."C",
    attempts bigint NOT NULL,
    failed_at bigint NOT NULL,
    error text NOT NULL,
    body bytea NOT NULL
);

CREATE TABLE format_1.zctor_failures (
    id bigint NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    timer boolean NOT NULL,
    key text NOT NULL COLLATE pg_catalog."C",
    lane text NOT NULL COLLATE pg_catalog."C",
    shard smallint NOT NULL,
    due bigint NOT NULL,
    scheduled bigint NOT NULL,
    first_attempt bigint NOT NULL,
    crashes bigint NOT NULL,
    running_on bigint NOT NULL,
    uptime bigint NOT NULL,
    error text NOT NULL,
    CONSTRAINT zctor_failures_shard_check CHECK (((shard >= 0) AND (shard <= 255)))
)
WITH (autovacuum_vacuum_scale_factor='0.01', autovacuum_vacuum_threshold='1000', autovacuum_vacuum_cost_delay='1', autovacuum_vacuum_cost_limit='1000', vacuum_index_cleanup='true');

CREATE TABLE format_1.zctor_links (
    node bigint NOT NULL,
    unreached bigint[] NOT NULL
);

CREATE TABLE format_1.zctor_losses (
    noticed_at bigint NOT NULL
);

CREATE TABLE format_1.zctor_messages (
    kind text NOT NULL COLLATE pg_catalog."C",
    timer boolean NOT NULL,
    key text NOT NULL COLLATE pg_catalog."C",
    lane text NOT NULL COLLATE pg_catalog."C",
    "position" bigint NOT NULL,
    shard smallint NOT NULL,
    id bigint NOT NULL,
    due bigint NOT NULL,
    period bigint,
    attempts bigint NOT NULL,
    body bytea NOT NULL,
    CONSTRAINT zctor_messages_place CHECK ((("position" =
CASE
    WHEN timer THEN (0)::bigint
    ELSE id
END) AND ((shard >= 0) AND (shard <= 255))))
)
WITH (autovacuum_vacuum_scale_factor='0.01', autovacuum_vacuum_threshold='1000', autovacuum_vacuum_cost_delay='1', autovacuum_vacuum_cost_limit='1000', vacuum_index_cleanup='true');

CREATE TABLE format_1.zctor_nodes (
    id bigint NOT NULL,
    commit_number bigint DEFAULT 0 NOT NULL,
    clock bigint NOT NULL,
    moved_at bigint DEFAULT 0 NOT NULL,
    process bigint NOT NULL,
    slot integer NOT NULL,
    revoked boolean DEFAULT false NOT NULL,
    revoked_at timestamp with time zone,
    name text NOT NULL,
    address text NOT NULL,
    host text NOT NULL,
    kinds text[] DEFAULT '{}'::text[] NOT NULL COLLATE pg_catalog."C"
)
WITH (fillfactor='20', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='500');

CREATE TABLE format_1.zctor_receipts (
    kind text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    digest bigint NOT NULL,
    expires bigint NOT NULL,
    reply bytea NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.05', autovacuum_vacuum_threshold='1000', autovacuum_vacuum_cost_delay='1', autovacuum_vacuum_cost_limit='1000', vacuum_index_cleanup='true');

CREATE TABLE format_1.zctor_shards (
    kind text NOT NULL COLLATE pg_catalog."C",
    shard smallint NOT NULL,
    node bigint NOT NULL,
    epoch bigint NOT NULL,
    CONSTRAINT zctor_shards_shard_check CHECK (((shard >= 0) AND (shard <= 255)))
)
WITH (fillfactor='50');

CREATE TABLE format_1.zctor_sightings (
    node bigint NOT NULL,
    commit_number bigint NOT NULL,
    seen_at timestamp with time zone NOT NULL
);

CREATE TABLE format_1.zctor_states (
    kind text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    state text NOT NULL
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0.05');

CREATE TABLE format_1.zctor_store (
    id text NOT NULL,
    format integer NOT NULL
);

COPY format_1.zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body) FROM stdin;
\.

COPY format_1.zctor_failures (id, kind, timer, key, lane, shard, due, scheduled, first_attempt, crashes, running_on, uptime, error) FROM stdin;
\.

COPY format_1.zctor_links (node, unreached) FROM stdin;
\.

COPY format_1.zctor_losses (noticed_at) FROM stdin;
\.

COPY format_1.zctor_messages (kind, timer, key, lane, "position", shard, id, due, period, attempts, body) FROM stdin;
\.

COPY format_1.zctor_nodes (id, commit_number, clock, moved_at, process, slot, revoked, revoked_at, name, address, host, kinds) FROM stdin;
\.

COPY format_1.zctor_receipts (kind, key, id, digest, expires, reply) FROM stdin;
\.

COPY format_1.zctor_shards (kind, shard, node, epoch) FROM stdin;
\.

COPY format_1.zctor_sightings (node, commit_number, seen_at) FROM stdin;
\.

COPY format_1.zctor_states (kind, key, version, state) FROM stdin;
K	a	3	1
\.

COPY format_1.zctor_store (id, format) FROM stdin;
388fd8ea20f740c3a5298b2a72918bbb	1
\.

ALTER TABLE ONLY format_1.zctor_dead_letters
    ADD CONSTRAINT zctor_dead_letters_pkey PRIMARY KEY (id);

ALTER TABLE ONLY format_1.zctor_failures
    ADD CONSTRAINT zctor_failures_pkey PRIMARY KEY (id);

ALTER TABLE ONLY format_1.zctor_links
    ADD CONSTRAINT zctor_links_pkey PRIMARY KEY (node);

ALTER TABLE ONLY format_1.zctor_losses
    ADD CONSTRAINT zctor_losses_pkey PRIMARY KEY (noticed_at);

ALTER TABLE ONLY format_1.zctor_messages
    ADD CONSTRAINT zctor_messages_pkey PRIMARY KEY (kind, timer, key, lane, "position");

ALTER TABLE ONLY format_1.zctor_nodes
    ADD CONSTRAINT zctor_nodes_pkey PRIMARY KEY (id);

ALTER TABLE ONLY format_1.zctor_receipts
    ADD CONSTRAINT zctor_receipts_pkey PRIMARY KEY (kind, key, id);

ALTER TABLE ONLY format_1.zctor_shards
    ADD CONSTRAINT zctor_shards_pkey PRIMARY KEY (kind, shard);

ALTER TABLE ONLY format_1.zctor_sightings
    ADD CONSTRAINT zctor_sightings_pkey PRIMARY KEY (node);

ALTER TABLE ONLY format_1.zctor_states
    ADD CONSTRAINT zctor_states_pkey PRIMARY KEY (kind, key);

ALTER TABLE ONLY format_1.zctor_store
    ADD CONSTRAINT zctor_store_pkey PRIMARY KEY (id);

CREATE INDEX zctor_expiries ON format_1.zctor_receipts USING btree (expires);

CREATE INDEX zctor_retries ON format_1.zctor_failures USING btree (kind, due, id) WHERE (shard >= 0);

CREATE INDEX zctor_timers ON format_1.zctor_messages USING btree (kind, due, key, lane) WHERE (timer AND ("position" = 0));

