--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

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

--
-- Name: zctor; Type: SCHEMA; Schema: -; Owner: postgres
--

CREATE SCHEMA zctor;


ALTER SCHEMA zctor OWNER TO postgres;

--
-- Name: zctor_begin_write_1(); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_begin_write_1() RETURNS boolean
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


ALTER FUNCTION zctor.zctor_begin_write_1() OWNER TO postgres;

--
-- Name: zctor_commit_1(bigint, bigint, bigint, bigint, text[], text[], bigint[], text[], text[], text[], integer, text[], boolean[], text[], text[], bigint[], smallint[], bigint[], bigint[], bigint[], bigint[], bytea[], text[], boolean[], text[], text[], bigint[], text[], text[], text[], bigint[], bigint[], bytea[], bigint, bigint, bigint, bigint[], text[], boolean[], text[], text[], bigint[], bigint[], text[], bytea[], bigint[], text[], boolean, bigint[], bigint[], text[], smallint[], text[], smallint[], bigint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_commit_1(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], deleted_kinds text[], deleted_keys text[], revived integer, message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, dead_ids bigint[], dead_kinds text[], dead_timers boolean[], dead_keys text[], dead_lanes text[], dead_attempts bigint[], dead_times bigint[], dead_errors text[], dead_bodies bytea[], discarded_ids bigint[], new_kinds text[], leaves boolean, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[], OUT is_applied boolean, OUT number bigint, OUT is_revoked boolean, OUT purged_until bigint) RETURNS record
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
    is_applied := "zctor".zctor_begin_write_1();
    UPDATE "zctor".zctor_nodes n SET
        commit_number = to_number,
        clock = greatest(n.clock, new_clock),
        kinds = coalesce(new_kinds, n.kinds),
        moved_at = CASE WHEN released_kinds IS NULL AND claimed_kinds IS NULL THEN n.moved_at ELSE to_number END
    WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked;
    is_applied := FOUND;
    IF NOT is_applied THEN
        -- A write, so that the answer waits until a synchronous standby has what it shows.
        UPDATE "zctor".zctor_nodes n SET commit_number = n.commit_number WHERE n.id = self
        RETURNING n.commit_number, n.revoked INTO number, is_revoked;
        RETURN;
    END IF;

    IF state_kinds IS NOT NULL THEN
        INSERT INTO "zctor".zctor_states (kind, key, version, state)
        SELECT unnest(state_kinds), unnest(state_keys), unnest(state_versions), unnest(state_texts)
        ON CONFLICT (kind, key) DO UPDATE SET version = excluded.version, state = excluded.state;
    END IF;
    IF deleted_kinds IS NOT NULL THEN
        FOR r IN SELECT unnest(deleted_kinds) AS kind, unnest(deleted_keys) AS key LOOP
            DELETE FROM "zctor".zctor_states s WHERE s.kind = r.kind AND s.key = r.key;
        END LOOP;
    END IF;

    FOR i IN 1..revived LOOP
        DELETE FROM "zctor".zctor_dead_letters d WHERE d.id = message_ids[i];
        IF NOT FOUND THEN
            skipped := skipped || i::bigint;
        END IF;
    END LOOP;
    IF message_kinds IS NOT NULL THEN
        -- A revived message may have the same primary key as another one, and a statement cannot
        -- write a row twice. So each revived message has a statement, and all others share the last.
        FOR i IN 1..revived + 1 LOOP
            CONTINUE WHEN i = ANY (skipped);
            INSERT INTO "zctor".zctor_messages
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
            DELETE FROM "zctor".zctor_messages m
            WHERE m.kind = r.kind AND m.timer = r.timer AND m.key = r.key AND m.lane = r.lane
                AND m.position = r.position;
        END LOOP;
    END IF;

    IF receipt_kinds IS NOT NULL THEN
        INSERT INTO "zctor".zctor_receipts (kind, key, id, digest, expires, reply)
        SELECT unnest(receipt_kinds), unnest(receipt_keys), unnest(receipt_ids), unnest(receipt_digests),
            unnest(receipt_expiries), unnest(receipt_replies)
        ON CONFLICT (kind, key, id) DO UPDATE SET
            digest = excluded.digest, expires = excluded.expires, reply = excluded.reply;
    END IF;

    IF dead_ids IS NOT NULL THEN
        INSERT INTO "zctor".zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body)
        SELECT unnest(dead_ids), unnest(dead_kinds), unnest(dead_timers), unnest(dead_keys),
            unnest(dead_lanes), unnest(dead_attempts), unnest(dead_times), unnest(dead_errors),
            unnest(dead_bodies)
        ON CONFLICT (id) DO UPDATE SET
            kind = excluded.kind, timer = excluded.timer, key = excluded.key, lane = excluded.lane,
            attempts = excluded.attempts, failed_at = excluded.failed_at, error = excluded.error,
            body = excluded.body;
    END IF;
    IF discarded_ids IS NOT NULL THEN
        DELETE FROM "zctor".zctor_dead_letters d WHERE d.id = ANY (discarded_ids);
    END IF;

    IF victims IS NOT NULL OR released_kinds IS NOT NULL OR claimed_kinds IS NOT NULL THEN
        PERFORM "zctor".zctor_move_1(
            self, victims, victim_numbers, released_kinds, released_shards,
            claimed_kinds, claimed_shards, claimed_epochs
        );
    END IF;
    IF leaves THEN
        UPDATE "zctor".zctor_nodes n SET revoked = true, revoked_at = clock_timestamp() WHERE n.id = self;
    END IF;

    -- Only this locks the receipts of other nodes. It comes last and waits for nothing, so it cannot
    -- be part of a deadlock.
    IF purge_limit > 0 THEN
        WITH purged AS (
            DELETE FROM "zctor".zctor_receipts WHERE ctid = ANY (ARRAY(
                SELECT e.ctid FROM "zctor".zctor_receipts e
                WHERE e.expires BETWEEN purge_from AND purge_until
                ORDER BY e.expires LIMIT purge_limit FOR UPDATE SKIP LOCKED
            )) RETURNING expires
        )
        SELECT CASE WHEN count(*) < purge_limit THEN purge_until ELSE max(expires) END
        INTO purged_until FROM purged;
    END IF;
