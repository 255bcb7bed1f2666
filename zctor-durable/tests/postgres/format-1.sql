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
-- Name: format_1; Type: SCHEMA; Schema: -; Owner: -
--

CREATE SCHEMA format_1;


--
-- Name: zctor_begin_write_1(); Type: FUNCTION; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_commit_1(bigint, bigint, bigint, bigint, text[], text[], bigint[], text[], text[], text[], integer, text[], boolean[], text[], text[], bigint[], smallint[], bigint[], bigint[], bigint[], bigint[], bytea[], text[], boolean[], text[], text[], bigint[], text[], text[], text[], bigint[], bigint[], bytea[], bigint, bigint, bigint, bigint[], text[], boolean[], text[], text[], bigint[], bigint[], text[], bytea[], bigint[], text[], boolean, bigint[], bigint[], text[], smallint[], text[], smallint[], bigint[]); Type: FUNCTION; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_end_stalled_1(xid); Type: FUNCTION; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_join_1(bigint, bigint, text, text, text, bigint, integer); Type: FUNCTION; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_keys_1(text, text, bigint); Type: FUNCTION; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_move_1(bigint, bigint[], bigint[], text[], smallint[], text[], smallint[], bigint[]); Type: FUNCTION; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_read_1(bigint, bigint, text[], text[], text[], text[], text[]); Type: FUNCTION; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_roster_1(boolean); Type: FUNCTION; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_scan_1(text, bytea, bigint, text, text, bigint, bigint, bigint); Type: FUNCTION; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_survey_1(bigint, bigint, bigint); Type: FUNCTION; Schema: format_1; Owner: -
--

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


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: zctor_dead_letters; Type: TABLE; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_messages; Type: TABLE; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_nodes; Type: TABLE; Schema: format_1; Owner: -
--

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


--
-- Name: zctor_receipts; Type: TABLE; Schema: format_1; Owner: -
--

