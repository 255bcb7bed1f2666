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
-- Name: zctor_backlog_1(text, text); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_backlog_1(of_kind text, of_key text) RETURNS bigint
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    RETURN (SELECT count(*) FROM "zctor".zctor_messages m WHERE m.kind = of_kind AND NOT m.timer AND m.key = of_key);
END
$$;


ALTER FUNCTION zctor.zctor_backlog_1(of_kind text, of_key text) OWNER TO postgres;

--
-- Name: zctor_beat_1(bigint, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_beat_1(self bigint, from_number bigint, slack bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    PERFORM FROM "zctor".zctor_nodes n
    WHERE n.id = self AND n.commit_number BETWEEN from_number AND from_number + slack - 1 AND NOT n.revoked
    FOR NO KEY UPDATE SKIP LOCKED;
    IF FOUND THEN
        UPDATE "zctor".zctor_nodes n SET commit_number = n.commit_number + 1 WHERE n.id = self;
    END IF;
    RETURN FOUND;
END
$$;


ALTER FUNCTION zctor.zctor_beat_1(self bigint, from_number bigint, slack bigint) OWNER TO postgres;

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
-- Name: zctor_check_1(bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_check_1(seen_node bigint, seen_number bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    setting text;
BEGIN
    IF pg_is_in_recovery() THEN
        RAISE 'the server is a standby' USING ERRCODE = 'ZC002';
    END IF;
    IF row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_store'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_nodes'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_shards'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_states'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_messages'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_receipts'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_dead_letters'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_sightings'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_links'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_failures'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_losses'::regclass) THEN
        PERFORM "zctor".zctor_check_policies_1(ARRAY[E'\U00000022zctor\U00000022\U0000002Ezctor_store', E'\U00000022zctor\U00000022\U0000002Ezctor_nodes', E'\U00000022zctor\U00000022\U0000002Ezctor_shards', E'\U00000022zctor\U00000022\U0000002Ezctor_states', E'\U00000022zctor\U00000022\U0000002Ezctor_messages', E'\U00000022zctor\U00000022\U0000002Ezctor_receipts', E'\U00000022zctor\U00000022\U0000002Ezctor_dead_letters', E'\U00000022zctor\U00000022\U0000002Ezctor_sightings', E'\U00000022zctor\U00000022\U0000002Ezctor_links', E'\U00000022zctor\U00000022\U0000002Ezctor_failures', E'\U00000022zctor\U00000022\U0000002Ezctor_losses']);
    ELSE
        -- If it is turned on while this transaction waits for a table, the query fails. An assignment
        -- is faster than PERFORM, which starts the executor.
        setting := set_config('row_security', 'off', true);
    END IF;
    IF seen_node IS NOT NULL THEN
        RETURN "zctor".zctor_check_seen_1(seen_node, seen_number);
    END IF;
    RETURN true;
END
$$;


ALTER FUNCTION zctor.zctor_check_1(seen_node bigint, seen_number bigint) OWNER TO postgres;

--
-- Name: zctor_check_policies_1(text[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_check_policies_1(tables text[]) RETURNS void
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


ALTER FUNCTION zctor.zctor_check_policies_1(tables text[]) OWNER TO postgres;

--
-- Name: zctor_check_seen_1(bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_check_seen_1(seen_node bigint, seen_number bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM "zctor".zctor_nodes n WHERE n.id = seen_node AND n.commit_number >= seen_number) THEN
        RAISE 'the server lacks the last commit of this node' USING ERRCODE = 'ZC002';
    END IF;
    RETURN true;
END
$$;


ALTER FUNCTION zctor.zctor_check_seen_1(seen_node bigint, seen_number bigint) OWNER TO postgres;

--
-- Name: zctor_check_tells_1(bigint, bigint, text[], text[], text[], bigint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_check_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) RETURNS boolean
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
            SELECT m.id FROM "zctor".zctor_messages m
            WHERE m.kind = u.kind AND NOT m.timer AND m.key = u.key AND m.lane = u.lane AND m.position = u.id
            LIMIT 1
        ) m ON true
        WHERE m.id IS NULL
    -- An earlier attempt of this commit may have deleted the row. It has then moved the fence too.
    ) AND EXISTS (
        SELECT FROM "zctor".zctor_nodes n WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked
    ) THEN
        RAISE 'a tell that was handled is not stored' USING ERRCODE = 'ZC004';
    END IF;
    RETURN true;
END
$$;


ALTER FUNCTION zctor.zctor_check_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) OWNER TO postgres;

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
-- Name: zctor_commit_2(bigint, bigint, bigint, bigint, text[], text[], bigint[], text[], text[], boolean[], text[], text[], bigint[], smallint[], bigint[], bigint[], bigint[], bigint[], bytea[], text[], boolean[], text[], text[], bigint[], text[], text[], text[], bigint[], bigint[], bytea[], bigint, bigint, bigint, text[], text[], text[], bigint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_commit_2(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, lane_kinds text[], lane_keys text[], lane_names text[], lane_floors bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    has_begun boolean := "zctor".zctor_begin_write_1();
    firsts bigint[] := '{}';
BEGIN
    UPDATE "zctor".zctor_nodes n SET commit_number = to_number, clock = greatest(n.clock, new_clock)
    WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked;
    IF NOT FOUND THEN
        RETURN NULL;
    END IF;

    IF state_kinds IS NOT NULL THEN
        INSERT INTO "zctor".zctor_states (kind, key, version, state)
        SELECT unnest(state_kinds), unnest(state_keys), unnest(state_versions), unnest(state_texts)
        ON CONFLICT (kind, key) DO UPDATE SET version = excluded.version, state = excluded.state;
    END IF;

    IF message_kinds IS NOT NULL THEN
        INSERT INTO "zctor".zctor_messages
            (kind, timer, key, lane, position, shard, id, due, period, attempts, body)
        SELECT unnest(message_kinds), unnest(message_timers), unnest(message_keys), unnest(message_lanes),
            unnest(message_positions), unnest(message_shards), unnest(message_ids), unnest(message_dues),
            unnest(message_periods), unnest(message_attempts), unnest(message_bodies)
        ON CONFLICT (kind, timer, key, lane, position) DO UPDATE SET
            id = excluded.id, due = excluded.due, period = excluded.period,
            attempts = excluded.attempts, body = excluded.body;
    END IF;
    FOR i IN 1..coalesce(cardinality(handled_kinds), 0) LOOP
        DELETE FROM "zctor".zctor_messages m
        WHERE m.kind = handled_kinds[i] AND m.timer = handled_timers[i] AND m.key = handled_keys[i]
            AND m.lane = handled_lanes[i] AND m.position = handled_positions[i];
        IF NOT FOUND AND NOT handled_timers[i] THEN
            RAISE 'a tell that was handled is not stored' USING ERRCODE = 'ZC004';
        END IF;
    END LOOP;
    IF lane_kinds IS NOT NULL THEN
        firsts := ARRAY(
            SELECT coalesce((
                SELECT m.position FROM "zctor".zctor_messages m
                WHERE m.kind = u.kind AND NOT m.timer AND m.key = u.key AND m.lane = u.lane AND m.position >= u.floor
                ORDER BY m.position LIMIT 1
            ), 0)
            FROM unnest(lane_kinds, lane_keys, lane_names, lane_floors) WITH ORDINALITY u(kind, key, lane, floor, place)
            ORDER BY u.place
        );
    END IF;

    IF receipt_kinds IS NOT NULL THEN
        INSERT INTO "zctor".zctor_receipts (kind, key, id, digest, expires, reply)
        SELECT unnest(receipt_kinds), unnest(receipt_keys), unnest(receipt_ids), unnest(receipt_digests),
            unnest(receipt_expiries), unnest(receipt_replies)
        ON CONFLICT (kind, key, id) DO UPDATE SET
            digest = excluded.digest, expires = excluded.expires, reply = excluded.reply;
    END IF;
    -- This comes last, for the reason that zctor_commit_1 gives.
    IF purge_limit > 0 THEN
        WITH purged AS (
            DELETE FROM "zctor".zctor_receipts WHERE ctid = ANY (ARRAY(
                SELECT e.ctid FROM "zctor".zctor_receipts e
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


ALTER FUNCTION zctor.zctor_commit_2(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, lane_kinds text[], lane_keys text[], lane_names text[], lane_floors bigint[]) OWNER TO postgres;

--
-- Name: zctor_dead_letters_1(bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_dead_letters_1(first_id bigint, max_rows bigint) RETURNS TABLE(id bigint, kind text, timer boolean, key text, lane text, attempts bigint, failed_at bigint, error text, body bytea)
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
    FROM "zctor".zctor_dead_letters d WHERE d.id >= first_id ORDER BY d.id LIMIT max_rows;
END
$$;


ALTER FUNCTION zctor.zctor_dead_letters_1(first_id bigint, max_rows bigint) OWNER TO postgres;

--
-- Name: zctor_delete_receipts_1(text[], text[], text[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_delete_receipts_1(kinds text[], keys text[], ids text[]) RETURNS boolean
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
        DELETE FROM "zctor".zctor_receipts r WHERE r.kind = u.kind AND r.key = u.key AND r.id = u.id;
    END LOOP;
    RETURN true;
END
$$;


ALTER FUNCTION zctor.zctor_delete_receipts_1(kinds text[], keys text[], ids text[]) OWNER TO postgres;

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
-- Name: zctor_fence_2(bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_fence_2(self bigint) RETURNS bigint[]
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    is_checked boolean := "zctor".zctor_check_1(NULL, NULL);
    fence bigint[];
BEGIN
    SELECT ARRAY[n.commit_number, n.revoked::integer] INTO fence FROM "zctor".zctor_nodes n WHERE n.id = self;
    RETURN fence;
END
$$;


ALTER FUNCTION zctor.zctor_fence_2(self bigint) OWNER TO postgres;

--
-- Name: zctor_filled_1(text, text, text); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_filled_1(of_view text, of_kind text, own_signature text) RETURNS SETOF smallint
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    RETURN QUERY SELECT m.shard FROM "zctor".zctor_view_marks m
    WHERE m.name = of_view AND m.signature = own_signature AND m.is_filled
        AND m.file = pg_relation_filenode(to_regclass(format('%I.%I', 'zctor', of_view)))
        AND m.epoch = (SELECT s.epoch FROM "zctor".zctor_shards s WHERE s.kind = of_kind AND s.shard = m.shard);
END
$$;


ALTER FUNCTION zctor.zctor_filled_1(of_view text, of_kind text, own_signature text) OWNER TO postgres;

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
-- Name: zctor_join_2(bigint, bigint, text, text, text, integer, text, bigint, bigint, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_join_2(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, slots integer, known_store text, patience_ms bigint, known_timeline bigint, seen_node bigint, seen_number bigint, OUT free_slot integer, OUT first_clock bigint, OUT store_id text, OUT database text, OUT server_time bigint) RETURNS record
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    PERFORM "zctor".zctor_begin_write_1();
    PERFORM "zctor".zctor_end_stalled_1(s.xmax) FROM "zctor".zctor_store s;
    SELECT s.id INTO STRICT store_id FROM "zctor".zctor_store s FOR UPDATE;
    IF store_id <> known_store THEN
        RAISE 'the schema has another store than at the start of this node' USING ERRCODE = 'ZC005';
    END IF;
    -- An upgrade of PostgreSQL begins the timelines again too, but keeps the node's commits.
    IF "zctor".zctor_timeline_1() < known_timeline AND NOT EXISTS (
        SELECT FROM "zctor".zctor_nodes n WHERE n.id = seen_node AND n.commit_number >= seen_number
    ) THEN
        RAISE 'the server is a former primary, and lacks the commits since the fail-over' USING ERRCODE = 'ZC005';
    END IF;

    -- A process that exits within seconds sees no other node stand still for long enough to revoke it.
    -- So each one leaves its sightings to the next. A node with shards is left to the running nodes,
    -- which can tell its silence from an outage of the database.
    UPDATE "zctor".zctor_nodes SET revoked = true, revoked_at = clock_timestamp() WHERE id = ANY (ARRAY(
        SELECT n.id FROM "zctor".zctor_nodes n
        JOIN "zctor".zctor_sightings s ON s.node = n.id AND s.commit_number = n.commit_number
        WHERE NOT n.revoked AND extract(epoch FROM clock_timestamp() - s.seen_at) * 1000 >= patience_ms
            AND n.id NOT IN (SELECT h.node FROM "zctor".zctor_shards h)
        FOR UPDATE OF n SKIP LOCKED
    ));

    -- The lowest clock is in microseconds since 2000: see `first_clock` in backend/mod.rs.
    SELECT j.free_slot, j.first_clock INTO free_slot, first_clock FROM "zctor".zctor_join_1(
        new_node, new_process, new_name, new_address, new_host,
        (SELECT CASE WHEN micros < 2 ^ 52 THEN micros ELSE 0 END
         FROM (SELECT (extract(epoch FROM clock_timestamp())::numeric - 946684800) * 1000000) t(micros))::bigint,
        slots
    ) j;

    DELETE FROM "zctor".zctor_sightings s WHERE (s.node, s.commit_number) NOT IN (
        SELECT n.id, n.commit_number FROM "zctor".zctor_nodes n WHERE NOT n.revoked
    );
    INSERT INTO "zctor".zctor_sightings
    SELECT n.id, n.commit_number, clock_timestamp() FROM "zctor".zctor_nodes n WHERE NOT n.revoked
    ON CONFLICT DO NOTHING;
    DELETE FROM "zctor".zctor_links WHERE node = ANY (ARRAY(
        SELECT l.node FROM "zctor".zctor_links l
        WHERE l.node NOT IN (SELECT n.id FROM "zctor".zctor_nodes n WHERE NOT n.revoked)
        FOR UPDATE SKIP LOCKED
    ));
    IF free_slot IS NOT NULL THEN
        INSERT INTO "zctor".zctor_links VALUES (new_node, '{}');
    END IF;
    database := current_database();
    server_time := extract(epoch FROM clock_timestamp()) * 1000;
END
$$;


ALTER FUNCTION zctor.zctor_join_2(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, slots integer, known_store text, patience_ms bigint, known_timeline bigint, seen_node bigint, seen_number bigint, OUT free_slot integer, OUT first_clock bigint, OUT store_id text, OUT database text, OUT server_time bigint) OWNER TO postgres;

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
-- Name: zctor_kinds_1(); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_kinds_1() RETURNS text[]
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
            (SELECT s.kind FROM "zctor".zctor_states s WHERE s.kind > previous ORDER BY s.kind LIMIT 1),
            (SELECT m.kind FROM "zctor".zctor_messages m WHERE m.kind > previous ORDER BY m.kind LIMIT 1)
        );
        EXIT WHEN previous IS NULL;
        kinds := kinds || previous;
    END LOOP;
    RETURN kinds;
END
$$;


ALTER FUNCTION zctor.zctor_kinds_1() OWNER TO postgres;

--
-- Name: zctor_letters_1(bigint, text, text, text, bigint, bigint, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_letters_1(from_id bigint, of_kind text, of_key text, sender text, max_found bigint, max_rows bigint, max_body bigint, max_error bigint) RETURNS TABLE(id bigint, kind text, timer boolean, key text, lane text, attempts bigint, failed_at bigint, error text, body bytea, bytes bigint, beyond boolean)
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
        FROM "zctor".zctor_dead_letters d WHERE d.id >= from_id ORDER BY d.id
    LOOP
        beyond := max_found <= 0 OR max_rows <= 0;
        IF beyond OR is_match THEN
            RETURN QUERY SELECT d.id, d.kind, d.timer, d.key, d.lane, d.attempts, d.failed_at,
                substr(d.error, 1, max_error::integer), substr(d.body, 1, max_body::integer),
                octet_length(d.body)::bigint, beyond
            FROM "zctor".zctor_dead_letters d WHERE d.id = letter;
            EXIT WHEN beyond;
            max_found := max_found - 1;
        END IF;
        max_rows := max_rows - 1;
    END LOOP;
END
$$;


ALTER FUNCTION zctor.zctor_letters_1(from_id bigint, of_kind text, of_key text, sender text, max_found bigint, max_rows bigint, max_body bigint, max_error bigint) OWNER TO postgres;

--
-- Name: zctor_links_1(bigint, bigint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_links_1(self bigint, processes bigint[]) RETURNS TABLE(node bigint, unreached bigint[])
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    UPDATE "zctor".zctor_links l SET unreached = processes WHERE l.node = self AND l.unreached <> processes;
    RETURN QUERY SELECT l.node, l.unreached FROM "zctor".zctor_links l
    JOIN "zctor".zctor_nodes n ON n.id = l.node WHERE NOT n.revoked;
END
$$;


ALTER FUNCTION zctor.zctor_links_1(self bigint, processes bigint[]) OWNER TO postgres;

--
-- Name: zctor_lock_table_1(regclass); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_lock_table_1(of_table regclass) RETURNS void
    LANGUAGE plpgsql
    SET lock_timeout TO '2s'
    AS $$
DECLARE
    holders text[];
BEGIN
    -- This blocks no read or write, and makes autovacuum yield.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', of_table);
    FOR i IN 1..100 LOOP
        SELECT array_agg(l.virtualtransaction) INTO holders
        FROM pg_locks l JOIN pg_database d ON d.oid = l.database AND d.datname = current_database()
        WHERE l.relation = of_table AND l.granted AND l.mode <> 'SIReadLock'
            AND l.pid IS DISTINCT FROM pg_backend_pid() AND (i = 1 OR l.virtualtransaction = ANY (holders));
        IF holders IS NULL THEN
            PERFORM set_config('lock_timeout', '250ms', true);
            EXECUTE format('LOCK TABLE %s', of_table);
            RETURN;
        END IF;
        PERFORM pg_sleep(0.02);
    END LOOP;
    RAISE lock_not_available USING MESSAGE = format('a long transaction uses %s; try again when it has ended', of_table);
END
$$;


ALTER FUNCTION zctor.zctor_lock_table_1(of_table regclass) OWNER TO postgres;

--
-- Name: zctor_mark_1(bigint, text, text, text, text, smallint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_mark_1(self bigint, of_view text, of_kind text, own_signature text, step text, shards smallint[]) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '50ms'
    SET row_security TO 'on'
    AS $$
DECLARE
    own record;
    own_file oid := pg_relation_filenode(to_regclass(format('%I.%I', 'zctor', of_view)));
BEGIN
    FOR own IN
        SELECT s.shard, s.epoch FROM "zctor".zctor_shards s
        WHERE s.kind = of_kind AND s.node = self AND (step = 'carry' OR s.shard = ANY (shards))
    LOOP
        IF step = 'begin' THEN
            -- The insert would wait for a session that has deleted the mark and has not committed.
            PERFORM FROM "zctor".zctor_view_marks m WHERE m.name = of_view AND m.shard = own.shard
            FOR UPDATE SKIP LOCKED;
            CONTINUE WHEN NOT FOUND AND EXISTS (
                SELECT FROM "zctor".zctor_view_marks m WHERE m.name = of_view AND m.shard = own.shard
            );
            INSERT INTO "zctor".zctor_view_marks VALUES (of_view, own.shard, own.epoch, own_signature, false, own_file)
            ON CONFLICT (name, shard) DO UPDATE
            SET epoch = own.epoch, signature = own_signature, is_filled = false, file = own_file;
        ELSE
            UPDATE "zctor".zctor_view_marks SET epoch = own.epoch, is_filled = true WHERE ctid = (
                SELECT m.ctid FROM "zctor".zctor_view_marks m
                WHERE m.name = of_view AND m.shard = own.shard AND m.signature = own_signature
                    AND CASE step WHEN 'carry' THEN m.is_filled AND m.epoch = own.epoch - 1 ELSE m.epoch = own.epoch END
                FOR UPDATE SKIP LOCKED
            );
        END IF;
    END LOOP;
    RETURN true;
EXCEPTION WHEN lock_not_available THEN
    RETURN false;
END
$$;


ALTER FUNCTION zctor.zctor_mark_1(self bigint, of_view text, of_kind text, own_signature text, step text, shards smallint[]) OWNER TO postgres;

--
-- Name: zctor_messages_1(text[], boolean[], text[], text[], bigint[], bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_messages_1(kinds text[], timers boolean[], keys text[], lanes text[], positions bigint[], max_rows bigint, max_body bigint) RETURNS TABLE(place bigint, id bigint, due bigint, period bigint, attempts bigint, body bytea, failure_due bigint, scheduled bigint, first_attempt bigint, crashes bigint, running_on bigint, uptime bigint, error text, lane text, bytes bigint)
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
        FROM "zctor".zctor_messages m
        LEFT JOIN LATERAL (SELECT * FROM "zctor".zctor_failures f WHERE f.id = m.id LIMIT 1) f ON true
        WHERE m.kind = kinds[i] AND m.timer = timers[i] AND m.key = keys[i]
            AND (m.lane, m.position) >= (lanes[i], positions[i])
        ORDER BY m.lane, m.position LIMIT max_rows;
    END LOOP;
END
$$;


ALTER FUNCTION zctor.zctor_messages_1(kinds text[], timers boolean[], keys text[], lanes text[], positions bigint[], max_rows bigint, max_body bigint) OWNER TO postgres;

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
-- Name: zctor_prepare_commit_1(bigint, bigint, bigint, bigint[], text[], boolean[], text[], text[], smallint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], text[], bigint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_prepare_commit_1(self bigint, from_number bigint, slack bigint, ids bigint[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], deleted_ids bigint[]) RETURNS boolean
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
    SELECT n.commit_number INTO number FROM "zctor".zctor_nodes n
    WHERE n.id = self AND n.commit_number BETWEEN from_number AND from_number + slack AND NOT n.revoked
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN true;
    ELSIF number > from_number THEN
        UPDATE "zctor".zctor_nodes n SET commit_number = from_number WHERE n.id = self;
    END IF;
    IF ids IS NOT NULL THEN
        INSERT INTO "zctor".zctor_failures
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
        DELETE FROM "zctor".zctor_failures f WHERE f.id = ANY (deleted_ids);
    END IF;
    RETURN true;
END
$$;


ALTER FUNCTION zctor.zctor_prepare_commit_1(self bigint, from_number bigint, slack bigint, ids bigint[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], deleted_ids bigint[]) OWNER TO postgres;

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
-- Name: zctor_read_2(text[], text[], text[], text[], text[], text[], text[], text[], bigint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_read_2(actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], page_kinds text[], page_keys text[], page_starts text[], page_limits bigint[]) RETURNS TABLE(version bigint, state text, names text[], timer_ids bigint[], digest bigint, expires bigint, reply bytea)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    RETURN QUERY SELECT * FROM "zctor".zctor_read_1(
        NULL, NULL, actor_kinds, actor_keys, receipt_kinds, receipt_keys, receipt_ids
    );
    IF page_kinds IS NOT NULL THEN
        RETURN QUERY SELECT NULL::bigint, NULL::text, ARRAY(
            SELECT r.id FROM "zctor".zctor_receipts r
            WHERE r.kind = u.kind AND r.key = u.key AND r.id >= u.start ORDER BY r.id LIMIT u.max_rows
        ), NULL::bigint[], NULL::bigint, NULL::bigint, NULL::bytea
        FROM unnest(page_kinds, page_keys, page_starts, page_limits) WITH ORDINALITY u(kind, key, start, max_rows, place)
        ORDER BY u.place;
    END IF;
END
$$;


ALTER FUNCTION zctor.zctor_read_2(actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], page_kinds text[], page_keys text[], page_starts text[], page_limits bigint[]) OWNER TO postgres;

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
-- Name: zctor_roster_2(boolean); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_roster_2(with_shards boolean) RETURNS TABLE(part text, node bigint, number bigint, moved_at bigint, clock bigint, process bigint, name text, address text, host text, kinds text[], shards smallint[], holders bigint[], epochs bigint[], server_time bigint, timeline bigint)
    LANGUAGE plpgsql STABLE
    SET jit TO 'off'
    AS $$
BEGIN
    RETURN QUERY SELECT r.*, (SELECT "zctor".zctor_timeline_1()) FROM "zctor".zctor_roster_1(with_shards) r;
END
$$;


ALTER FUNCTION zctor.zctor_roster_2(with_shards boolean) OWNER TO postgres;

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
-- Name: zctor_scan_due_1(text, bytea, boolean, bigint, text, text, bigint, bigint, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_scan_due_1(of_kind text, shards bytea, of_timers boolean, from_due bigint, from_key text, from_lane text, from_id bigint, due_by bigint, horizon bigint, max_rows bigint) RETURNS TABLE(key text, lane text, timer boolean, id bigint, due bigint, is_orphaned boolean)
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
        SELECT m.key, m.lane, true, m.id, m.due, false FROM "zctor".zctor_messages m
        WHERE m.kind = of_kind AND m.timer AND m.position = 0 AND get_bit(shards, m.shard) = 1
            AND (m.due, m.key, m.lane) >= (from_due, from_key, from_lane) AND m.due <= horizon
        ORDER BY m.due, m.key, m.lane;
    ELSE
        OPEN entries NO SCROLL FOR
        SELECT f.key, f.lane, f.timer, f.id, f.due, f.id IS DISTINCT FROM (
            SELECT m.id FROM "zctor".zctor_messages m
            WHERE m.kind = f.kind AND m.timer = f.timer AND m.key = f.key AND m.lane = f.lane
                AND m.position = CASE WHEN f.timer THEN 0 ELSE f.id END
        ) FROM "zctor".zctor_failures f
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


ALTER FUNCTION zctor.zctor_scan_due_1(of_kind text, shards bytea, of_timers boolean, from_due bigint, from_key text, from_lane text, from_id bigint, due_by bigint, horizon bigint, max_rows bigint) OWNER TO postgres;

--
-- Name: zctor_scan_lanes_1(text, boolean[], text[], text[], bigint[], bigint[], bigint, bigint, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_scan_lanes_1(of_kind text, timers boolean[], keys text[], lanes text[], afters bigint[], limits bigint[], due_by bigint, max_body bigint, lane_bytes bigint, max_bytes bigint) RETURNS TABLE(place bigint, id bigint, due bigint, period bigint, attempts bigint, body bytea, failure_due bigint, scheduled bigint, first_attempt bigint, crashes bigint, running_on bigint, uptime bigint, error text)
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
            FROM "zctor".zctor_messages m
            LEFT JOIN LATERAL (SELECT * FROM "zctor".zctor_failures f WHERE f.id = m.id LIMIT 1) f ON true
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


ALTER FUNCTION zctor.zctor_scan_lanes_1(of_kind text, timers boolean[], keys text[], lanes text[], afters bigint[], limits bigint[], due_by bigint, max_body bigint, lane_bytes bigint, max_bytes bigint) OWNER TO postgres;

--
-- Name: zctor_scan_tells_1(text, bytea, text, text, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_scan_tells_1(of_kind text, shards bytea, from_key text, from_lane text, due_by bigint, max_rows bigint) RETURNS TABLE(key text, lane text, timer boolean, id bigint, due bigint, is_orphaned boolean)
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
    FOR r IN SELECT m.key, m.lane, m.id, m.due, m.shard FROM "zctor".zctor_messages m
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
            IF (SELECT f.due FROM "zctor".zctor_failures f WHERE f.id = r.id) IS DISTINCT FROM r.due THEN
                next_due := r.due;
            END IF;
        END IF;
    END LOOP;
    SELECT NULL, next_due, CASE WHEN max_rows = 0 THEN key END INTO id, due, key;
    RETURN NEXT;
END
$$;


ALTER FUNCTION zctor.zctor_scan_tells_1(of_kind text, shards bytea, from_key text, from_lane text, due_by bigint, max_rows bigint) OWNER TO postgres;

--
-- Name: zctor_select_1(text, text[], text[], bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_select_1(of_table text, queries text[], arguments text[], max_rows bigint) RETURNS SETOF record
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '50ms'
    SET row_security TO 'on'
    AS $_$
DECLARE
    next_query text;
    returned bigint;
BEGIN
    IF row_security_active(format('%I.%I', 'zctor', of_table)) THEN
        PERFORM "zctor".zctor_check_policies_1(ARRAY[format('%I.%I', 'zctor', of_table)]);
    END IF;
    FOREACH next_query IN ARRAY queries LOOP
        RETURN QUERY EXECUTE next_query || ' LIMIT $2' USING arguments, max_rows;
        GET DIAGNOSTICS returned = ROW_COUNT;
        max_rows := max_rows - returned;
        EXIT WHEN max_rows = 0;
    END LOOP;
END
$_$;


ALTER FUNCTION zctor.zctor_select_1(of_table text, queries text[], arguments text[], max_rows bigint) OWNER TO postgres;

--
-- Name: zctor_sent_1(text, text, text, text, bigint, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_sent_1(sender text, of_kind text, from_key text, from_lane text, from_id bigint, max_found bigint, max_rows bigint) RETURNS TABLE(key text, lane text, id bigint, beyond boolean)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    FOR key, lane, id IN SELECT m.key, m.lane, m.position FROM "zctor".zctor_messages m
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


ALTER FUNCTION zctor.zctor_sent_1(sender text, of_kind text, from_key text, from_lane text, from_id bigint, max_found bigint, max_rows bigint) OWNER TO postgres;

--
-- Name: zctor_summary_1(text, text, smallint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_summary_1(of_kind text, of_key text, of_shard smallint, max_bytes bigint, OUT version bigint, OUT bytes bigint, OUT state text, OUT owner text, OUT kinds text[]) RETURNS record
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
    INTO version, bytes, state FROM "zctor".zctor_states s WHERE s.kind = of_kind AND s.key = of_key;
    SELECT n.name INTO owner FROM "zctor".zctor_nodes n WHERE NOT n.revoked AND n.id = (
        SELECT s.node FROM "zctor".zctor_shards s WHERE s.kind = of_kind AND s.shard = of_shard
    );
    kinds := "zctor".zctor_kinds_1();
END
$$;


ALTER FUNCTION zctor.zctor_summary_1(of_kind text, of_key text, of_shard smallint, max_bytes bigint, OUT version bigint, OUT bytes bigint, OUT state text, OUT owner text, OUT kinds text[]) OWNER TO postgres;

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

--
-- Name: zctor_survey_2(bigint, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_survey_2(late_by bigint, max_late bigint, crowded bigint) RETURNS TABLE(subject text, kind text, detail text, total bigint, late_timers bigint, oldest bigint)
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
    FOREACH of_kind IN ARRAY "zctor".zctor_kinds_1() LOOP
        SELECT 'kind', of_kind, count(*), min(m.position) INTO subject, kind, total, oldest
        FROM "zctor".zctor_messages m WHERE m.kind = of_kind AND NOT m.timer;
        SELECT f.error INTO detail FROM "zctor".zctor_failures f WHERE f.id = oldest AND f.due > late_by;
        SELECT count(*) INTO late_timers FROM (
            SELECT FROM "zctor".zctor_messages m
            WHERE m.kind = of_kind AND m.timer AND m.position = 0 AND m.due <= late_by
            ORDER BY m.due LIMIT max_late
        ) late;
        RETURN NEXT;
        IF total >= crowded THEN
            RETURN QUERY SELECT 'actor', of_kind, m.key, count(*), NULL::bigint, NULL::bigint
            FROM "zctor".zctor_messages m
            WHERE m.kind = of_kind AND NOT m.timer GROUP BY m.key HAVING count(*) >= crowded ORDER BY m.key;
        END IF;
    END LOOP;
    RETURN QUERY SELECT 'dead', d.kind, NULL::text, count(*), NULL::bigint, NULL::bigint
    FROM "zctor".zctor_dead_letters d GROUP BY d.kind;
    RETURN QUERY SELECT 'loss', '', NULL::text, count(*), NULL::bigint, max(l.noticed_at) FROM "zctor".zctor_losses l;
END
$$;


ALTER FUNCTION zctor.zctor_survey_2(late_by bigint, max_late bigint, crowded bigint) OWNER TO postgres;

--
-- Name: zctor_timeline_1(); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_timeline_1() RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint;
EXCEPTION WHEN OTHERS THEN
    RETURN NULL;
END
$$;


ALTER FUNCTION zctor.zctor_timeline_1() OWNER TO postgres;

--
-- Name: zctor_write_1_62e2c0427de6de5e(bigint[], bigint[], bigint[], bigint[], bigint[], text[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_write_1_62e2c0427de6de5e(bigint[], bigint[], bigint[], bigint[], bigint[], text[]) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '50ms'
    SET row_security TO 'on'
    AS $_$
#variable_conflict use_column
BEGIN
    LOCK TABLE "zctor"."orders" IN ROW EXCLUSIVE MODE NOWAIT;
    IF row_security_active(E'\U00000022zctor\U00000022\U0000002E\U00000022orders\U00000022') THEN
        PERFORM "zctor".zctor_check_policies_1(ARRAY[E'\U00000022zctor\U00000022\U0000002E\U00000022orders\U00000022']);
    END IF;
    IF $1 IS NOT NULL THEN
        -- The order leaves the planner only the primary key, even while the table is empty.
        DELETE FROM ONLY "zctor"."orders" WHERE ctid = ANY (ARRAY(
            SELECT r.ctid FROM unnest($1, $2, $3) u(key, low, high), LATERAL (
                SELECT t.ctid FROM ONLY "zctor"."orders" t WHERE t.key = u.key AND t.seq BETWEEN u.low AND u.high ORDER BY t.seq
            ) r
        ));
    END IF;
    IF $4 IS NOT NULL THEN
        INSERT INTO "zctor"."orders" AS t ("key", "seq", "customer") SELECT unnest($4), unnest($5), unnest($6)
        ON CONFLICT (key, seq) DO UPDATE SET "customer" = excluded."customer" WHERE (t."customer") IS DISTINCT FROM (excluded."customer");
    END IF;
    RETURN true;
END
$_$;


ALTER FUNCTION zctor.zctor_write_1_62e2c0427de6de5e(bigint[], bigint[], bigint[], bigint[], bigint[], text[]) OWNER TO postgres;

--
-- Name: zctor_write_1_f2d9ce1c828057d7(bigint[], bigint[], bigint[], bigint[], bigint[], timestamp with time zone[], double precision[], boolean[], text[], jsonb[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_write_1_f2d9ce1c828057d7(bigint[], bigint[], bigint[], bigint[], bigint[], timestamp with time zone[], double precision[], boolean[], text[], jsonb[]) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '50ms'
    SET row_security TO 'on'
    AS $_$
#variable_conflict use_column
BEGIN
    LOCK TABLE "zctor"."steps" IN ROW EXCLUSIVE MODE NOWAIT;
    IF row_security_active(E'\U00000022zctor\U00000022\U0000002E\U00000022steps\U00000022') THEN
        PERFORM "zctor".zctor_check_policies_1(ARRAY[E'\U00000022zctor\U00000022\U0000002E\U00000022steps\U00000022']);
    END IF;
    IF $1 IS NOT NULL THEN
        -- The order leaves the planner only the primary key, even while the table is empty.
        DELETE FROM ONLY "zctor"."steps" WHERE ctid = ANY (ARRAY(
            SELECT r.ctid FROM unnest($1, $2, $3) u(key, low, high), LATERAL (
                SELECT t.ctid FROM ONLY "zctor"."steps" t WHERE t.key = u.key AND t.seq BETWEEN u.low AND u.high ORDER BY t.seq
            ) r
        ));
    END IF;
    IF $4 IS NOT NULL THEN
        INSERT INTO "zctor"."steps" AS t ("key", "seq", "at", "price", "is_gift", "note", "sizes") SELECT unnest($4), unnest($5), unnest($6), unnest($7), unnest($8), unnest($9), unnest($10)
        ;
    END IF;
    RETURN true;
END
$_$;


ALTER FUNCTION zctor.zctor_write_1_f2d9ce1c828057d7(bigint[], bigint[], bigint[], bigint[], bigint[], timestamp with time zone[], double precision[], boolean[], text[], jsonb[]) OWNER TO postgres;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: orders; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.orders (
    key bigint NOT NULL,
    seq bigint NOT NULL,
    customer text NOT NULL
);


ALTER TABLE zctor.orders OWNER TO postgres;

--
-- Name: steps; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.steps (
    key bigint NOT NULL,
    seq bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    price double precision NOT NULL,
    is_gift boolean NOT NULL,
    note text,
    sizes jsonb NOT NULL
);


ALTER TABLE zctor.steps OWNER TO postgres;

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
-- Name: zctor_failures; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_failures (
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


ALTER TABLE zctor.zctor_failures OWNER TO postgres;

--
-- Name: zctor_links; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_links (
    node bigint NOT NULL,
    unreached bigint[] NOT NULL
);


ALTER TABLE zctor.zctor_links OWNER TO postgres;

--
-- Name: zctor_losses; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_losses (
    noticed_at bigint NOT NULL
);


ALTER TABLE zctor.zctor_losses OWNER TO postgres;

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
-- Name: zctor_sightings; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_sightings (
    node bigint NOT NULL,
    commit_number bigint NOT NULL,
    seen_at timestamp with time zone NOT NULL
);


ALTER TABLE zctor.zctor_sightings OWNER TO postgres;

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
-- Name: zctor_tables; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_tables (
    name text NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    is_view boolean NOT NULL
);


ALTER TABLE zctor.zctor_tables OWNER TO postgres;

--
-- Name: zctor_view_marks; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_view_marks (
    name text NOT NULL,
    shard smallint NOT NULL,
    epoch bigint NOT NULL,
    signature text NOT NULL,
    is_filled boolean NOT NULL,
    file oid
);


ALTER TABLE zctor.zctor_view_marks OWNER TO postgres;

--
-- Name: zctor_views; Type: VIEW; Schema: zctor; Owner: postgres
--

CREATE VIEW zctor.zctor_views AS
 SELECT t.name,
    ((count(m.shard) = 256) AND (count(DISTINCT m.signature) = 1)) AS is_complete,
    count(m.shard) AS filled_shards
   FROM ((zctor.zctor_tables t
     LEFT JOIN zctor.zctor_shards s ON ((s.kind = t.kind)))
     LEFT JOIN zctor.zctor_view_marks m ON (((m.name = t.name) AND (m.shard = s.shard) AND (m.epoch = s.epoch) AND m.is_filled AND (m.file = ( SELECT c.relfilenode
           FROM (pg_class c
             JOIN pg_class own ON ((own.relnamespace = c.relnamespace)))
          WHERE ((own.oid = t.tableoid) AND (c.relname = (t.name)::name)))))))
  WHERE t.is_view
  GROUP BY t.name;


ALTER TABLE zctor.zctor_views OWNER TO postgres;

--
-- Data for Name: orders; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.orders (key, seq, customer) FROM stdin;
1	0	ann
\.


--
-- Data for Name: steps; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.steps (key, seq, at, price, is_gift, note, sizes) FROM stdin;
1	808347795991880704	2023-11-14 22:13:20.000001+00	4.5	t	\N	[38, 40]
\.


--
-- Data for Name: zctor_dead_letters; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body) FROM stdin;
808347795688449024	Wallet	f	ann	Wallet/é	1	1736086944237	no dead tell	\\x044e6f746504746578740a000000a9646561642074656c6c
808347795688450048	Wallet	t	é	dead	1	1736086944252	no dead timer	\\x044e6f746504746578740b000000aa646561642074696d6572
808347796220929024	Printer	f	1736086944747-0b37d409b0b7e400	Order/1	0	1736086945101	its deadline has passed	\\x055072696e74066e756d6265720100000005
\.


--
-- Data for Name: zctor_failures; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_failures (id, kind, timer, key, lane, shard, due, scheduled, first_attempt, crashes, running_on, uptime, error) FROM stdin;
808347796219917312	Printer	f	1736086944746-0b37d409b0a87400	Order/1	40	1736086945729	0	1736086945101	0	0	0	no paper
\.


--
-- Data for Name: zctor_links; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_links (node, unreached) FROM stdin;
5509854851095022507	{}
\.


--
-- Data for Name: zctor_losses; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_losses (noticed_at) FROM stdin;
\.


--
-- Data for Name: zctor_messages; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_messages (kind, timer, key, lane, "position", shard, id, due, period, attempts, body) FROM stdin;
Diary	f	7	Wallet/ann	808347795892225024	122	808347795892225024	0	\N	0	\\x055772697465046c696e650100000001
Diary	f	7	Wallet/ann	808347795892226048	122	808347795892226048	0	\N	0	\\x055772697465046c696e650100000002
Diary	f	7	Wallet/ann	808347795892227072	122	808347795892227072	0	\N	0	\\x055772697465046c696e650100000003
Wallet	t	ann	distant	0	128	808347795892230144	4889686944427	\N	0	\\x044e6f746504746578740a000000a9746f6f206561726c79
Wallet	t	ann	once	0	128	808347795892228096	1736086945427	\N	0	\\x044e6f7465047465787406000000a574696d6572
Wallet	t	ann	periodic	0	128	808347795892229120	1736086944677	250	0	\\x044e6f7465047465787405000000a47469636b
Diary	f	8	Order/1	808347796219909120	88	808347796219909120	0	\N	0	\\x0bff73746f7265642061736b3a00000083a561736b657283a46b696e64a54f72646572a36b6579a131a46d61726bcfb6e2742c544c5458a8646561646c696e65c0a7616e7377657273c03000000005456e646564047374657004000000a361736b076f7574636f6d65110000009181a5456d707479cfb6e2742c544c5458055772697465046c696e650100000004
Mailer	f	1736086944746-0b37d409b0a85c00	Order/1	808347796219911168	19	808347796219911168	0	\N	0	\\x0bff73746f7265642061736b3a00000083a561736b657283a46b696e64a54f72646572a36b6579a131a46d61726bcf0c39d663a49edbeea8646561646c696e65c0a7616e7377657273c03000000005456e646564047374657004000000a36a6f62076f7574636f6d65110000009181a5456d707479cf0c39d663a49edbee0744656c69766572066e756d6265720100000001
Mailer	f	1736086944746-0b37d409b0a86400	Order/1	808347796219913216	69	808347796219913216	0	\N	0	\\x0bff73746f7265642061736b4200000083a561736b657283a46b696e64a54f72646572a36b6579a131a46d61726bcf106b47407f4e18d6a8646561646c696e65cf00000472780dabeaa7616e7377657273c03700000005456e64656404737465700b000000aa74696d656c79206a6f62076f7574636f6d65110000009181a5456d707479cf106b47407f4e18d60744656c69766572066e756d6265720100000002
Mailer	f	1736086944746-0b37d409b0a86c00	Order/1	808347796219915264	228	808347796219915264	0	\N	0	\\x0bff73746f7265642061736b4200000083a561736b657283a46b696e64a54f72646572a36b6579a131a46d61726bcf3457d4c7d054f0c3a8646561646c696e65cf0000019436d87beba7616e7377657273c03500000005456e646564047374657009000000a86c617465206a6f62076f7574636f6d65110000009181a5456d707479cf3457d4c7d054f0c30744656c69766572066e756d6265720100000003
Order	t	1	#ask-808347796219905024	0	70	808347796219906048	1152921504606846976	\N	0	\\x53746f636b2f6e756c6c
Order	t	1	#ask-808347796219907072	0	70	808347796219908096	1152921504606846976	\N	0	\\x53746f636b2f6e756c6c
Order	t	1	#ask-808347796219909120	0	70	808347796219910144	1152921504606846976	\N	0	\\x44696172792f38
Order	t	1	#ask-808347796219911168	0	70	808347796219912192	1152921504606846976	\N	0	\\x4d61696c65722f313733363038363934343734362d30623337643430396230613835633030
Order	t	1	#ask-808347796219913216	0	70	808347796219914240	1152921504606846976	\N	0	\\x4d61696c65722f313733363038363934343734362d30623337643430396230613836343030
Order	t	1	#ask-808347796219915264	0	70	808347796219916288	1152921504606846976	\N	0	\\x4d61696c65722f313733363038363934343734362d30623337643430396230613836633030
Order	t	1	#ask-808347796219917312	0	70	808347796219918336	1152921504606846976	\N	0	\\x5072696e7465722f313733363038363934343734362d30623337643430396230613837343030
Order	f	1	Stock/null	808347796518913024	70	808347796518913024	0	\N	0	\\x0bff73746f7265642061736b2300000083a561736b6572c0a8646561646c696e65c0a7616e7377657273cf0b37d409b0a84400000000000448656c640130090000009181a55265706c7903
Order	f	1	Stock/null	808347796520961024	70	808347796520961024	0	\N	0	\\x0bff73746f7265642061736b2300000083a561736b6572c0a8646561646c696e65c0a7616e7377657273cf0b37d409b0a84c00000000000448656c6401300a0000009181a64661696c656490
Printer	f	1736086944746-0b37d409b0a87400	Order/1	808347796219917312	40	808347796219917312	1736086945729	\N	2	\\x0bff73746f7265642061736b3a00000083a561736b657283a46b696e64a54f72646572a36b6579a131a46d61726bcfbd30c0175696efb6a8646561646c696e65c0a7616e7377657273c03700000005456e64656404737465700b000000aa6661696c6564206a6f62076f7574636f6d65110000009181a5456d707479cfbd30c0175696efb6055072696e74066e756d6265720100000004
\.


--
-- Data for Name: zctor_nodes; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_nodes (id, commit_number, clock, moved_at, process, slot, revoked, revoked_at, name, address, host, kinds) FROM stdin;
6497003412815584061	6	789402144747002	6	8945647877576080007	0	t	2025-01-05 14:22:24.829583+00	vm-12881-68f9	127.0.0.1:33123	vm	{}
3752517202082656407	3	789402144426007	3	4143440171119053371	0	t	2025-01-05 14:22:24.450877+00	vm-12881-9439	127.0.0.1:45139	vm	{Wallet}
5509854851095022507	7	789402145040004	7	5051378764579112650	0	t	2025-01-05 14:22:25.489382+00	vm-12881-d199	127.0.0.1:33759	vm	{}
2914261611926720849	10	789402144227003	10	7129067178625646511	0	t	2025-01-05 14:22:24.283541+00	vm-12881-7ba7	127.0.0.1:34061	vm	{}
\.


--
-- Data for Name: zctor_receipts; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_receipts (kind, key, id, digest, expires, reply) FROM stdin;
Wallet	ann	paid	3106792285869415996	4889686944191	\\x0046
Wallet	ann	refused	7897611904022627862	4889686944212	\\x0190
\.


--
-- Data for Name: zctor_shards; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_shards (kind, shard, node, epoch) FROM stdin;
Wallet	0	0	2
Wallet	1	0	2
Wallet	2	0	2
Wallet	3	0	2
Wallet	4	0	2
Wallet	5	0	2
Wallet	6	0	2
Wallet	7	0	2
Wallet	8	0	2
Wallet	9	0	2
Wallet	10	0	2
Wallet	11	0	2
Wallet	12	0	2
Wallet	13	0	2
Wallet	14	0	2
Wallet	15	0	2
Wallet	16	0	2
Wallet	17	0	2
Wallet	18	0	2
Wallet	19	0	2
Wallet	20	0	2
Wallet	21	0	2
Wallet	22	0	2
Wallet	23	0	2
Wallet	24	0	2
Wallet	25	0	2
Wallet	26	0	2
Wallet	27	0	2
Wallet	28	0	2
Wallet	29	0	2
Wallet	30	0	2
Wallet	31	0	2
Wallet	32	0	2
Wallet	33	0	2
Wallet	34	0	2
Wallet	35	0	2
Wallet	36	0	2
Wallet	37	0	2
Wallet	38	0	2
Wallet	39	0	2
Wallet	40	0	2
Wallet	41	0	2
Wallet	42	0	2
Wallet	43	0	2
Wallet	44	0	2
Wallet	45	0	2
Wallet	46	0	2
Wallet	47	0	2
Wallet	48	0	2
Wallet	49	0	2
Wallet	50	0	2
Wallet	51	0	2
Wallet	52	0	2
Wallet	53	0	2
Wallet	54	0	2
Wallet	55	0	2
Wallet	56	0	2
Wallet	57	0	2
Wallet	58	0	2
Wallet	59	0	2
Wallet	60	0	2
Wallet	61	0	2
Wallet	62	0	2
Wallet	63	0	2
Wallet	67	0	2
Wallet	68	0	2
Wallet	69	0	2
Wallet	70	0	2
Wallet	71	0	2
Wallet	72	0	2
Wallet	73	0	2
Wallet	74	0	2
Wallet	75	0	2
Wallet	76	0	2
Wallet	77	0	2
Wallet	78	0	2
Wallet	79	0	2
Wallet	80	0	2
Wallet	81	0	2
Wallet	82	0	2
Wallet	83	0	2
Wallet	84	0	2
Wallet	85	0	2
Wallet	86	0	2
Wallet	87	0	2
Wallet	88	0	2
Wallet	89	0	2
Wallet	90	0	2
Wallet	91	0	2
Wallet	92	0	2
Wallet	93	0	2
Wallet	94	0	2
Wallet	95	0	2
Wallet	96	0	2
Wallet	97	0	2
Wallet	98	0	2
Wallet	99	0	2
Wallet	100	0	2
Wallet	101	0	2
Wallet	102	0	2
Wallet	103	0	2
Wallet	104	0	2
Wallet	105	0	2
Wallet	106	0	2
Wallet	107	0	2
Wallet	108	0	2
Wallet	109	0	2
Wallet	110	0	2
Wallet	111	0	2
Wallet	112	0	2
Wallet	113	0	2
Wallet	114	0	2
Wallet	115	0	2
Wallet	116	0	2
Wallet	117	0	2
Wallet	118	0	2
Wallet	119	0	2
Wallet	120	0	2
Wallet	121	0	2
Wallet	122	0	2
Wallet	123	0	2
Wallet	124	0	2
Wallet	125	0	2
Wallet	126	0	2
Wallet	127	0	2
Wallet	128	0	2
Wallet	129	0	2
Wallet	130	0	2
Wallet	134	0	2
Wallet	135	0	2
Wallet	136	0	2
Wallet	137	0	2
Wallet	138	0	2
Wallet	139	0	2
Wallet	140	0	2
Wallet	141	0	2
Wallet	142	0	2
Wallet	143	0	2
Wallet	144	0	2
Wallet	145	0	2
Wallet	146	0	2
Wallet	147	0	2
Wallet	148	0	2
Wallet	149	0	2
Wallet	150	0	2
Wallet	151	0	2
Wallet	152	0	2
Wallet	153	0	2
Wallet	154	0	2
Wallet	155	0	2
Wallet	156	0	2
Wallet	157	0	2
Wallet	158	0	2
Wallet	159	0	2
Wallet	160	0	2
Wallet	161	0	2
Wallet	162	0	2
Wallet	163	0	2
Wallet	164	0	2
Wallet	165	0	2
Wallet	166	0	2
Wallet	167	0	2
Wallet	168	0	2
Wallet	169	0	2
Wallet	170	0	2
Wallet	171	0	2
Wallet	172	0	2
Wallet	173	0	2
Wallet	174	0	2
Wallet	175	0	2
Wallet	176	0	2
Wallet	177	0	2
Wallet	178	0	2
Wallet	179	0	2
Wallet	180	0	2
Wallet	181	0	2
Wallet	182	0	2
Wallet	183	0	2
Wallet	184	0	2
Wallet	185	0	2
Wallet	186	0	2
Wallet	187	0	2
Wallet	188	0	2
Wallet	189	0	2
Wallet	190	0	2
Wallet	191	0	2
Wallet	192	0	2
Wallet	193	0	2
Wallet	194	0	2
Wallet	195	0	2
Wallet	196	0	2
Wallet	197	0	2
Wallet	201	0	2
Wallet	202	0	2
Wallet	203	0	2
Wallet	204	0	2
Wallet	205	0	2
Wallet	206	0	2
Wallet	207	0	2
Wallet	208	0	2
Wallet	209	0	2
Wallet	210	0	2
Wallet	211	0	2
Wallet	212	0	2
Wallet	213	0	2
Wallet	214	0	2
Wallet	215	0	2
Wallet	216	0	2
Wallet	217	0	2
Wallet	218	0	2
Wallet	219	0	2
Wallet	220	0	2
Wallet	221	0	2
Wallet	222	0	2
Wallet	223	0	2
Wallet	224	0	2
Wallet	225	0	2
Wallet	226	0	2
Wallet	227	0	2
Wallet	228	0	2
Wallet	229	0	2
Wallet	230	0	2
Wallet	231	0	2
Wallet	232	0	2
Wallet	233	0	2
Wallet	234	0	2
Wallet	235	0	2
Wallet	236	0	2
Wallet	237	0	2
Wallet	238	0	2
Wallet	239	0	2
Wallet	240	0	2
Wallet	241	0	2
Wallet	242	0	2
Wallet	243	0	2
Wallet	244	0	2
Wallet	245	0	2
Wallet	246	0	2
Wallet	247	0	2
Wallet	248	0	2
Wallet	249	0	2
Wallet	250	0	2
Wallet	251	0	2
Wallet	252	0	2
Wallet	253	0	2
Wallet	254	0	2
Wallet	255	0	2
Wallet	64	0	2
Wallet	65	0	2
Wallet	66	0	2
Wallet	131	0	2
Wallet	132	0	2
Wallet	133	0	2
Wallet	198	0	2
Wallet	199	0	2
Wallet	200	0	2
Order	0	0	1
Order	1	0	1
Order	2	0	1
Order	3	0	1
Order	4	0	1
Order	5	0	1
Order	6	0	1
Order	7	0	1
Order	8	0	1
Order	9	0	1
Order	10	0	1
Order	11	0	1
Order	12	0	1
Order	13	0	1
Order	14	0	1
Order	15	0	1
Order	16	0	1
Order	17	0	1
Order	18	0	1
Order	19	0	1
Order	20	0	1
Order	21	0	1
Order	22	0	1
Order	23	0	1
Order	24	0	1
Order	25	0	1
Order	26	0	1
Order	27	0	1
Order	28	0	1
Order	29	0	1
Order	30	0	1
Order	31	0	1
Order	32	0	1
Order	33	0	1
Order	34	0	1
Order	35	0	1
Order	36	0	1
Order	37	0	1
Order	38	0	1
Order	39	0	1
Order	40	0	1
Order	41	0	1
Order	42	0	1
Order	43	0	1
Order	44	0	1
Order	45	0	1
Order	46	0	1
Order	47	0	1
Order	48	0	1
Order	49	0	1
Order	50	0	1
Order	51	0	1
Order	52	0	1
Order	53	0	1
Order	54	0	1
Order	55	0	1
Order	56	0	1
Order	57	0	1
Order	58	0	1
Order	59	0	1
Order	60	0	1
Order	61	0	1
Order	62	0	1
Order	63	0	1
Order	64	0	1
Order	65	0	1
Order	66	0	1
Order	67	0	1
Order	68	0	1
Order	69	0	1
Order	70	0	1
Order	71	0	1
Order	72	0	1
Order	73	0	1
Order	74	0	1
Order	75	0	1
Order	76	0	1
Order	77	0	1
Order	78	0	1
Order	79	0	1
Order	80	0	1
Order	81	0	1
Order	82	0	1
Order	83	0	1
Order	84	0	1
Order	85	0	1
Order	86	0	1
Order	87	0	1
Order	88	0	1
Order	89	0	1
Order	90	0	1
Order	91	0	1
Order	92	0	1
Order	93	0	1
Order	94	0	1
Order	95	0	1
Order	96	0	1
Order	97	0	1
Order	98	0	1
Order	99	0	1
Order	100	0	1
Order	101	0	1
Order	102	0	1
Order	103	0	1
Order	104	0	1
Order	105	0	1
Order	106	0	1
Order	107	0	1
Order	108	0	1
Order	109	0	1
Order	110	0	1
Order	111	0	1
Order	112	0	1
Order	113	0	1
Order	114	0	1
Order	115	0	1
Order	116	0	1
Order	117	0	1
Order	118	0	1
Order	119	0	1
Order	125	0	1
Order	126	0	1
Order	127	0	1
Order	128	0	1
Order	129	0	1
Order	130	0	1
Order	131	0	1
Order	132	0	1
Order	133	0	1
Order	134	0	1
Order	135	0	1
Order	136	0	1
Order	137	0	1
Order	138	0	1
Order	139	0	1
Order	140	0	1
Order	141	0	1
Order	142	0	1
Order	143	0	1
Order	144	0	1
Order	145	0	1
Order	146	0	1
Order	147	0	1
Order	148	0	1
Order	149	0	1
Order	150	0	1
Order	151	0	1
Order	152	0	1
Order	153	0	1
Order	154	0	1
Order	155	0	1
Order	156	0	1
Order	157	0	1
Order	158	0	1
Order	159	0	1
Order	160	0	1
Order	161	0	1
Order	162	0	1
Order	163	0	1
Order	164	0	1
Order	165	0	1
Order	166	0	1
Order	167	0	1
Order	168	0	1
Order	169	0	1
Order	170	0	1
Order	171	0	1
Order	172	0	1
Order	173	0	1
Order	174	0	1
Order	175	0	1
Order	176	0	1
Order	177	0	1
Order	178	0	1
Order	179	0	1
Order	180	0	1
Order	181	0	1
Order	182	0	1
Order	183	0	1
Order	184	0	1
Order	185	0	1
Order	186	0	1
Order	187	0	1
Order	188	0	1
Order	189	0	1
Order	190	0	1
Order	191	0	1
Order	192	0	1
Order	193	0	1
Order	194	0	1
Order	195	0	1
Order	196	0	1
Order	197	0	1
Stock	0	0	1
Stock	1	0	1
Stock	2	0	1
Stock	3	0	1
Stock	4	0	1
Stock	5	0	1
Stock	6	0	1
Order	120	0	1
Order	121	0	1
Order	122	0	1
Order	123	0	1
Order	124	0	1
Order	198	0	1
Order	199	0	1
Order	200	0	1
Order	201	0	1
Order	202	0	1
Order	203	0	1
Order	204	0	1
Order	205	0	1
Order	206	0	1
Order	207	0	1
Order	208	0	1
Order	209	0	1
Order	210	0	1
Order	211	0	1
Order	212	0	1
Order	213	0	1
Order	214	0	1
Order	215	0	1
Order	216	0	1
Order	217	0	1
Order	218	0	1
Order	219	0	1
Order	220	0	1
Order	221	0	1
Order	222	0	1
Order	223	0	1
Order	224	0	1
Order	225	0	1
Order	226	0	1
Order	227	0	1
Order	228	0	1
Order	229	0	1
Order	230	0	1
Order	231	0	1
Order	232	0	1
Order	233	0	1
Order	234	0	1
Order	235	0	1
Order	236	0	1
Order	237	0	1
Order	238	0	1
Order	239	0	1
Order	240	0	1
Order	241	0	1
Order	242	0	1
Order	243	0	1
Order	244	0	1
Order	245	0	1
Order	246	0	1
Order	247	0	1
Order	248	0	1
Order	249	0	1
Order	250	0	1
Order	251	0	1
Order	252	0	1
Order	253	0	1
Order	254	0	1
Order	255	0	1
Stock	7	0	1
Stock	8	0	1
Stock	9	0	1
Stock	10	0	1
Stock	11	0	1
Stock	12	0	1
Stock	13	0	1
Stock	14	0	1
Stock	15	0	1
Stock	16	0	1
Stock	17	0	1
Stock	18	0	1
Stock	19	0	1
Stock	20	0	1
Stock	21	0	1
Stock	22	0	1
Stock	23	0	1
Stock	24	0	1
Stock	25	0	1
Stock	26	0	1
Stock	27	0	1
Stock	28	0	1
Stock	29	0	1
Stock	30	0	1
Stock	31	0	1
Stock	32	0	1
Stock	33	0	1
Stock	34	0	1
Stock	35	0	1
Stock	36	0	1
Stock	37	0	1
Stock	38	0	1
Stock	39	0	1
Stock	40	0	1
Stock	41	0	1
Stock	42	0	1
Stock	43	0	1
Stock	44	0	1
Stock	45	0	1
Stock	46	0	1
Stock	47	0	1
Stock	48	0	1
Stock	49	0	1
Stock	50	0	1
Stock	51	0	1
Stock	52	0	1
Stock	53	0	1
Stock	54	0	1
Stock	55	0	1
Stock	56	0	1
Stock	57	0	1
Stock	58	0	1
Stock	59	0	1
Stock	60	0	1
Stock	61	0	1
Stock	62	0	1
Stock	63	0	1
Stock	64	0	1
Stock	65	0	1
Stock	66	0	1
Stock	67	0	1
Stock	68	0	1
Stock	69	0	1
Stock	70	0	1
Stock	71	0	1
Stock	72	0	1
Stock	73	0	1
Stock	74	0	1
Stock	75	0	1
Stock	76	0	1
Stock	77	0	1
Stock	78	0	1
Stock	79	0	1
Stock	85	0	1
Stock	86	0	1
Stock	87	0	1
Stock	88	0	1
Stock	89	0	1
Stock	90	0	1
Stock	91	0	1
Stock	92	0	1
Stock	93	0	1
Stock	94	0	1
Stock	95	0	1
Stock	96	0	1
Stock	97	0	1
Stock	98	0	1
Stock	99	0	1
Stock	100	0	1
Stock	101	0	1
Stock	102	0	1
Stock	103	0	1
Stock	104	0	1
Stock	105	0	1
Stock	106	0	1
Stock	107	0	1
Stock	108	0	1
Stock	109	0	1
Stock	110	0	1
Stock	111	0	1
Stock	112	0	1
Stock	113	0	1
Stock	114	0	1
Stock	115	0	1
Stock	116	0	1
Stock	117	0	1
Stock	118	0	1
Stock	119	0	1
Stock	120	0	1
Stock	121	0	1
Stock	122	0	1
Stock	123	0	1
Stock	124	0	1
Stock	125	0	1
Stock	126	0	1
Stock	127	0	1
Stock	128	0	1
Stock	129	0	1
Stock	130	0	1
Stock	131	0	1
Stock	132	0	1
Stock	133	0	1
Stock	134	0	1
Stock	135	0	1
Stock	136	0	1
Stock	137	0	1
Stock	138	0	1
Stock	139	0	1
Stock	140	0	1
Stock	141	0	1
Stock	142	0	1
Stock	143	0	1
Stock	144	0	1
Stock	145	0	1
Stock	146	0	1
Stock	147	0	1
Stock	148	0	1
Stock	149	0	1
Stock	150	0	1
Stock	151	0	1
Stock	152	0	1
Stock	153	0	1
Stock	154	0	1
Stock	155	0	1
Stock	156	0	1
Stock	157	0	1
Stock	163	0	1
Stock	164	0	1
Stock	165	0	1
Stock	166	0	1
Stock	167	0	1
Stock	168	0	1
Stock	169	0	1
Stock	170	0	1
Stock	171	0	1
Stock	172	0	1
Stock	173	0	1
Stock	174	0	1
Stock	175	0	1
Stock	176	0	1
Stock	177	0	1
Stock	178	0	1
Stock	179	0	1
Stock	180	0	1
Stock	181	0	1
Stock	182	0	1
Stock	183	0	1
Stock	184	0	1
Stock	185	0	1
Stock	186	0	1
Stock	187	0	1
Stock	188	0	1
Stock	189	0	1
Stock	190	0	1
Stock	191	0	1
Stock	192	0	1
Stock	193	0	1
Stock	194	0	1
Stock	195	0	1
Stock	196	0	1
Stock	197	0	1
Stock	198	0	1
Stock	199	0	1
Stock	200	0	1
Stock	201	0	1
Stock	202	0	1
Stock	203	0	1
Stock	204	0	1
Stock	205	0	1
Stock	206	0	1
Stock	207	0	1
Stock	208	0	1
Stock	209	0	1
Stock	210	0	1
Stock	211	0	1
Stock	212	0	1
Stock	213	0	1
Stock	214	0	1
Stock	215	0	1
Stock	216	0	1
Stock	217	0	1
Stock	218	0	1
Stock	219	0	1
Stock	220	0	1
Stock	221	0	1
Stock	222	0	1
Stock	223	0	1
Stock	224	0	1
Stock	225	0	1
Stock	226	0	1
Stock	227	0	1
Stock	228	0	1
Stock	229	0	1
Stock	230	0	1
Stock	231	0	1
Stock	232	0	1
Stock	233	0	1
Stock	234	0	1
Stock	235	0	1
Printer	0	0	1
Printer	1	0	1
Printer	2	0	1
Printer	3	0	1
Printer	4	0	1
Printer	5	0	1
Printer	6	0	1
Printer	7	0	1
Printer	8	0	1
Printer	9	0	1
Printer	10	0	1
Printer	11	0	1
Printer	12	0	1
Printer	13	0	1
Printer	14	0	1
Printer	15	0	1
Printer	16	0	1
Printer	17	0	1
Printer	18	0	1
Printer	19	0	1
Printer	20	0	1
Printer	21	0	1
Printer	22	0	1
Printer	23	0	1
Printer	24	0	1
Printer	25	0	1
Printer	26	0	1
Printer	27	0	1
Printer	28	0	1
Printer	29	0	1
Printer	30	0	1
Printer	31	0	1
Printer	32	0	1
Printer	33	0	1
Printer	34	0	1
Printer	35	0	1
Printer	36	0	1
Printer	37	0	1
Printer	38	0	1
Printer	39	0	1
Printer	40	0	1
Stock	241	0	1
Stock	242	0	1
Stock	243	0	1
Stock	244	0	1
Stock	245	0	1
Stock	246	0	1
Stock	247	0	1
Stock	248	0	1
Stock	249	0	1
Stock	250	0	1
Stock	251	0	1
Stock	252	0	1
Stock	253	0	1
Stock	254	0	1
Stock	255	0	1
Printer	41	0	1
Printer	42	0	1
Printer	43	0	1
Printer	44	0	1
Printer	45	0	1
Printer	46	0	1
Printer	47	0	1
Printer	48	0	1
Printer	49	0	1
Printer	50	0	1
Printer	51	0	1
Printer	52	0	1
Printer	53	0	1
Printer	54	0	1
Printer	55	0	1
Printer	56	0	1
Printer	57	0	1
Printer	58	0	1
Printer	59	0	1
Printer	60	0	1
Printer	61	0	1
Printer	62	0	1
Printer	63	0	1
Printer	64	0	1
Printer	65	0	1
Printer	66	0	1
Printer	67	0	1
Printer	68	0	1
Printer	69	0	1
Printer	70	0	1
Printer	71	0	1
Printer	72	0	1
Printer	73	0	1
Printer	74	0	1
Printer	75	0	1
Printer	76	0	1
Printer	77	0	1
Printer	78	0	1
Printer	79	0	1
Printer	80	0	1
Printer	81	0	1
Printer	82	0	1
Printer	83	0	1
Printer	84	0	1
Printer	85	0	1
Printer	86	0	1
Printer	87	0	1
Printer	88	0	1
Printer	89	0	1
Printer	90	0	1
Printer	91	0	1
Printer	92	0	1
Printer	93	0	1
Printer	94	0	1
Printer	95	0	1
Printer	96	0	1
Printer	97	0	1
Printer	98	0	1
Printer	99	0	1
Printer	100	0	1
Printer	101	0	1
Printer	102	0	1
Printer	103	0	1
Printer	104	0	1
Printer	108	0	1
Printer	109	0	1
Printer	110	0	1
Printer	111	0	1
Printer	112	0	1
Printer	113	0	1
Printer	114	0	1
Printer	115	0	1
Printer	116	0	1
Printer	117	0	1
Printer	118	0	1
Printer	119	0	1
Printer	120	0	1
Printer	121	0	1
Printer	122	0	1
Printer	123	0	1
Printer	124	0	1
Printer	125	0	1
Printer	126	0	1
Printer	127	0	1
Printer	128	0	1
Printer	129	0	1
Printer	130	0	1
Printer	131	0	1
Printer	132	0	1
Printer	133	0	1
Printer	134	0	1
Printer	135	0	1
Printer	136	0	1
Printer	137	0	1
Printer	138	0	1
Printer	139	0	1
Printer	140	0	1
Printer	141	0	1
Printer	142	0	1
Printer	143	0	1
Printer	144	0	1
Printer	145	0	1
Printer	146	0	1
Printer	147	0	1
Printer	148	0	1
Printer	149	0	1
Printer	150	0	1
Printer	151	0	1
Printer	152	0	1
Printer	153	0	1
Printer	154	0	1
Printer	155	0	1
Printer	156	0	1
Printer	157	0	1
Printer	158	0	1
Printer	159	0	1
Printer	160	0	1
Printer	161	0	1
Printer	162	0	1
Printer	163	0	1
Printer	164	0	1
Printer	165	0	1
Printer	166	0	1
Printer	167	0	1
Printer	168	0	1
Printer	169	0	1
Printer	170	0	1
Printer	171	0	1
Printer	175	0	1
Printer	176	0	1
Printer	177	0	1
Printer	178	0	1
Printer	179	0	1
Printer	180	0	1
Printer	181	0	1
Printer	182	0	1
Printer	183	0	1
Printer	184	0	1
Printer	185	0	1
Printer	186	0	1
Printer	187	0	1
Printer	188	0	1
Printer	189	0	1
Printer	190	0	1
Printer	191	0	1
Printer	192	0	1
Printer	193	0	1
Printer	194	0	1
Printer	195	0	1
Printer	196	0	1
Printer	197	0	1
Printer	198	0	1
Printer	199	0	1
Printer	200	0	1
Printer	201	0	1
Printer	202	0	1
Printer	203	0	1
Printer	204	0	1
Printer	205	0	1
Printer	206	0	1
Printer	207	0	1
Printer	208	0	1
Printer	209	0	1
Printer	210	0	1
Printer	211	0	1
Printer	212	0	1
Printer	213	0	1
Printer	214	0	1
Printer	215	0	1
Printer	216	0	1
Printer	217	0	1
Printer	218	0	1
Printer	219	0	1
Printer	220	0	1
Printer	221	0	1
Printer	222	0	1
Printer	223	0	1
Printer	224	0	1
Printer	225	0	1
Printer	226	0	1
Printer	227	0	1
Printer	228	0	1
Printer	229	0	1
Printer	230	0	1
Printer	231	0	1
Printer	232	0	1
Printer	233	0	1
Printer	234	0	1
Printer	235	0	1
Printer	236	0	1
Printer	237	0	1
Printer	238	0	1
Printer	105	0	1
Printer	106	0	1
Printer	107	0	1
Printer	172	0	1
Printer	173	0	1
Printer	174	0	1
Printer	239	0	1
Printer	240	0	1
Printer	241	0	1
Printer	242	0	1
Printer	243	0	1
Printer	244	0	1
Printer	245	0	1
Printer	246	0	1
Printer	247	0	1
Printer	248	0	1
Printer	249	0	1
Printer	250	0	1
Printer	251	0	1
Printer	252	0	1
Printer	253	0	1
Printer	254	0	1
Printer	255	0	1
Stock	80	0	1
Stock	81	0	1
Stock	82	0	1
Stock	83	0	1
Stock	84	0	1
Stock	158	0	1
Stock	159	0	1
Stock	160	0	1
Stock	161	0	1
Stock	162	0	1
Stock	236	0	1
Stock	237	0	1
Stock	238	0	1
Stock	239	0	1
Stock	240	0	1
\.


--
-- Data for Name: zctor_sightings; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_sightings (node, commit_number, seen_at) FROM stdin;
5509854851095022507	0	2025-01-05 14:22:24.910331+00
\.


--
-- Data for Name: zctor_states; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_states (kind, key, version, state) FROM stdin;
Wallet	ann	2	{"cents":65,"tier":"Plain"}
Wallet	gold	2	{"cents":100,"tier":"Gold"}
Wallet	é	2	{"cents":100,"tier":"Plain"}
Order	1	1	{"customer":"ann"}
Stock	null	1	{"free":3}
\.


--
-- Data for Name: zctor_store; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_store (id, format) FROM stdin;
328edbe7c3664b5e9097872943be4ce5	1
\.


--
-- Data for Name: zctor_tables; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_tables (name, kind, is_view) FROM stdin;
steps	Order	f
orders	Order	t
\.


--
-- Data for Name: zctor_view_marks; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_view_marks (name, shard, epoch, signature, is_filled, file) FROM stdin;
orders	0	1	version 1 of (customer text)	t	16544
orders	1	1	version 1 of (customer text)	t	16544
orders	2	1	version 1 of (customer text)	t	16544
orders	3	1	version 1 of (customer text)	t	16544
orders	4	1	version 1 of (customer text)	t	16544
orders	5	1	version 1 of (customer text)	t	16544
orders	6	1	version 1 of (customer text)	t	16544
orders	7	1	version 1 of (customer text)	t	16544
orders	8	1	version 1 of (customer text)	t	16544
orders	9	1	version 1 of (customer text)	t	16544
orders	10	1	version 1 of (customer text)	t	16544
orders	11	1	version 1 of (customer text)	t	16544
orders	12	1	version 1 of (customer text)	t	16544
orders	13	1	version 1 of (customer text)	t	16544
orders	14	1	version 1 of (customer text)	t	16544
orders	15	1	version 1 of (customer text)	t	16544
orders	16	1	version 1 of (customer text)	t	16544
orders	17	1	version 1 of (customer text)	t	16544
orders	18	1	version 1 of (customer text)	t	16544
orders	19	1	version 1 of (customer text)	t	16544
orders	20	1	version 1 of (customer text)	t	16544
orders	21	1	version 1 of (customer text)	t	16544
orders	22	1	version 1 of (customer text)	t	16544
orders	23	1	version 1 of (customer text)	t	16544
orders	24	1	version 1 of (customer text)	t	16544
orders	25	1	version 1 of (customer text)	t	16544
orders	26	1	version 1 of (customer text)	t	16544
orders	27	1	version 1 of (customer text)	t	16544
orders	28	1	version 1 of (customer text)	t	16544
orders	29	1	version 1 of (customer text)	t	16544
orders	30	1	version 1 of (customer text)	t	16544
orders	31	1	version 1 of (customer text)	t	16544
orders	32	1	version 1 of (customer text)	t	16544
orders	33	1	version 1 of (customer text)	t	16544
orders	34	1	version 1 of (customer text)	t	16544
orders	35	1	version 1 of (customer text)	t	16544
orders	36	1	version 1 of (customer text)	t	16544
orders	37	1	version 1 of (customer text)	t	16544
orders	38	1	version 1 of (customer text)	t	16544
orders	39	1	version 1 of (customer text)	t	16544
orders	40	1	version 1 of (customer text)	t	16544
orders	41	1	version 1 of (customer text)	t	16544
orders	42	1	version 1 of (customer text)	t	16544
orders	43	1	version 1 of (customer text)	t	16544
orders	44	1	version 1 of (customer text)	t	16544
orders	45	1	version 1 of (customer text)	t	16544
orders	46	1	version 1 of (customer text)	t	16544
orders	47	1	version 1 of (customer text)	t	16544
orders	48	1	version 1 of (customer text)	t	16544
orders	49	1	version 1 of (customer text)	t	16544
orders	50	1	version 1 of (customer text)	t	16544
orders	51	1	version 1 of (customer text)	t	16544
orders	52	1	version 1 of (customer text)	t	16544
orders	53	1	version 1 of (customer text)	t	16544
orders	54	1	version 1 of (customer text)	t	16544
orders	55	1	version 1 of (customer text)	t	16544
orders	56	1	version 1 of (customer text)	t	16544
orders	57	1	version 1 of (customer text)	t	16544
orders	58	1	version 1 of (customer text)	t	16544
orders	59	1	version 1 of (customer text)	t	16544
orders	60	1	version 1 of (customer text)	t	16544
orders	61	1	version 1 of (customer text)	t	16544
orders	62	1	version 1 of (customer text)	t	16544
orders	63	1	version 1 of (customer text)	t	16544
orders	64	1	version 1 of (customer text)	t	16544
orders	65	1	version 1 of (customer text)	t	16544
orders	66	1	version 1 of (customer text)	t	16544
orders	67	1	version 1 of (customer text)	t	16544
orders	68	1	version 1 of (customer text)	t	16544
orders	69	1	version 1 of (customer text)	t	16544
orders	70	1	version 1 of (customer text)	t	16544
orders	71	1	version 1 of (customer text)	t	16544
orders	72	1	version 1 of (customer text)	t	16544
orders	73	1	version 1 of (customer text)	t	16544
orders	74	1	version 1 of (customer text)	t	16544
orders	75	1	version 1 of (customer text)	t	16544
orders	76	1	version 1 of (customer text)	t	16544
orders	77	1	version 1 of (customer text)	t	16544
orders	78	1	version 1 of (customer text)	t	16544
orders	79	1	version 1 of (customer text)	t	16544
orders	80	1	version 1 of (customer text)	t	16544
orders	81	1	version 1 of (customer text)	t	16544
orders	82	1	version 1 of (customer text)	t	16544
orders	83	1	version 1 of (customer text)	t	16544
orders	84	1	version 1 of (customer text)	t	16544
orders	85	1	version 1 of (customer text)	t	16544
orders	86	1	version 1 of (customer text)	t	16544
orders	87	1	version 1 of (customer text)	t	16544
orders	88	1	version 1 of (customer text)	t	16544
orders	89	1	version 1 of (customer text)	t	16544
orders	90	1	version 1 of (customer text)	t	16544
orders	91	1	version 1 of (customer text)	t	16544
orders	92	1	version 1 of (customer text)	t	16544
orders	93	1	version 1 of (customer text)	t	16544
orders	94	1	version 1 of (customer text)	t	16544
orders	95	1	version 1 of (customer text)	t	16544
orders	96	1	version 1 of (customer text)	t	16544
orders	97	1	version 1 of (customer text)	t	16544
orders	98	1	version 1 of (customer text)	t	16544
orders	99	1	version 1 of (customer text)	t	16544
orders	100	1	version 1 of (customer text)	t	16544
orders	101	1	version 1 of (customer text)	t	16544
orders	102	1	version 1 of (customer text)	t	16544
orders	103	1	version 1 of (customer text)	t	16544
orders	104	1	version 1 of (customer text)	t	16544
orders	105	1	version 1 of (customer text)	t	16544
orders	106	1	version 1 of (customer text)	t	16544
orders	107	1	version 1 of (customer text)	t	16544
orders	108	1	version 1 of (customer text)	t	16544
orders	109	1	version 1 of (customer text)	t	16544
orders	110	1	version 1 of (customer text)	t	16544
orders	111	1	version 1 of (customer text)	t	16544
orders	112	1	version 1 of (customer text)	t	16544
orders	113	1	version 1 of (customer text)	t	16544
orders	114	1	version 1 of (customer text)	t	16544
orders	115	1	version 1 of (customer text)	t	16544
orders	116	1	version 1 of (customer text)	t	16544
orders	117	1	version 1 of (customer text)	t	16544
orders	118	1	version 1 of (customer text)	t	16544
orders	119	1	version 1 of (customer text)	t	16544
orders	120	1	version 1 of (customer text)	t	16544
orders	121	1	version 1 of (customer text)	t	16544
orders	122	1	version 1 of (customer text)	t	16544
orders	123	1	version 1 of (customer text)	t	16544
orders	124	1	version 1 of (customer text)	t	16544
orders	125	1	version 1 of (customer text)	t	16544
orders	126	1	version 1 of (customer text)	t	16544
orders	127	1	version 1 of (customer text)	t	16544
orders	128	1	version 1 of (customer text)	t	16544
orders	129	1	version 1 of (customer text)	t	16544
orders	130	1	version 1 of (customer text)	t	16544
orders	131	1	version 1 of (customer text)	t	16544
orders	132	1	version 1 of (customer text)	t	16544
orders	133	1	version 1 of (customer text)	t	16544
orders	134	1	version 1 of (customer text)	t	16544
orders	135	1	version 1 of (customer text)	t	16544
orders	136	1	version 1 of (customer text)	t	16544
orders	137	1	version 1 of (customer text)	t	16544
orders	138	1	version 1 of (customer text)	t	16544
orders	139	1	version 1 of (customer text)	t	16544
orders	140	1	version 1 of (customer text)	t	16544
orders	141	1	version 1 of (customer text)	t	16544
orders	142	1	version 1 of (customer text)	t	16544
orders	143	1	version 1 of (customer text)	t	16544
orders	144	1	version 1 of (customer text)	t	16544
orders	145	1	version 1 of (customer text)	t	16544
orders	146	1	version 1 of (customer text)	t	16544
orders	147	1	version 1 of (customer text)	t	16544
orders	148	1	version 1 of (customer text)	t	16544
orders	149	1	version 1 of (customer text)	t	16544
orders	150	1	version 1 of (customer text)	t	16544
orders	151	1	version 1 of (customer text)	t	16544
orders	152	1	version 1 of (customer text)	t	16544
orders	153	1	version 1 of (customer text)	t	16544
orders	154	1	version 1 of (customer text)	t	16544
orders	155	1	version 1 of (customer text)	t	16544
orders	156	1	version 1 of (customer text)	t	16544
orders	157	1	version 1 of (customer text)	t	16544
orders	158	1	version 1 of (customer text)	t	16544
orders	159	1	version 1 of (customer text)	t	16544
orders	160	1	version 1 of (customer text)	t	16544
orders	161	1	version 1 of (customer text)	t	16544
orders	162	1	version 1 of (customer text)	t	16544
orders	163	1	version 1 of (customer text)	t	16544
orders	164	1	version 1 of (customer text)	t	16544
orders	165	1	version 1 of (customer text)	t	16544
orders	166	1	version 1 of (customer text)	t	16544
orders	167	1	version 1 of (customer text)	t	16544
orders	168	1	version 1 of (customer text)	t	16544
orders	169	1	version 1 of (customer text)	t	16544
orders	170	1	version 1 of (customer text)	t	16544
orders	171	1	version 1 of (customer text)	t	16544
orders	172	1	version 1 of (customer text)	t	16544
orders	173	1	version 1 of (customer text)	t	16544
orders	174	1	version 1 of (customer text)	t	16544
orders	175	1	version 1 of (customer text)	t	16544
orders	176	1	version 1 of (customer text)	t	16544
orders	177	1	version 1 of (customer text)	t	16544
orders	178	1	version 1 of (customer text)	t	16544
orders	179	1	version 1 of (customer text)	t	16544
orders	180	1	version 1 of (customer text)	t	16544
orders	181	1	version 1 of (customer text)	t	16544
orders	182	1	version 1 of (customer text)	t	16544
orders	183	1	version 1 of (customer text)	t	16544
orders	184	1	version 1 of (customer text)	t	16544
orders	185	1	version 1 of (customer text)	t	16544
orders	186	1	version 1 of (customer text)	t	16544
orders	187	1	version 1 of (customer text)	t	16544
orders	188	1	version 1 of (customer text)	t	16544
orders	189	1	version 1 of (customer text)	t	16544
orders	190	1	version 1 of (customer text)	t	16544
orders	191	1	version 1 of (customer text)	t	16544
orders	192	1	version 1 of (customer text)	t	16544
orders	193	1	version 1 of (customer text)	t	16544
orders	194	1	version 1 of (customer text)	t	16544
orders	195	1	version 1 of (customer text)	t	16544
orders	196	1	version 1 of (customer text)	t	16544
orders	197	1	version 1 of (customer text)	t	16544
orders	198	1	version 1 of (customer text)	t	16544
orders	199	1	version 1 of (customer text)	t	16544
orders	200	1	version 1 of (customer text)	t	16544
orders	201	1	version 1 of (customer text)	t	16544
orders	202	1	version 1 of (customer text)	t	16544
orders	203	1	version 1 of (customer text)	t	16544
orders	204	1	version 1 of (customer text)	t	16544
orders	205	1	version 1 of (customer text)	t	16544
orders	206	1	version 1 of (customer text)	t	16544
orders	207	1	version 1 of (customer text)	t	16544
orders	208	1	version 1 of (customer text)	t	16544
orders	209	1	version 1 of (customer text)	t	16544
orders	210	1	version 1 of (customer text)	t	16544
orders	211	1	version 1 of (customer text)	t	16544
orders	212	1	version 1 of (customer text)	t	16544
orders	213	1	version 1 of (customer text)	t	16544
orders	214	1	version 1 of (customer text)	t	16544
orders	215	1	version 1 of (customer text)	t	16544
orders	216	1	version 1 of (customer text)	t	16544
orders	217	1	version 1 of (customer text)	t	16544
orders	218	1	version 1 of (customer text)	t	16544
orders	219	1	version 1 of (customer text)	t	16544
orders	220	1	version 1 of (customer text)	t	16544
orders	221	1	version 1 of (customer text)	t	16544
orders	222	1	version 1 of (customer text)	t	16544
orders	223	1	version 1 of (customer text)	t	16544
orders	224	1	version 1 of (customer text)	t	16544
orders	225	1	version 1 of (customer text)	t	16544
orders	226	1	version 1 of (customer text)	t	16544
orders	227	1	version 1 of (customer text)	t	16544
orders	228	1	version 1 of (customer text)	t	16544
orders	229	1	version 1 of (customer text)	t	16544
orders	230	1	version 1 of (customer text)	t	16544
orders	231	1	version 1 of (customer text)	t	16544
orders	232	1	version 1 of (customer text)	t	16544
orders	233	1	version 1 of (customer text)	t	16544
orders	234	1	version 1 of (customer text)	t	16544
orders	235	1	version 1 of (customer text)	t	16544
orders	236	1	version 1 of (customer text)	t	16544
orders	237	1	version 1 of (customer text)	t	16544
orders	238	1	version 1 of (customer text)	t	16544
orders	239	1	version 1 of (customer text)	t	16544
orders	240	1	version 1 of (customer text)	t	16544
orders	241	1	version 1 of (customer text)	t	16544
orders	242	1	version 1 of (customer text)	t	16544
orders	243	1	version 1 of (customer text)	t	16544
orders	244	1	version 1 of (customer text)	t	16544
orders	245	1	version 1 of (customer text)	t	16544
orders	246	1	version 1 of (customer text)	t	16544
orders	247	1	version 1 of (customer text)	t	16544
orders	248	1	version 1 of (customer text)	t	16544
orders	249	1	version 1 of (customer text)	t	16544
orders	250	1	version 1 of (customer text)	t	16544
orders	251	1	version 1 of (customer text)	t	16544
orders	252	1	version 1 of (customer text)	t	16544
orders	253	1	version 1 of (customer text)	t	16544
orders	254	1	version 1 of (customer text)	t	16544
orders	255	1	version 1 of (customer text)	t	16544
\.


--
-- Name: orders orders_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.orders
    ADD CONSTRAINT orders_pkey PRIMARY KEY (key, seq);


--
-- Name: steps steps_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.steps
    ADD CONSTRAINT steps_pkey PRIMARY KEY (key, seq);


--
-- Name: zctor_dead_letters zctor_dead_letters_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_dead_letters
    ADD CONSTRAINT zctor_dead_letters_pkey PRIMARY KEY (id);


--
-- Name: zctor_failures zctor_failures_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_failures
    ADD CONSTRAINT zctor_failures_pkey PRIMARY KEY (id);


--
-- Name: zctor_links zctor_links_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_links
    ADD CONSTRAINT zctor_links_pkey PRIMARY KEY (node);


--
-- Name: zctor_losses zctor_losses_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_losses
    ADD CONSTRAINT zctor_losses_pkey PRIMARY KEY (noticed_at);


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
-- Name: zctor_sightings zctor_sightings_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_sightings
    ADD CONSTRAINT zctor_sightings_pkey PRIMARY KEY (node);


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
-- Name: zctor_tables zctor_tables_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_tables
    ADD CONSTRAINT zctor_tables_pkey PRIMARY KEY (name);


--
-- Name: zctor_view_marks zctor_view_marks_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_view_marks
    ADD CONSTRAINT zctor_view_marks_pkey PRIMARY KEY (name, shard);


--
-- Name: orders_8f09b39fe931fba9; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX orders_8f09b39fe931fba9 ON zctor.orders USING btree (customer, key, seq);


--
-- Name: zctor_expiries; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX zctor_expiries ON zctor.zctor_receipts USING btree (expires);


--
-- Name: zctor_retries; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX zctor_retries ON zctor.zctor_failures USING btree (kind, due, id) WHERE (shard >= 0);


--
-- Name: zctor_timers; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX zctor_timers ON zctor.zctor_messages USING btree (kind, due, key, lane) WHERE (timer AND ("position" = 0));


--
-- PostgreSQL database dump complete
--