END
$$;


ALTER FUNCTION zctor.zctor_commit_1(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], deleted_kinds text[], deleted_keys text[], revived integer, message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, dead_ids bigint[], dead_kinds text[], dead_timers boolean[], dead_keys text[], dead_lanes text[], dead_attempts bigint[], dead_times bigint[], dead_errors text[], dead_bodies bytea[], discarded_ids bigint[], new_kinds text[], leaves boolean, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[], OUT is_applied boolean, OUT number bigint, OUT is_revoked boolean, OUT purged_until bigint) OWNER TO postgres;

--
-- Name: zctor_end_stalled_1(xid); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_end_stalled_1(holder xid) RETURNS void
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


ALTER FUNCTION zctor.zctor_end_stalled_1(holder xid) OWNER TO postgres;

--
-- Name: zctor_join_1(bigint, bigint, text, text, text, bigint, integer); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_join_1(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, lowest_clock bigint, slots integer, OUT free_slot integer, OUT first_clock bigint, OUT store_id text) RETURNS record
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    PERFORM "zctor".zctor_begin_write_1();
    PERFORM "zctor".zctor_end_stalled_1(s.xmax) FROM "zctor".zctor_store s;
    PERFORM "zctor".zctor_end_stalled_1(n.xmax) FROM "zctor".zctor_nodes n
    WHERE n.process = new_process AND NOT n.revoked;

    SELECT s.id INTO STRICT store_id FROM "zctor".zctor_store s FOR UPDATE;
    UPDATE "zctor".zctor_nodes n SET revoked = true, revoked_at = clock_timestamp()
    WHERE n.process = new_process AND NOT n.revoked;

    -- One snapshot, so that the clock is above the last one of the slot's earlier node.
    SELECT
        (SELECT min(s) FROM generate_series(0, slots - 1) s
         WHERE s NOT IN (SELECT n.slot FROM "zctor".zctor_nodes n WHERE NOT n.revoked)),
        (SELECT greatest(max(n.clock) + 1, lowest_clock) FROM "zctor".zctor_nodes n)
    INTO free_slot, first_clock;
    IF free_slot IS NULL THEN
        RETURN;
    END IF;
    INSERT INTO "zctor".zctor_nodes (id, clock, process, slot, name, address, host)
    VALUES (new_node, first_clock, new_process, free_slot, new_name, new_address, new_host);

    -- The new row has the highest clock, so no older one is needed for that.
    DELETE FROM "zctor".zctor_nodes WHERE id = ANY (ARRAY(
        SELECT n.id FROM "zctor".zctor_nodes n WHERE n.id = ANY (ARRAY(
            SELECT r.id FROM "zctor".zctor_nodes r WHERE r.revoked ORDER BY r.revoked_at DESC OFFSET 100
        )) FOR UPDATE SKIP LOCKED
    ));