CREATE TABLE format_1.zctor_receipts (
    kind text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    digest bigint NOT NULL,
    expires bigint NOT NULL,
    reply bytea NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.05', autovacuum_vacuum_threshold='1000', autovacuum_vacuum_cost_delay='1', autovacuum_vacuum_cost_limit='1000', vacuum_index_cleanup='true');


--
-- Name: zctor_shards; Type: TABLE; Schema: format_1; Owner: -
--

CREATE TABLE format_1.zctor_shards (
    kind text NOT NULL COLLATE pg_catalog."C",
    shard smallint NOT NULL,
    node bigint NOT NULL,
    epoch bigint NOT NULL,
    CONSTRAINT zctor_shards_shard_check CHECK (((shard >= 0) AND (shard <= 255)))
)
WITH (fillfactor='50');


--
-- Name: zctor_states; Type: TABLE; Schema: format_1; Owner: -
--

CREATE TABLE format_1.zctor_states (
    kind text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    state text NOT NULL
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0.05');


--
-- Name: zctor_store; Type: TABLE; Schema: format_1; Owner: -
--

CREATE TABLE format_1.zctor_store (
    id text NOT NULL,
    format integer NOT NULL
);


--
-- Data for Name: zctor_dead_letters; Type: TABLE DATA; Schema: format_1; Owner: -
--

COPY format_1.zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body) FROM stdin;
3	K	f	b	K/a	2	5	why	\\x00ff
\.


--
-- Data for Name: zctor_messages; Type: TABLE DATA; Schema: format_1; Owner: -
--

COPY format_1.zctor_messages (kind, timer, key, lane, "position", shard, id, due, period, attempts, body) FROM stdin;
K	t	a	t	0	2	2	20	7	2	\\x00ff
K	f	é	K/a	1	35	1	0	\N	2	\\x00ff
\.


--
-- Data for Name: zctor_nodes; Type: TABLE DATA; Schema: format_1; Owner: -
--

COPY format_1.zctor_nodes (id, commit_number, clock, moved_at, process, slot, revoked, revoked_at, name, address, host, kinds) FROM stdin;
8436257514832195380	2	1001	2	1	0	f	\N	node-1	127.0.0.1:1	host	{}
\.


--
-- Data for Name: zctor_receipts; Type: TABLE DATA; Schema: format_1; Owner: -
--

COPY format_1.zctor_receipts (kind, key, id, digest, expires, reply) FROM stdin;
K	a	r	-1	9	\\x00ff
\.


--
-- Data for Name: zctor_shards; Type: TABLE DATA; Schema: format_1; Owner: -
--

COPY format_1.zctor_shards (kind, shard, node, epoch) FROM stdin;
K	0	0	0
K	1	0	0
K	2	0	0
K	3	0	0
K	4	0	0
K	5	0	0
K	6	0	0
K	8	0	0
K	9	0	0
K	10	0	0
K	11	0	0
K	12	0	0
K	13	0	0
K	14	0	0
K	15	0	0
K	16	0	0
K	17	0	0
K	18	0	0
K	19	0	0
K	20	0	0
K	21	0	0
K	22	0	0
K	23	0	0
K	24	0	0
K	25	0	0
K	26	0	0
K	27	0	0
K	28	0	0
K	29	0	0
K	30	0	0
K	31	0	0
K	32	0	0
K	33	0	0
K	34	0	0
K	35	0	0
K	36	0	0
K	37	0	0
K	38	0	0
K	39	0	0
K	40	0	0
K	41	0	0
K	42	0	0
K	43	0	0
K	44	0	0
K	45	0	0
K	46	0	0
K	47	0	0
K	48	0	0
K	49	0	0
K	50	0	0
K	51	0	0
K	52	0	0
K	53	0	0
K	54	0	0
K	55	0	0
K	56	0	0
K	57	0	0
K	58	0	0
K	59	0	0
K	60	0	0
K	61	0	0
K	62	0	0
K	63	0	0
K	64	0	0
K	65	0	0
K	66	0	0
K	67	0	0
K	68	0	0
K	69	0	0
K	70	0	0
K	71	0	0
K	72	0	0
K	73	0	0
K	74	0	0
K	75	0	0
K	76	0	0
K	77	0	0
K	7	8436257514832195380	1
K	78	0	0
K	79	0	0
K	80	0	0
K	81	0	0
K	82	0	0
K	83	0	0
K	84	0	0
K	85	0	0
K	86	0	0
K	87	0	0
K	88	0	0
K	89	0	0
K	90	0	0
K	91	0	0
K	92	0	0
K	93	0	0
K	94	0	0
K	95	0	0
K	96	0	0
K	97	0	0
K	98	0	0
K	99	0	0
K	100	0	0
K	101	0	0
K	102	0	0
K	103	0	0
K	104	0	0
K	105	0	0
K	106	0	0
K	107	0	0
K	108	0	0
K	109	0	0
K	110	0	0
K	111	0	0
K	112	0	0
K	113	0	0
K	114	0	0
K	115	0	0
K	116	0	0
K	117	0	0
K	118	0	0
K	119	0	0
K	120	0	0
K	121	0	0
K	122	0	0
K	123	0	0
K	124	0	0
K	125	0	0
K	126	0	0
K	127	0	0
K	128	0	0
K	129	0	0
K	130	0	0
K	131	0	0
K	132	0	0
K	133	0	0
K	134	0	0
K	135	0	0
K	136	0	0
K	137	0	0
K	138	0	0
K	139	0	0
K	140	0	0
K	141	0	0
K	142	0	0
K	143	0	0
K	144	0	0
K	145	0	0
K	146	0	0
K	147	0	0
K	148	0	0
K	149	0	0
K	150	0	0
K	151	0	0
K	152	0	0
K	153	0	0
K	154	0	0
K	155	0	0
K	156	0	0
K	157	0	0
K	158	0	0
K	159	0	0
K	160	0	0
K	161	0	0
K	162	0	0
K	163	0	0
K	164	0	0
K	165	0	0
K	166	0	0
K	167	0	0
K	168	0	0
K	169	0	0
K	170	0	0
K	171	0	0
K	172	0	0
K	173	0	0
K	174	0	0
K	175	0	0
K	176	0	0
K	177	0	0
K	178	0	0
K	179	0	0
K	180	0	0
K	181	0	0
K	182	0	0
K	183	0	0
K	184	0	0
K	185	0	0
K	186	0	0
K	187	0	0
K	188	0	0
K	189	0	0
K	190	0	0
K	191	0	0
K	192	0	0
K	193	0	0
K	194	0	0
K	195	0	0
K	196	0	0
K	197	0	0
K	198	0	0
K	199	0	0
K	200	0	0
K	201	0	0
K	202	0	0
K	203	0	0
K	204	0	0
K	205	0	0
K	206	0	0
K	207	0	0
K	208	0	0
K	209	0	0
K	210	0	0
K	211	0	0
K	212	0	0
K	213	0	0
K	214	0	0
K	215	0	0
K	216	0	0
K	217	0	0
K	218	0	0
K	219	0	0
K	220	0	0
K	221	0	0
K	222	0	0
K	223	0	0
K	224	0	0
K	225	0	0
K	226	0	0
K	227	0	0
K	228	0	0
K	229	0	0
K	230	0	0
K	231	0	0
K	232	0	0
K	233	0	0
K	234	0	0
K	235	0	0
K	236	0	0
K	237	0	0
K	238	0	0
K	239	0	0
K	240	0	0
K	241	0	0
K	242	0	0
K	243	0	0
K	244	0	0
K	245	0	0
K	246	0	0
K	247	0	0
K	248	0	0
K	249	0	0
K	250	0	0
K	251	0	0
K	252	0	0
K	253	0	0
K	254	0	0
K	255	0	0
\.


--
-- Data for Name: zctor_states; Type: TABLE DATA; Schema: format_1; Owner: -
--

COPY format_1.zctor_states (kind, key, version, state) FROM stdin;
K	a	3	{"cents":70}
\.


--
-- Data for Name: zctor_store; Type: TABLE DATA; Schema: format_1; Owner: -
--

COPY format_1.zctor_store (id, format) FROM stdin;
eba090a26f0a435d9ab197fadd6751f3	1
\.


--
-- Name: zctor_dead_letters zctor_dead_letters_pkey; Type: CONSTRAINT; Schema: format_1; Owner: -
--

ALTER TABLE ONLY format_1.zctor_dead_letters
    ADD CONSTRAINT zctor_dead_letters_pkey PRIMARY KEY (id);


--
-- Name: zctor_messages zctor_messages_pkey; Type: CONSTRAINT; Schema: format_1; Owner: -
--

ALTER TABLE ONLY format_1.zctor_messages
    ADD CONSTRAINT zctor_messages_pkey PRIMARY KEY (kind, timer, key, lane, "position");


--
-- Name: zctor_nodes zctor_nodes_pkey; Type: CONSTRAINT; Schema: format_1; Owner: -
--

ALTER TABLE ONLY format_1.zctor_nodes
    ADD CONSTRAINT zctor_nodes_pkey PRIMARY KEY (id);


--
-- Name: zctor_receipts zctor_receipts_pkey; Type: CONSTRAINT; Schema: format_1; Owner: -
--

ALTER TABLE ONLY format_1.zctor_receipts
    ADD CONSTRAINT zctor_receipts_pkey PRIMARY KEY (kind, key, id);


--
-- Name: zctor_shards zctor_shards_pkey; Type: CONSTRAINT; Schema: format_1; Owner: -
--

ALTER TABLE ONLY format_1.zctor_shards
    ADD CONSTRAINT zctor_shards_pkey PRIMARY KEY (kind, shard);


--
-- Name: zctor_states zctor_states_pkey; Type: CONSTRAINT; Schema: format_1; Owner: -
--

ALTER TABLE ONLY format_1.zctor_states
    ADD CONSTRAINT zctor_states_pkey PRIMARY KEY (kind, key);


--
-- Name: zctor_store zctor_store_pkey; Type: CONSTRAINT; Schema: format_1; Owner: -
--

ALTER TABLE ONLY format_1.zctor_store
    ADD CONSTRAINT zctor_store_pkey PRIMARY KEY (id);


--
-- Name: zctor_expiries; Type: INDEX; Schema: format_1; Owner: -
--

CREATE INDEX zctor_expiries ON format_1.zctor_receipts USING btree (expires);


--
-- Name: zctor_timers; Type: INDEX; Schema: format_1; Owner: -
--

CREATE INDEX zctor_timers ON format_1.zctor_messages USING btree (kind, due, key, lane) WHERE (timer AND ("position" = 0));


--
-- PostgreSQL database dump complete
--