END
$$;


ALTER FUNCTION zctor.zctor_join_1(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, lowest_clock bigint, slots integer, OUT free_slot integer, OUT first_clock bigint, OUT store_id text) OWNER TO postgres;

--
-- Name: zctor_keys_1(text, text, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_keys_1(of_kind text, first_key text, max_rows bigint) RETURNS SETOF text
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    RETURN QUERY SELECT s.key FROM "zctor".zctor_states s
    WHERE s.kind = of_kind AND s.key >= first_key ORDER BY s.key LIMIT max_rows;
END
$$;


ALTER FUNCTION zctor.zctor_keys_1(of_kind text, first_key text, max_rows bigint) OWNER TO postgres;

--
-- Name: zctor_move_1(bigint, bigint[], bigint[], text[], smallint[], text[], smallint[], bigint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_move_1(self bigint, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    r record;
BEGIN
    FOR r IN SELECT * FROM unnest(victims, victim_numbers) u(id, number) LOOP
        PERFORM FROM "zctor".zctor_nodes n
        WHERE n.id = r.id AND n.commit_number = r.number AND NOT n.revoked FOR UPDATE SKIP LOCKED;
        IF FOUND THEN
            UPDATE "zctor".zctor_nodes n SET revoked = true, revoked_at = clock_timestamp()
            WHERE n.id = r.id;
        ELSE
            PERFORM "zctor".zctor_end_stalled_1(n.xmax) FROM "zctor".zctor_nodes n
            WHERE n.id = r.id AND n.commit_number = r.number AND NOT n.revoked;
        END IF;
    END LOOP;

    FOR r IN SELECT * FROM unnest(released_kinds, released_shards) u(kind, shard) LOOP
        UPDATE "zctor".zctor_shards s SET node = 0
        WHERE s.kind = r.kind AND s.shard = r.shard AND s.node = self;
    END LOOP;

    FOR r IN SELECT * FROM unnest(claimed_kinds, claimed_shards, claimed_epochs) u(kind, shard, epoch) LOOP
        IF r.epoch = 0 AND NOT EXISTS (
            SELECT FROM "zctor".zctor_shards s WHERE s.kind = r.kind AND s.shard = r.shard
        ) THEN
            -- An insert cannot skip the rows that another node is inserting, so one node adds all.
            CONTINUE WHEN NOT pg_try_advisory_xact_lock(
                hashtext('zctor'), hashtext(r.kind)
            );
            INSERT INTO "zctor".zctor_shards SELECT r.kind, generate_series(0, 255), 0, 0
            ON CONFLICT DO NOTHING;
        END IF;
        PERFORM FROM "zctor".zctor_shards s
        WHERE s.kind = r.kind AND s.shard = r.shard AND s.epoch = r.epoch
            AND (SELECT n.revoked FROM "zctor".zctor_nodes n WHERE n.id = s.node) IS NOT FALSE
        FOR UPDATE SKIP LOCKED;
        IF FOUND THEN
            UPDATE "zctor".zctor_shards s SET node = self, epoch = s.epoch + 1
            WHERE s.kind = r.kind AND s.shard = r.shard;
        END IF;
    END LOOP;
END
$$;


ALTER FUNCTION zctor.zctor_move_1(self bigint, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[]) OWNER TO postgres;

--
-- Name: zctor_read_1(bigint, bigint, text[], text[], text[], text[], text[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_read_1(seen_node bigint, seen_number bigint, actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[]) RETURNS TABLE(version bigint, state text, timer_names text[], timer_ids bigint[], digest bigint, expires bigint, reply bytea)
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
        SELECT FROM "zctor".zctor_nodes n WHERE n.id = seen_node AND n.commit_number >= seen_number
    ) THEN
        RAISE 'the server lacks the last commit of this node' USING ERRCODE = 'ZC002';
    END IF;
    -- A subquery with a limit is run for each row. A plain join could be planned the other way round.
    IF actor_kinds IS NOT NULL THEN
        RETURN QUERY SELECT s.version, s.state, t.names, t.ids, NULL::bigint, NULL::bigint, NULL::bytea
        FROM unnest(actor_kinds, actor_keys) WITH ORDINALITY u(kind, key, place)
        LEFT JOIN LATERAL (
            SELECT s.version, s.state FROM "zctor".zctor_states s
            WHERE s.kind = u.kind AND s.key = u.key LIMIT 1
        ) s ON true
        CROSS JOIN LATERAL (
            SELECT array_agg(m.lane) AS names, array_agg(m.id) AS ids FROM "zctor".zctor_messages m
            WHERE m.kind = u.kind AND m.timer AND m.key = u.key
        ) t
        ORDER BY u.place;
    END IF;
    IF receipt_kinds IS NOT NULL THEN
        RETURN QUERY SELECT NULL::bigint, NULL::text, NULL::text[], NULL::bigint[], r.digest, r.expires, r.reply
        FROM unnest(receipt_kinds, receipt_keys, receipt_ids) WITH ORDINALITY u(kind, key, id, place)
        LEFT JOIN LATERAL (
            SELECT r.digest, r.expires, r.reply FROM "zctor".zctor_receipts r
            WHERE r.kind = u.kind AND r.key = u.key AND r.id = u.id LIMIT 1
        ) r ON true
        ORDER BY u.place;
    END IF;
END
$$;


ALTER FUNCTION zctor.zctor_read_1(seen_node bigint, seen_number bigint, actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[]) OWNER TO postgres;

--
-- Name: zctor_roster_1(boolean); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_roster_1(with_shards boolean) RETURNS TABLE(part text, node bigint, number bigint, moved_at bigint, clock bigint, process bigint, name text, address text, host text, kinds text[], shards smallint[], holders bigint[], epochs bigint[], server_time bigint)
    LANGUAGE plpgsql STABLE
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    FOR node, number, moved_at, clock, process, name, address, host, kinds IN
        SELECT n.id, n.commit_number, n.moved_at, n.clock, n.process, n.name, n.address, n.host, n.kinds
        FROM "zctor".zctor_nodes n WHERE NOT n.revoked ORDER BY n.id
    LOOP
        part := 'node';
        RETURN NEXT;
    END LOOP;
    IF with_shards THEN
        FOR name, shards, holders, epochs IN
            SELECT s.kind, array_agg(s.shard), array_agg(s.node), array_agg(s.epoch)
            FROM "zctor".zctor_shards s GROUP BY s.kind
        LOOP
            part := 'kind';
            RETURN NEXT;
        END LOOP;
    END IF;
    SELECT 'store', coalesce(max(n.clock), 0), extract(epoch FROM clock_timestamp()) * 1000, NULL, NULL, NULL
    INTO part, clock, server_time, shards, holders, epochs FROM "zctor".zctor_nodes n;
    RETURN NEXT;
END
$$;


ALTER FUNCTION zctor.zctor_roster_1(with_shards boolean) OWNER TO postgres;

--
-- Name: zctor_scan_1(text, bytea, bigint, text, text, bigint, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_scan_1(of_kind text, shards bytea, due_by bigint, after_key text, after_lane text, after_number bigint, max_rows bigint, max_bytes bigint) RETURNS TABLE(key text, lane text, id bigint, due bigint, period bigint, attempts bigint, body bytea)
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
        SELECT m.key, m.lane, m.id, m.due, m.period, m.attempts, m.body FROM "zctor".zctor_messages m
        WHERE m.kind = of_kind AND NOT m.timer AND get_bit(shards, m.shard) = 1
            AND (m.key, m.lane, m.position) > (after_key, after_lane, after_number)
        ORDER BY m.key, m.lane, m.position;
    ELSE
        OPEN messages NO SCROLL FOR
        SELECT m.key, m.lane, m.id, m.due, m.period, m.attempts, m.body FROM "zctor".zctor_messages m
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


ALTER FUNCTION zctor.zctor_scan_1(of_kind text, shards bytea, due_by bigint, after_key text, after_lane text, after_number bigint, max_rows bigint, max_bytes bigint) OWNER TO postgres;

--
-- Name: zctor_survey_1(bigint, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_survey_1(late_by bigint, max_late bigint, crowded bigint) RETURNS TABLE(kind text, key text, total bigint, late_timers bigint)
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
            (SELECT s.kind FROM "zctor".zctor_states s WHERE s.kind > previous ORDER BY s.kind LIMIT 1),
            (SELECT m.kind FROM "zctor".zctor_messages m WHERE m.kind > previous ORDER BY m.kind LIMIT 1)
        );
        EXIT WHEN kind IS NULL;
        previous := kind;
        SELECT count(*) INTO total FROM "zctor".zctor_messages m WHERE m.kind = previous AND NOT m.timer;
        SELECT count(*) INTO late_timers FROM (
            SELECT FROM "zctor".zctor_messages m
            WHERE m.kind = previous AND m.timer AND m.position = 0 AND m.due <= late_by
            ORDER BY m.due LIMIT max_late
        ) late;
        RETURN NEXT;
        IF total >= crowded THEN
            RETURN QUERY SELECT previous, m.key, count(*), NULL::bigint FROM "zctor".zctor_messages m
            WHERE m.kind = previous AND NOT m.timer GROUP BY m.key HAVING count(*) >= crowded ORDER BY m.key;
        END IF;
    END LOOP;
    RETURN QUERY SELECT NULL::text, NULL::text, count(*), NULL::bigint FROM "zctor".zctor_dead_letters;
END
$$;


ALTER FUNCTION zctor.zctor_survey_1(late_by bigint, max_late bigint, crowded bigint) OWNER TO postgres;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: zctor_dead_letters; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_dead_letters (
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


ALTER TABLE zctor.zctor_dead_letters OWNER TO postgres;

--
-- Name: zctor_messages; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_messages (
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


ALTER TABLE zctor.zctor_messages OWNER TO postgres;

--
-- Name: zctor_nodes; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_nodes (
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


ALTER TABLE zctor.zctor_nodes OWNER TO postgres;

--
-- Name: zctor_receipts; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_receipts (
    kind text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    digest bigint NOT NULL,
    expires bigint NOT NULL,
    reply bytea NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.05', autovacuum_vacuum_threshold='1000', autovacuum_vacuum_cost_delay='1', autovacuum_vacuum_cost_limit='1000', vacuum_index_cleanup='true');


ALTER TABLE zctor.zctor_receipts OWNER TO postgres;

--
-- Name: zctor_shards; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_shards (
    kind text NOT NULL COLLATE pg_catalog."C",
    shard smallint NOT NULL,
    node bigint NOT NULL,
    epoch bigint NOT NULL,
    CONSTRAINT zctor_shards_shard_check CHECK (((shard >= 0) AND (shard <= 255)))
)
WITH (fillfactor='50');


ALTER TABLE zctor.zctor_shards OWNER TO postgres;

--
-- Name: zctor_states; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_states (
    kind text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    state text NOT NULL
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0.05');


ALTER TABLE zctor.zctor_states OWNER TO postgres;

--
-- Name: zctor_store; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_store (
    id text NOT NULL,
    format integer NOT NULL
);


ALTER TABLE zctor.zctor_store OWNER TO postgres;

--
-- Data for Name: zctor_dead_letters; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body) FROM stdin;
808350043828226048	Wallet	t	é	dead	1	1736089139781	no dead timer	\\x044e6f746504746578740b000000aa646561642074696d6572
808350043828225024	Wallet	f	ann	Wallet/é	1	1736089139784	no dead tell	\\x044e6f746504746578740a000000a9646561642074656c6c
\.


--
-- Data for Name: zctor_messages; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_messages (kind, timer, key, lane, "position", shard, id, due, period, attempts, body) FROM stdin;
Diary	f	7	Wallet/ann	808350044026881024	122	808350044026881024	0	\N	0	\\x055772697465046c696e650100000001
Diary	f	7	Wallet/ann	808350044026882048	122	808350044026882048	0	\N	0	\\x055772697465046c696e650100000002
Diary	f	7	Wallet/ann	808350044026883072	122	808350044026883072	0	\N	0	\\x055772697465046c696e650100000003
Wallet	t	ann	distant	0	128	808350044026886144	4889689139951	\N	0	\\x044e6f746504746578740a000000a9746f6f206561726c79
Wallet	t	ann	once	0	128	808350044026884096	1736089140951	\N	0	\\x044e6f7465047465787406000000a574696d6572
Wallet	t	ann	periodic	0	128	808350044026885120	1736089140201	250	0	\\x044e6f7465047465787405000000a47469636b
\.


--
-- Data for Name: zctor_nodes; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_nodes (id, commit_number, clock, moved_at, process, slot, revoked, revoked_at, name, address, host, kinds) FROM stdin;
6242370151130229669	4	789404339870007	1	1019024395393670253	0	t	2025-01-05 14:58:59.97544+00	vm-21567-a96d	127.0.0.1:40833	vm	{}
5486687018701075335	10	789404339676003	1	3674628440249871507	0	t	2025-01-05 14:58:59.817146+00	vm-21567-d712	127.0.0.1:45047	vm	{}
\.


--
-- Data for Name: zctor_receipts; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_receipts (kind, key, id, digest, expires, reply) FROM stdin;
Wallet	ann	paid	3106792285869415996	4889689139758	\\x0046
Wallet	ann	refused	7897611904022627862	4889689139764	\\x0190
\.


--
-- Data for Name: zctor_shards; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_shards (kind, shard, node, epoch) FROM stdin;
Wallet	0	6242370151130229669	2
Wallet	1	6242370151130229669	2
Wallet	2	6242370151130229669	2
Wallet	3	6242370151130229669	2
Wallet	4	6242370151130229669	2
Wallet	5	6242370151130229669	2
Wallet	6	6242370151130229669	2
Wallet	7	6242370151130229669	2
Wallet	8	6242370151130229669	2
Wallet	9	6242370151130229669	2
Wallet	10	6242370151130229669	2
Wallet	11	6242370151130229669	2
Wallet	12	6242370151130229669	2
Wallet	13	6242370151130229669	2
Wallet	14	6242370151130229669	2
Wallet	15	6242370151130229669	2
Wallet	16	6242370151130229669	2
Wallet	17	6242370151130229669	2
Wallet	18	6242370151130229669	2
Wallet	19	6242370151130229669	2
Wallet	20	6242370151130229669	2
Wallet	21	6242370151130229669	2
Wallet	22	6242370151130229669	2
Wallet	23	6242370151130229669	2
Wallet	24	6242370151130229669	2
Wallet	25	6242370151130229669	2
Wallet	26	6242370151130229669	2
Wallet	27	6242370151130229669	2
Wallet	28	6242370151130229669	2
Wallet	29	6242370151130229669	2
Wallet	30	6242370151130229669	2
Wallet	31	6242370151130229669	2
Wallet	32	6242370151130229669	2
Wallet	33	6242370151130229669	2
Wallet	34	6242370151130229669	2
Wallet	35	6242370151130229669	2
Wallet	36	6242370151130229669	2
Wallet	37	6242370151130229669	2
Wallet	38	6242370151130229669	2
Wallet	39	6242370151130229669	2
Wallet	40	6242370151130229669	2
Wallet	41	6242370151130229669	2
Wallet	42	6242370151130229669	2
Wallet	43	6242370151130229669	2
Wallet	44	6242370151130229669	2
Wallet	45	6242370151130229669	2
Wallet	46	6242370151130229669	2
Wallet	47	6242370151130229669	2
Wallet	48	6242370151130229669	2
Wallet	49	6242370151130229669	2
Wallet	50	6242370151130229669	2
Wallet	51	6242370151130229669	2
Wallet	52	6242370151130229669	2
Wallet	53	6242370151130229669	2
Wallet	54	6242370151130229669	2
Wallet	55	6242370151130229669	2
Wallet	56	6242370151130229669	2
Wallet	57	6242370151130229669	2
Wallet	58	6242370151130229669	2
Wallet	59	6242370151130229669	2
Wallet	60	6242370151130229669	2
Wallet	61	6242370151130229669	2
Wallet	62	6242370151130229669	2
Wallet	63	6242370151130229669	2
Wallet	67	6242370151130229669	2
Wallet	68	6242370151130229669	2
Wallet	69	6242370151130229669	2
Wallet	70	6242370151130229669	2
Wallet	71	6242370151130229669	2
Wallet	72	6242370151130229669	2
Wallet	73	6242370151130229669	2
Wallet	74	6242370151130229669	2
Wallet	75	6242370151130229669	2
Wallet	76	6242370151130229669	2
Wallet	77	6242370151130229669	2
Wallet	78	6242370151130229669	2
Wallet	79	6242370151130229669	2
Wallet	80	6242370151130229669	2
Wallet	81	6242370151130229669	2
Wallet	82	6242370151130229669	2
Wallet	83	6242370151130229669	2
Wallet	84	6242370151130229669	2
Wallet	85	6242370151130229669	2
Wallet	86	6242370151130229669	2
Wallet	87	6242370151130229669	2
Wallet	88	6242370151130229669	2
Wallet	89	6242370151130229669	2
Wallet	90	6242370151130229669	2
Wallet	91	6242370151130229669	2
Wallet	92	6242370151130229669	2
Wallet	93	6242370151130229669	2
Wallet	94	6242370151130229669	2
Wallet	95	6242370151130229669	2
Wallet	96	6242370151130229669	2
Wallet	97	6242370151130229669	2
Wallet	98	6242370151130229669	2
Wallet	99	6242370151130229669	2
Wallet	100	6242370151130229669	2
Wallet	101	6242370151130229669	2
Wallet	102	6242370151130229669	2
Wallet	103	6242370151130229669	2
Wallet	104	6242370151130229669	2
Wallet	105	6242370151130229669	2
Wallet	106	6242370151130229669	2
Wallet	107	6242370151130229669	2
Wallet	108	6242370151130229669	2
Wallet	109	6242370151130229669	2
Wallet	110	6242370151130229669	2
Wallet	111	6242370151130229669	2
Wallet	112	6242370151130229669	2
Wallet	113	6242370151130229669	2
Wallet	114	6242370151130229669	2
Wallet	115	6242370151130229669	2
Wallet	116	6242370151130229669	2
Wallet	117	6242370151130229669	2
Wallet	118	6242370151130229669	2
Wallet	119	6242370151130229669	2
Wallet	120	6242370151130229669	2
Wallet	121	6242370151130229669	2
Wallet	122	6242370151130229669	2
Wallet	123	6242370151130229669	2
Wallet	124	6242370151130229669	2
Wallet	125	6242370151130229669	2
Wallet	126	6242370151130229669	2
Wallet	127	6242370151130229669	2
Wallet	128	6242370151130229669	2
Wallet	129	6242370151130229669	2
Wallet	130	6242370151130229669	2
Wallet	134	6242370151130229669	2
Wallet	135	6242370151130229669	2
Wallet	136	6242370151130229669	2
Wallet	137	6242370151130229669	2
Wallet	138	6242370151130229669	2
Wallet	139	6242370151130229669	2
Wallet	140	6242370151130229669	2
Wallet	141	6242370151130229669	2
Wallet	142	6242370151130229669	2
Wallet	143	6242370151130229669	2
Wallet	144	6242370151130229669	2
Wallet	145	6242370151130229669	2
Wallet	146	6242370151130229669	2
Wallet	147	6242370151130229669	2
Wallet	148	6242370151130229669	2
Wallet	149	6242370151130229669	2
Wallet	150	6242370151130229669	2
Wallet	151	6242370151130229669	2
Wallet	152	6242370151130229669	2
Wallet	153	6242370151130229669	2
Wallet	154	6242370151130229669	2
Wallet	155	6242370151130229669	2
Wallet	156	6242370151130229669	2
Wallet	157	6242370151130229669	2
Wallet	158	6242370151130229669	2
Wallet	159	6242370151130229669	2
Wallet	160	6242370151130229669	2
Wallet	161	6242370151130229669	2
Wallet	162	6242370151130229669	2
Wallet	163	6242370151130229669	2
Wallet	164	6242370151130229669	2
Wallet	165	6242370151130229669	2
Wallet	166	6242370151130229669	2
Wallet	167	6242370151130229669	2
Wallet	168	6242370151130229669	2
Wallet	169	6242370151130229669	2
Wallet	170	6242370151130229669	2
Wallet	171	6242370151130229669	2
Wallet	172	6242370151130229669	2
Wallet	173	6242370151130229669	2
Wallet	174	6242370151130229669	2
Wallet	175	6242370151130229669	2
Wallet	176	6242370151130229669	2
Wallet	177	6242370151130229669	2
Wallet	178	6242370151130229669	2
Wallet	179	6242370151130229669	2
Wallet	180	6242370151130229669	2
Wallet	181	6242370151130229669	2
Wallet	182	6242370151130229669	2
Wallet	183	6242370151130229669	2
Wallet	184	6242370151130229669	2
Wallet	185	6242370151130229669	2
Wallet	186	6242370151130229669	2
Wallet	187	6242370151130229669	2
Wallet	188	6242370151130229669	2
Wallet	189	6242370151130229669	2
Wallet	190	6242370151130229669	2
Wallet	191	6242370151130229669	2
Wallet	192	6242370151130229669	2
Wallet	193	6242370151130229669	2
Wallet	194	6242370151130229669	2
Wallet	195	6242370151130229669	2
Wallet	196	6242370151130229669	2
Wallet	197	6242370151130229669	2
Wallet	64	6242370151130229669	2
Wallet	65	6242370151130229669	2
Wallet	66	6242370151130229669	2
Wallet	131	6242370151130229669	2
Wallet	132	6242370151130229669	2
Wallet	133	6242370151130229669	2
Wallet	198	6242370151130229669	2
Wallet	199	6242370151130229669	2
Wallet	200	6242370151130229669	2
Wallet	201	6242370151130229669	2
Wallet	202	6242370151130229669	2
Wallet	203	6242370151130229669	2
Wallet	204	6242370151130229669	2
Wallet	205	6242370151130229669	2
Wallet	206	6242370151130229669	2
Wallet	207	6242370151130229669	2
Wallet	208	6242370151130229669	2
Wallet	209	6242370151130229669	2
Wallet	210	6242370151130229669	2
Wallet	211	6242370151130229669	2
Wallet	212	6242370151130229669	2
Wallet	213	6242370151130229669	2
Wallet	214	6242370151130229669	2
Wallet	215	6242370151130229669	2
Wallet	216	6242370151130229669	2
Wallet	217	6242370151130229669	2
Wallet	218	6242370151130229669	2
Wallet	219	6242370151130229669	2
Wallet	220	6242370151130229669	2
Wallet	221	6242370151130229669	2
Wallet	222	6242370151130229669	2
Wallet	223	6242370151130229669	2
Wallet	224	6242370151130229669	2
Wallet	225	6242370151130229669	2
Wallet	226	6242370151130229669	2
Wallet	227	6242370151130229669	2
Wallet	228	6242370151130229669	2
Wallet	229	6242370151130229669	2
Wallet	230	6242370151130229669	2
Wallet	231	6242370151130229669	2
Wallet	232	6242370151130229669	2
Wallet	233	6242370151130229669	2
Wallet	234	6242370151130229669	2
Wallet	235	6242370151130229669	2
Wallet	236	6242370151130229669	2
Wallet	237	6242370151130229669	2
Wallet	238	6242370151130229669	2
Wallet	239	6242370151130229669	2
Wallet	240	6242370151130229669	2
Wallet	241	6242370151130229669	2
Wallet	242	6242370151130229669	2
Wallet	243	6242370151130229669	2
Wallet	244	6242370151130229669	2
Wallet	245	6242370151130229669	2
Wallet	246	6242370151130229669	2
Wallet	247	6242370151130229669	2
Wallet	248	6242370151130229669	2
Wallet	249	6242370151130229669	2
Wallet	250	6242370151130229669	2
Wallet	251	6242370151130229669	2
Wallet	252	6242370151130229669	2
Wallet	253	6242370151130229669	2
Wallet	254	6242370151130229669	2
Wallet	255	6242370151130229669	2
\.


--
-- Data for Name: zctor_states; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_states (kind, key, version, state) FROM stdin;
Wallet	ann	2	{"cents":65,"tier":"Plain"}
Wallet	gold	2	{"cents":100,"tier":"Gold"}
Wallet	é	2	{"cents":100,"tier":"Plain"}
\.


--
-- Data for Name: zctor_store; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_store (id, format) FROM stdin;
bf47a3d4f1c140ea8fc1a3b1ecd2cbfc	1
\.


--
-- Name: zctor_dead_letters zctor_dead_letters_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_dead_letters
    ADD CONSTRAINT zctor_dead_letters_pkey PRIMARY KEY (id);


--
-- Name: zctor_messages zctor_messages_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_messages
    ADD CONSTRAINT zctor_messages_pkey PRIMARY KEY (kind, timer, key, lane, "position");


--
-- Name: zctor_nodes zctor_nodes_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_nodes
    ADD CONSTRAINT zctor_nodes_pkey PRIMARY KEY (id);


--
-- Name: zctor_receipts zctor_receipts_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_receipts
    ADD CONSTRAINT zctor_receipts_pkey PRIMARY KEY (kind, key, id);


--
-- Name: zctor_shards zctor_shards_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_shards
    ADD CONSTRAINT zctor_shards_pkey PRIMARY KEY (kind, shard);


--
-- Name: zctor_states zctor_states_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_states
    ADD CONSTRAINT zctor_states_pkey PRIMARY KEY (kind, key);


--
-- Name: zctor_store zctor_store_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_store
    ADD CONSTRAINT zctor_store_pkey PRIMARY KEY (id);


--
-- Name: zctor_expiries; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX zctor_expiries ON zctor.zctor_receipts USING btree (expires);


--
-- Name: zctor_timers; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX zctor_timers ON zctor.zctor_messages USING btree (kind, due, key, lane) WHERE (timer AND ("position" = 0));


--
-- PostgreSQL database dump complete
--


