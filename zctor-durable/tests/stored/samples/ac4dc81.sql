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
-- Name: zctor_admit_1(bigint, bigint, bigint, bytea[], boolean[], text[], boolean[], text[], text[], smallint[], bigint[], bigint[], bytea[], text[], text[], bigint[], bigint[], text[], text[], text[], text[], bytea[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_admit_1(self bigint, from_number bigint, present bigint, page bytea[], in_page boolean[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], ids bigint[], dues bigint[], bodies bytea[], receipt_keys text[], receipt_ids text[], expiries bigint[], dead_ids bigint[], dead_kinds text[], dead_keys text[], dead_lanes text[], dead_errors text[], dead_bodies bytea[]) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    has_page boolean := false;
    winners bigint[];
BEGIN
    PERFORM FROM "zctor".zctor_nodes n WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN true;
    END IF;
    IF page IS NOT NULL THEN
        -- One node at a time, or two nodes with the same page could each lock a part of it.
        IF pg_try_advisory_xact_lock(hashtext('zctor'), hashtext('/intake')) THEN
            SELECT count(*) = cardinality(page) INTO has_page
            FROM (SELECT FROM "zctor".zctor_intake i WHERE i.id = ANY (page) FOR UPDATE SKIP LOCKED) locked;
        END IF;
    END IF;
    IF has_page THEN
        DELETE FROM "zctor".zctor_intake i WHERE i.id = ANY (page);
        IF dead_ids IS NOT NULL THEN
            INSERT INTO "zctor".zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body)
            SELECT unnest(dead_ids), unnest(dead_kinds), false, unnest(dead_keys), unnest(dead_lanes), 0, present,
                unnest(dead_errors), unnest(dead_bodies);
        END IF;
    END IF;

    -- A receipt has the ID of its message as its digest. The order keeps two nodes with the same IDs from a
    -- deadlock, and the subquery spares a known ID the lock on its row.
    WITH won AS (
        INSERT INTO "zctor".zctor_receipts AS r (kind, key, id, digest, expires, reply)
        SELECT DISTINCT ON (u.kind, u.key, u.id) u.kind, u.key, u.id, u.message, u.expires, ''::bytea
        FROM unnest(in_page, kinds, receipt_keys, receipt_ids, ids, expiries) u(is_paged, kind, key, id, message, expires)
        WHERE u.id IS NOT NULL AND (has_page OR NOT u.is_paged) AND (
            SELECT k.expires > present FROM "zctor".zctor_receipts k WHERE k.kind = u.kind AND k.key = u.key AND k.id = u.id
        ) IS NOT TRUE
        ORDER BY u.kind, u.key, u.id, u.message
        ON CONFLICT (kind, key, id) DO UPDATE SET digest = excluded.digest, expires = excluded.expires
        WHERE r.expires <= present
        RETURNING r.digest
    ) SELECT array_agg(w.digest) INTO winners FROM won w;

    INSERT INTO "zctor".zctor_messages (kind, timer, key, lane, position, shard, id, due, attempts, body)
    SELECT u.kind, u.timer, u.key, u.lane, CASE WHEN u.timer THEN 0 ELSE u.id END, u.shard, u.id, u.due, 0, u.body
    FROM unnest(in_page, kinds, timers, keys, lanes, shards, ids, dues, bodies, receipt_ids)
        u(is_paged, kind, timer, key, lane, shard, id, due, body, receipt)
    WHERE (has_page OR NOT u.is_paged) AND (u.receipt IS NULL OR u.id IN (SELECT unnest(winners)));
    RETURN true;
END
$$;


ALTER FUNCTION zctor.zctor_admit_1(self bigint, from_number bigint, present bigint, page bytea[], in_page boolean[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], ids bigint[], dues bigint[], bodies bytea[], receipt_keys text[], receipt_ids text[], expiries bigint[], dead_ids bigint[], dead_kinds text[], dead_keys text[], dead_lanes text[], dead_errors text[], dead_bodies bytea[]) OWNER TO postgres;

--
-- Name: zctor_await_jobs_1(bigint, bigint, text[], text[], text[], bigint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_await_jobs_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM "zctor".zctor_lock_tells_1(self, from_number, kinds, keys, lanes, ids);
    RETURN true;
END
$$;


ALTER FUNCTION zctor.zctor_await_jobs_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) OWNER TO postgres;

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
-- Name: zctor_begin_jobs_1(bigint, text[], text[], text[], bigint[], boolean[], bigint[], bigint[], bigint[], bigint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_begin_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], if_own boolean[], seen_attempts bigint[], schedules bigint[], first_attempts bigint[], uptimes bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    shards smallint[];
    begun bigint[];
BEGIN
    -- A job that could not be locked has no shard.
    shards := ARRAY(
        SELECT (
            SELECT m.shard FROM "zctor".zctor_messages m
            WHERE m.kind = u.kind AND NOT m.timer AND m.key = u.key AND m.lane = u.lane AND m.position = u.id
                AND m.attempts = coalesce(u.attempts, 0)
            FOR UPDATE SKIP LOCKED
        ) FROM (
            SELECT unnest(kinds), unnest(keys), unnest(lanes), unnest(ids), unnest(seen_attempts)
        ) u(kind, key, lane, id, attempts)
    );
    -- A separate statement, whose snapshot has the writes of the locks' last holders. That is faster than ON CONFLICT.
    WITH claims AS (
        INSERT INTO "zctor".zctor_failures AS f
            (id, kind, timer, key, lane, shard, due, scheduled, first_attempt, crashes, running_on, uptime, error)
        SELECT u.id, u.kind, false, u.key, u.lane, u.shard, 1152921504606846976, coalesce(u.scheduled, 0), u.first_attempt,
            0, self, coalesce(u.uptime, 0), ''
        FROM (
            SELECT unnest(kinds), unnest(keys), unnest(lanes), unnest(ids), unnest(shards), unnest(schedules),
                unnest(first_attempts), unnest(uptimes)
        ) u(kind, key, lane, id, shard, scheduled, first_attempt, uptime)
        WHERE u.shard IS NOT NULL AND (SELECT true FROM "zctor".zctor_failures r WHERE r.id = u.id) IS NULL
        RETURNING f.id
    ) SELECT array_agg(c.id) INTO begun FROM claims c;
    IF cardinality(begun) = cardinality(ids) THEN
        RETURN array_fill(0::bigint, ARRAY[cardinality(ids)]);
    END IF;
    -- The rest are tried one by one. A change without an action is considered applied.
    RETURN (
        SELECT "zctor".zctor_change_jobs_1(
            self, kinds, keys, lanes, ids, array_agg(CASE WHEN u.id NOT IN (SELECT unnest(begun)) THEN 'begin' END),
            if_own, array_agg(coalesce(u.attempts, 0)), dues => array_agg(1152921504606846976),
            schedules => array_agg(coalesce(u.scheduled, 0)), first_attempts => first_attempts,
            crash_counts => array_agg(0::bigint), runners => array_agg(self),
            uptimes => array_agg(coalesce(u.uptime, 0)), errors => array_agg(''::text)
        ) FROM unnest(ids, seen_attempts, schedules, uptimes) u(id, attempts, scheduled, uptime)
    );
END
$$;


ALTER FUNCTION zctor.zctor_begin_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], if_own boolean[], seen_attempts bigint[], schedules bigint[], first_attempts bigint[], uptimes bigint[]) OWNER TO postgres;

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
-- Name: zctor_candidates_1(text, bigint, bigint, bigint, bigint, bytea, bigint, bigint[], bigint, bytea, text, text, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_candidates_1(of_kind text, due_by bigint, max_rows bigint, max_passed bigint, max_body bigint, retry_shards bytea, own bigint, others bigint[], defers_from bigint, shards bytea, from_key text, below text, max_senders bigint, max_each bigint) RETURNS TABLE(list text, id bigint, due bigint, period bigint, attempts bigint, body bytea, failure_due bigint, scheduled bigint, first_attempt bigint, crashes bigint, running_on bigint, uptime bigint, error text, key text, lane text, bytes bigint)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    wanted bigint := max_rows;
    passed bigint := 0;
    is_match boolean;
    next_due bigint;
    stopped_at text;
    sender text := below;
    last_sender text;
    has_wrapped boolean := false;
BEGIN
    FOR id, key, lane, failure_due, scheduled, first_attempt, crashes, running_on, uptime, error, is_match IN
        SELECT f.id, f.key, f.lane, f.due, f.scheduled, f.first_attempt, f.crashes, f.running_on, f.uptime, f.error,
            NOT f.timer AND get_bit(retry_shards, f.shard) = 1 AND NOT (
                f.due >= defers_from AND greatest(-nullif(f.scheduled, 1::bigint << 63), 0) & own = own
                AND EXISTS (SELECT FROM unnest(others) o WHERE greatest(-nullif(f.scheduled, 1::bigint << 63), 0) & o <> o)
            )
        FROM "zctor".zctor_failures f
        WHERE f.kind = of_kind AND f.shard >= 0 AND f.due < 1152921504606846976 ORDER BY f.due, f.id
    LOOP
        IF failure_due > due_by THEN
            next_due := failure_due;
            EXIT;
        ELSIF wanted <= 0 OR passed >= max_passed THEN
            SELECT f.due INTO next_due FROM "zctor".zctor_failures f
            WHERE f.kind = of_kind AND f.shard >= 0 AND f.due > due_by AND f.due < 1152921504606846976 ORDER BY f.due LIMIT 1;
            EXIT;
        ELSIF is_match THEN
            SELECT m.due, m.period, m.attempts, octet_length(m.body),
                CASE WHEN octet_length(m.body) <= max_body THEN m.body ELSE '' END
            INTO due, period, attempts, bytes, body FROM "zctor".zctor_messages m
            WHERE m.kind = of_kind AND NOT m.timer AND m.key = zctor_candidates_1.key
                AND m.lane = zctor_candidates_1.lane AND m.position = zctor_candidates_1.id;
            list := CASE WHEN FOUND THEN 'retry' ELSE 'orphan' END;
            wanted := wanted - 1;
            RETURN NEXT;
        ELSE
            passed := passed + 1;
        END IF;
    END LOOP;
    failure_due := NULL;
    error := NULL;

    list := 'oldest';
    wanted := max_rows;
    passed := 0;
    -- The record is read by a scalar subquery, because NOT EXISTS could be planned as a hash of the whole table.
    FOR id, key, lane, due, period, attempts, bytes, body, is_match IN
        SELECT m.id, m.key, m.lane, m.due, m.period, m.attempts, octet_length(m.body)::bigint,
            CASE WHEN octet_length(m.body) <= max_body THEN m.body ELSE '' END,
            (get_bit(shards, m.shard) = 1 OR m.due > due_by)
                AND (SELECT true FROM "zctor".zctor_failures f WHERE f.id = m.id) IS NULL
        FROM "zctor".zctor_messages m WHERE m.kind = of_kind AND NOT m.timer AND m.key >= from_key AND max_rows > 0
        ORDER BY m.key, m.lane, m.position
    LOOP
        IF is_match AND due <= due_by THEN
            wanted := wanted - 1;
            RETURN NEXT;
        ELSE
            passed := passed + 1;
            IF is_match THEN
                next_due := least(next_due, due);
            END IF;
        END IF;
        IF wanted <= 0 OR passed >= max_passed THEN
            stopped_at := key;
            EXIT;
        END IF;
    END LOOP;

    IF max_senders > 0 THEN
        -- The index of senders is recognized by its columns, because it has another name in a partitioned table.
        PERFORM FROM pg_index i WHERE i.indrelid = E'\U00000022zctor\U00000022\U0000002Ezctor_messages'::regclass AND i.indisvalid AND i.indpred IS NOT NULL
            AND i.indkey[0] = 1 AND i.indkey[1] = 4 AND i.indkey[2] = 3;
        max_senders := CASE WHEN FOUND THEN max_senders END;
    END IF;
    list := 'sender';
    passed := 0;
    WHILE max_senders > 0 AND passed < max_passed LOOP
        IF sender IS NULL THEN
            EXIT WHEN has_wrapped;
            has_wrapped := true;
            SELECT m.lane INTO sender FROM "zctor".zctor_messages m
            WHERE m.kind = of_kind AND NOT m.timer AND m.key LIKE '_____________-________________'
            ORDER BY m.lane DESC LIMIT 1;
        ELSE
            SELECT m.lane INTO sender FROM "zctor".zctor_messages m
            WHERE m.kind = of_kind AND NOT m.timer AND m.key LIKE '_____________-________________' AND m.lane < sender
            ORDER BY m.lane DESC LIMIT 1;
        END IF;
        CONTINUE WHEN sender IS NULL;
        EXIT WHEN has_wrapped AND sender < below COLLATE "C";
        last_sender := sender;
        max_senders := max_senders - 1;
        wanted := max_each;
        -- With `lane = sender`, the primary key would have the right order too, and the planner could choose it.
        FOR id, key, lane, due, period, attempts, bytes, body, is_match IN
            SELECT m.id, m.key, m.lane, m.due, m.period, m.attempts, octet_length(m.body)::bigint,
                CASE WHEN octet_length(m.body) <= max_body THEN m.body ELSE '' END,
                get_bit(shards, m.shard) = 1 AND m.due <= due_by
                    AND (SELECT true FROM "zctor".zctor_failures f WHERE f.id = m.id) IS NULL
            FROM "zctor".zctor_messages m
            WHERE m.kind = of_kind AND NOT m.timer AND m.key LIKE '_____________-________________'
                AND (m.lane, m.key) >= (sender, from_key) AND m.lane <= sender AND max_each > 0
            ORDER BY m.lane, m.key
        LOOP
            IF is_match THEN
                wanted := wanted - 1;
                RETURN NEXT;
            ELSE
                passed := passed + 1;
            END IF;
            EXIT WHEN wanted <= 0 OR passed >= max_passed;
        END LOOP;
    END LOOP;

    list := 'end';
    due := next_due;
    key := stopped_at;
    lane := last_sender;
    body := NULL;
    RETURN NEXT;
END
$$;


ALTER FUNCTION zctor.zctor_candidates_1(of_kind text, due_by bigint, max_rows bigint, max_passed bigint, max_body bigint, retry_shards bytea, own bigint, others bigint[], defers_from bigint, shards bytea, from_key text, below text, max_senders bigint, max_each bigint) OWNER TO postgres;

--
-- Name: zctor_change_jobs_1(bigint, text[], text[], text[], bigint[], text[], boolean[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], text[], bigint, bigint[], bigint[], bigint[], text[], boolean[], text[], text[], bigint[], bigint[], bytea[], smallint[], bigint[], bigint[], bytea[], text[], boolean[], text[], text[], bigint[], bigint[], bytea[], bigint[], text[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_change_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[], if_own boolean[], seen_attempts bigint[], seen_dues bigint[] DEFAULT NULL::bigint[], seen_runners bigint[] DEFAULT NULL::bigint[], new_attempts bigint[] DEFAULT NULL::bigint[], dues bigint[] DEFAULT NULL::bigint[], schedules bigint[] DEFAULT NULL::bigint[], first_attempts bigint[] DEFAULT NULL::bigint[], crash_counts bigint[] DEFAULT NULL::bigint[], runners bigint[] DEFAULT NULL::bigint[], uptimes bigint[] DEFAULT NULL::bigint[], errors text[] DEFAULT NULL::text[], now_micros bigint DEFAULT NULL::bigint, concurrencies bigint[] DEFAULT NULL::bigint[], intervals bigint[] DEFAULT NULL::bigint[], tolerances bigint[] DEFAULT NULL::bigint[], answer_kinds text[] DEFAULT NULL::text[], answer_timers boolean[] DEFAULT NULL::boolean[], answer_keys text[] DEFAULT NULL::text[], answer_lanes text[] DEFAULT NULL::text[], answer_ids bigint[] DEFAULT NULL::bigint[], answer_attempts bigint[] DEFAULT NULL::bigint[], answer_bodies bytea[] DEFAULT NULL::bytea[], answer_shards smallint[] DEFAULT NULL::smallint[], answer_dues bigint[] DEFAULT NULL::bigint[], answer_periods bigint[] DEFAULT NULL::bigint[], untouched_bodies bytea[] DEFAULT NULL::bytea[], dead_kinds text[] DEFAULT NULL::text[], dead_timers boolean[] DEFAULT NULL::boolean[], dead_keys text[] DEFAULT NULL::text[], dead_lanes text[] DEFAULT NULL::text[], dead_ids bigint[] DEFAULT NULL::bigint[], dead_attempts bigint[] DEFAULT NULL::bigint[], dead_bodies bytea[] DEFAULT NULL::bytea[], dead_times bigint[] DEFAULT NULL::bigint[], dead_errors text[] DEFAULT NULL::text[]) RETURNS bigint[]
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    verdicts bigint[] := array_fill(0, ARRAY[cardinality(ids)]);
    job record;
    stored record;
    is_withdrawal boolean;
    is_claim boolean;
    is_held boolean;
    -- The claims and the rate of the current worker, or null until they are read.
    running bigint;
    expected bigint;
    is_rate_used boolean := false;
BEGIN
    FOR i IN 1..cardinality(ids) LOOP
        <<change>>
        BEGIN
            EXIT change WHEN actions[i] IS NULL;
            is_withdrawal := actions[i] IN ('spare', 'stop', 'abandon');
            IF is_withdrawal THEN
                SELECT m.attempts, m.shard INTO job FROM "zctor".zctor_messages m
                WHERE m.kind = kinds[i] AND NOT m.timer AND m.key = keys[i] AND m.lane = lanes[i]
                    AND m.position = ids[i] FOR UPDATE;
            ELSE
                SELECT m.attempts, m.shard INTO job FROM "zctor".zctor_messages m
                WHERE m.kind = kinds[i] AND NOT m.timer AND m.key = keys[i] AND m.lane = lanes[i]
                    AND m.position = ids[i] FOR UPDATE SKIP LOCKED;
            END IF;
            IF NOT FOUND THEN
                verdicts[i] := CASE WHEN is_withdrawal THEN -1
                    WHEN "zctor".zctor_sweep_job_1(self, kinds[i], keys[i], lanes[i], ids[i]) THEN -1 ELSE -2 END;
                running := NULL;
                EXIT change;
            END IF;

            -- A separate statement, whose snapshot has the writes of the lock's last holder.
            SELECT f.due, f.running_on, f.uptime INTO stored FROM "zctor".zctor_failures f WHERE f.id = ids[i];
            is_claim := FOUND AND stored.due = 1152921504606846976;
            IF (
                if_own[i] IS NULL AND seen_attempts[i] IS NULL
                OR if_own[i] AND is_claim AND abs(stored.running_on) = self
                -- A node reads the attempts as a u32, whatever an edit by hand has stored.
                OR least(greatest(job.attempts, 0), 4294967295) = seen_attempts[i]
                    AND stored.due IS NOT DISTINCT FROM seen_dues[i]
                    AND stored.running_on IS NOT DISTINCT FROM seen_runners[i]
            ) IS NOT TRUE THEN
                verdicts[i] := -1;
                EXIT change;
            END IF;

            is_held := false;
            IF is_claim AND is_withdrawal THEN
                -- This commit may have revoked its own fence.
                is_held := abs(stored.running_on) = self OR EXISTS (
                    SELECT FROM "zctor".zctor_nodes n WHERE n.id = abs(stored.running_on) AND NOT n.revoked
                );
                IF is_held AND actions[i] = 'spare' THEN
                    verdicts[i] := -3;
                    EXIT change;
                END IF;
            END IF;

            IF coalesce(concurrencies[i], intervals[i]) IS NOT NULL AND NOT (is_claim AND stored.running_on = self) THEN
                IF NOT pg_try_advisory_xact_lock(hashtext('zctor'), hashtext(kinds[i] || '/limits')) THEN
                    verdicts[i] := -2;
                    EXIT change;
                END IF;
                IF concurrencies[i] IS NOT NULL AND running IS NULL THEN
                    SELECT coalesce(sum(c.claims), 0) INTO running FROM (
                        SELECT f.running_on, count(*) AS claims FROM "zctor".zctor_failures f
                        WHERE f.kind = kinds[i] AND f.shard >= 0 AND f.due = 1152921504606846976 GROUP BY f.running_on OFFSET 0
                    ) c WHERE NOT (SELECT n.revoked FROM "zctor".zctor_nodes n WHERE n.id = c.running_on);
                END IF;
                IF running >= concurrencies[i] THEN
                    verdicts[i] := -4;
                    EXIT change;
                END IF;
                IF intervals[i] IS NOT NULL THEN
                    IF expected IS NULL THEN
                        -- Another node may be purging the receipt.
                        SELECT r.digest INTO expected FROM "zctor".zctor_receipts r
                        WHERE r.kind = kinds[i] AND r.key = '' AND r.id = '#rate' FOR UPDATE SKIP LOCKED;
                        IF NOT FOUND AND EXISTS (
                            SELECT FROM "zctor".zctor_receipts r WHERE r.kind = kinds[i] AND r.key = '' AND r.id = '#rate'
                        ) THEN
                            verdicts[i] := -2;
                            EXIT change;
                        END IF;
                    END IF;
                    -- This is `Rate::admit`.
                    IF (expected BETWEEN now_micros AND now_micros + intervals[i] + tolerances[i] + 60000000) IS NOT TRUE THEN
                        expected := now_micros;
                    END IF;
                    IF expected - tolerances[i] > now_micros THEN
                        verdicts[i] := (expected - tolerances[i] + 999) / 1000;
                        EXIT change;
                    END IF;
                    expected := expected + intervals[i];
                    is_rate_used := true;
                END IF;
            END IF;
            running := CASE WHEN actions[i] = 'begin' AND NOT is_claim THEN running + 1 END;

            IF is_withdrawal OR actions[i] = 'finish' THEN
                DELETE FROM "zctor".zctor_messages m
                WHERE m.kind = kinds[i] AND NOT m.timer AND m.key = keys[i] AND m.lane = lanes[i] AND m.position = ids[i];
            ELSIF actions[i] = 'postpone' THEN
                UPDATE "zctor".zctor_messages m SET attempts = new_attempts[i], due = dues[i]
                WHERE m.kind = kinds[i] AND NOT m.timer AND m.key = keys[i] AND m.lane = lanes[i] AND m.position = ids[i];
            END IF;
            IF dues[i] IS NOT NULL THEN
                INSERT INTO "zctor".zctor_failures
                    (id, kind, timer, key, lane, shard, due, scheduled, first_attempt, crashes, running_on, uptime, error)
                VALUES (
                    ids[i], kinds[i], false, keys[i], lanes[i], job.shard, dues[i], schedules[i], first_attempts[i],
                    crash_counts[i], runners[i], uptimes[i], errors[i]
                ) ON CONFLICT (id) DO UPDATE SET
                    timer = false, key = excluded.key, lane = excluded.lane, shard = excluded.shard, due = excluded.due,
                    scheduled = excluded.scheduled, first_attempt = excluded.first_attempt, crashes = excluded.crashes,
                    running_on = excluded.running_on, uptime = excluded.uptime, error = excluded.error;
            ELSIF is_held AND actions[i] = 'abandon' THEN
                UPDATE "zctor".zctor_failures f SET lane = '', error = '' WHERE f.id = ids[i];
            ELSIF stored.due IS NOT NULL AND NOT is_held THEN
                DELETE FROM "zctor".zctor_failures f WHERE f.id = ids[i];
            END IF;
            IF answer_ids[i] IS NOT NULL THEN
                INSERT INTO "zctor".zctor_messages (kind, timer, key, lane, position, shard, id, due, period, attempts, body)
                VALUES (
                    answer_kinds[i], answer_timers[i] IS TRUE, answer_keys[i], answer_lanes[i],
                    CASE WHEN answer_timers[i] THEN 0 ELSE answer_ids[i] END, answer_shards[i], answer_ids[i],
                    coalesce(answer_dues[i], 0), answer_periods[i], coalesce(answer_attempts[i], 0),
                    CASE WHEN NOT is_withdrawal OR job.attempts > 0 OR stored.uptime <> -1
                        THEN answer_bodies[i] ELSE untouched_bodies[i] END
                ) ON CONFLICT (kind, timer, key, lane, position) DO UPDATE SET
                    id = excluded.id, due = excluded.due, period = excluded.period,
                    attempts = excluded.attempts, body = excluded.body;
            END IF;
            IF dead_ids[i] IS NOT NULL THEN
                INSERT INTO "zctor".zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body)
                VALUES (
                    dead_ids[i], dead_kinds[i], dead_timers[i] IS TRUE, dead_keys[i], dead_lanes[i],
                    coalesce(dead_attempts[i], 0), dead_times[i], dead_errors[i], dead_bodies[i]
                ) ON CONFLICT (id) DO UPDATE SET
                    kind = excluded.kind, timer = excluded.timer, key = excluded.key, lane = excluded.lane,
                    attempts = excluded.attempts, failed_at = excluded.failed_at, error = excluded.error,
                    body = excluded.body;
            END IF;
        END;

        CONTINUE WHEN kinds[i + 1] = kinds[i];
        IF is_rate_used THEN
            INSERT INTO "zctor".zctor_receipts (kind, key, id, digest, expires, reply)
            VALUES (kinds[i], '', '#rate', expected, (expected / 60000000 + 2) * 60000, '')
            ON CONFLICT (kind, key, id) DO UPDATE SET digest = excluded.digest, expires = excluded.expires;
        END IF;
        running := NULL;
        expected := NULL;
        is_rate_used := false;
    END LOOP;
    RETURN verdicts;
END
$$;


ALTER FUNCTION zctor.zctor_change_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[], if_own boolean[], seen_attempts bigint[], seen_dues bigint[], seen_runners bigint[], new_attempts bigint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], now_micros bigint, concurrencies bigint[], intervals bigint[], tolerances bigint[], answer_kinds text[], answer_timers boolean[], answer_keys text[], answer_lanes text[], answer_ids bigint[], answer_attempts bigint[], answer_bodies bytea[], answer_shards smallint[], answer_dues bigint[], answer_periods bigint[], untouched_bodies bytea[], dead_kinds text[], dead_timers boolean[], dead_keys text[], dead_lanes text[], dead_ids bigint[], dead_attempts bigint[], dead_bodies bytea[], dead_times bigint[], dead_errors text[]) OWNER TO postgres;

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
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_losses'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_node_versions'::regclass)
        OR row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_shard_versions'::regclass)
    THEN
        PERFORM "zctor".zctor_check_policies_1(ARRAY[E'\U00000022zctor\U00000022\U0000002Ezctor_store', E'\U00000022zctor\U00000022\U0000002Ezctor_nodes', E'\U00000022zctor\U00000022\U0000002Ezctor_shards', E'\U00000022zctor\U00000022\U0000002Ezctor_states', E'\U00000022zctor\U00000022\U0000002Ezctor_messages', E'\U00000022zctor\U00000022\U0000002Ezctor_receipts', E'\U00000022zctor\U00000022\U0000002Ezctor_dead_letters', E'\U00000022zctor\U00000022\U0000002Ezctor_sightings', E'\U00000022zctor\U00000022\U0000002Ezctor_links', E'\U00000022zctor\U00000022\U0000002Ezctor_failures', E'\U00000022zctor\U00000022\U0000002Ezctor_losses'] || ARRAY[E'\U00000022zctor\U00000022\U0000002Ezctor_node_versions', E'\U00000022zctor\U00000022\U0000002Ezctor_shard_versions']);
    ELSE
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
    AS $$
BEGIN
    -- An earlier attempt of this commit may have deleted the row. It has then moved the fence too.
    IF "zctor".zctor_lock_tells_1(self, from_number, kinds, keys, lanes, ids) > 0 THEN
        RAISE 'a tell that was handled is not stored' USING ERRCODE = 'ZC004';
    END IF;
    RETURN true;
END
$$;


ALTER FUNCTION zctor.zctor_check_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) OWNER TO postgres;

--
-- Name: zctor_claims_1(text); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_claims_1(of_kind text) RETURNS TABLE(id bigint, key text, lane text, is_held boolean, attempts bigint, due bigint, scheduled bigint, first_attempt bigint, crashes bigint, running_on bigint, uptime bigint, error text)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    -- With `due = …`, the primary key would have the right order too.
    RETURN QUERY SELECT f.id, f.key, f.lane,
        (SELECT n.revoked FROM "zctor".zctor_nodes n WHERE n.id = abs(f.running_on)) IS FALSE,
        (
            SELECT m.attempts FROM "zctor".zctor_messages m
            WHERE m.kind = f.kind AND NOT m.timer AND m.key = f.key AND m.lane = f.lane AND m.position = f.id
        ), f.due, f.scheduled, f.first_attempt, f.crashes, f.running_on, f.uptime, f.error
    FROM "zctor".zctor_failures f
    WHERE f.kind = of_kind AND f.shard >= 0 AND f.due BETWEEN 1152921504606846976 AND 1152921504606846976 AND NOT f.timer
    ORDER BY f.due, f.id;
END
$$;


ALTER FUNCTION zctor.zctor_claims_1(of_kind text) OWNER TO postgres;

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
    expired record;
    purged bigint := 0;
    last_purged bigint;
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
        UPDATE "zctor".zctor_nodes n SET commit_number = n.commit_number WHERE n.id = self;
        -- RETURNING would be empty under suppress_redundant_updates_trigger. The row is then only locked,
        -- which waits for the standby too.
        SELECT n.commit_number, n.revoked INTO number, is_revoked FROM "zctor".zctor_nodes n WHERE n.id = self;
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
        FOR expired IN
            SELECT l.tableoid, array_agg(l.ctid) AS ctids, max(l.expires) AS latest FROM (
                SELECT e.tableoid, e.ctid, e.expires FROM "zctor".zctor_receipts e
                WHERE e.expires BETWEEN purge_from AND purge_until
                ORDER BY e.expires LIMIT purge_limit FOR UPDATE SKIP LOCKED
            ) l GROUP BY l.tableoid
        LOOP
            DELETE FROM "zctor".zctor_receipts d WHERE d.tableoid = expired.tableoid AND d.ctid = ANY (expired.ctids);
            purged := purged + cardinality(expired.ctids);
            last_purged := greatest(last_purged, expired.latest);
        END LOOP;
        purged_until := CASE WHEN purged < purge_limit THEN purge_until ELSE last_purged END;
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
    expired record;
    purged bigint := 0;
    last_purged bigint;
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
        FOR expired IN
            SELECT l.tableoid, array_agg(l.ctid) AS ctids, max(l.expires) AS latest FROM (
                SELECT e.tableoid, e.ctid, e.expires FROM "zctor".zctor_receipts e
                WHERE e.expires BETWEEN purge_from AND purge_until
                ORDER BY e.expires LIMIT purge_limit FOR UPDATE SKIP LOCKED
            ) l GROUP BY l.tableoid
        LOOP
            DELETE FROM "zctor".zctor_receipts d WHERE d.tableoid = expired.tableoid AND d.ctid = ANY (expired.ctids);
            purged := purged + cardinality(expired.ctids);
            last_purged := greatest(last_purged, expired.latest);
        END LOOP;
        purge_from := CASE WHEN purged < purge_limit THEN purge_until ELSE last_purged END;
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
-- Name: zctor_deadlines_1(text, bytea, bigint, bytea, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_deadlines_1(of_kind text, after_deadline bytea, after_id bigint, due_by bytea, max_rows bigint) RETURNS TABLE(deadline bytea, key text, lane text, id bigint)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    -- The index is recognized by its columns, because it has another name in a partitioned table.
    PERFORM FROM pg_index i WHERE i.indrelid = E'\U00000022zctor\U00000022\U0000002Ezctor_messages'::regclass AND i.indisvalid AND i.indpred IS NOT NULL
        AND i.indkey[0] = 1 AND i.indkey[1] = 0 AND i.indkey[2] = 5;
    IF NOT FOUND THEN
        RETURN NEXT;
        RETURN;
    END IF;
    FOR deadline, key, lane, id IN
        SELECT substr(body, position(decode('a7616e7377657273c0', 'hex') IN substr(body, 1, 2048)) - 8, 8),
            m.key, m.lane, m.position
        FROM "zctor".zctor_messages m
        WHERE m.kind = of_kind AND NOT m.timer AND m.key LIKE '_____________-________________'
            AND substr(body, 1, 2) = decode('0bff', 'hex')
            AND substr(body, position(decode('a7616e7377657273c0', 'hex') IN substr(body, 1, 2048)) - 9, 3) = decode('cf0000', 'hex')
            AND (substr(body, position(decode('a7616e7377657273c0', 'hex') IN substr(body, 1, 2048)) - 8, 8), m.position)
                > (after_deadline, after_id)
            AND (
                SELECT f.due = 1152921504606846976 AND f.running_on > 0 FROM "zctor".zctor_failures f WHERE f.id = m.id
            ) IS NOT TRUE
        ORDER BY 1, m.position
    LOOP
        RETURN NEXT;
        max_rows := max_rows - 1;
        EXIT WHEN max_rows <= 0 OR deadline > due_by;
    END LOOP;
END
$$;


ALTER FUNCTION zctor.zctor_deadlines_1(of_kind text, after_deadline bytea, after_id bigint, due_by bytea, max_rows bigint) OWNER TO postgres;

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
    IF to_regclass(format('%I.zctor_view_marks', 'zctor')) IS NULL THEN
        RETURN;
    END IF;
    RETURN QUERY SELECT m.shard FROM "zctor".zctor_view_marks m
    WHERE m.name = of_view AND m.signature = own_signature AND m.is_filled
        AND m.file = pg_relation_filenode(to_regclass(format('%I.%I', 'zctor', of_view)))
        AND m.epoch = (SELECT s.epoch FROM "zctor".zctor_shards s WHERE s.kind = of_kind AND s.shard = m.shard);
END
$$;


ALTER FUNCTION zctor.zctor_filled_1(of_view text, of_kind text, own_signature text) OWNER TO postgres;

--
-- Name: zctor_finish_jobs_1(bigint, text[], text[], text[], bigint[], text[], boolean[], text[], text[], bigint[], bigint[], bytea[], smallint[], bigint[], bigint[], boolean[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_finish_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], answer_kinds text[], answer_timers boolean[], answer_keys text[], answer_lanes text[], answer_ids bigint[], answer_attempts bigint[], answer_bodies bytea[], answer_shards smallint[], answer_dues bigint[], answer_periods bigint[], required boolean[]) RETURNS bigint[]
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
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
            SELECT m.tableoid, m.ctid FROM "zctor".zctor_messages m
            WHERE m.kind = u.kind AND NOT m.timer AND m.key = u.key AND m.lane = u.lane AND m.position = u.id
            FOR UPDATE SKIP LOCKED
        ) m GROUP BY m.tableoid
    LOOP
        -- A separate statement, whose snapshot has the writes of the locks' last holders.
        WITH claims AS (
            DELETE FROM "zctor".zctor_failures f
            WHERE f.id = ANY (part.ids) AND f.due = 1152921504606846976 AND abs(f.running_on) = self RETURNING f.id
        ) SELECT array_agg(c.id) INTO owned FROM claims c;
        DELETE FROM "zctor".zctor_messages m WHERE m.tableoid = part.tableoid AND m.ctid = ANY (part.ctids)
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
                WHEN "zctor".zctor_sweep_job_1(self, kinds[i], keys[i], lanes[i], ids[i]) THEN -1 ELSE -2 END;
        END LOOP;
    END IF;
    IF answer_ids IS NOT NULL THEN
        INSERT INTO "zctor".zctor_messages (kind, timer, key, lane, position, shard, id, due, period, attempts, body)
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


ALTER FUNCTION zctor.zctor_finish_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], answer_kinds text[], answer_timers boolean[], answer_keys text[], answer_lanes text[], answer_ids bigint[], answer_attempts bigint[], answer_bodies bytea[], answer_shards smallint[], answer_dues bigint[], answer_periods bigint[], required boolean[]) OWNER TO postgres;

--
-- Name: zctor_intake_1(bigint, bigint, boolean); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_intake_1(max_rows bigint, max_bytes bigint, skips_locked boolean) RETURNS TABLE(id bytea, entry bytea, clock bigint)
    LANGUAGE plpgsql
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
    IF row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_intake') THEN
        PERFORM "zctor".zctor_check_policies_1(ARRAY[E'\U00000022zctor\U00000022\U0000002Ezctor_intake']);
    END IF;
    IF skips_locked THEN
        -- Waits for the nodes' commits. Passing over their rows would change the order of tells.
        PERFORM pg_advisory_xact_lock(hashtext('zctor'), hashtext('/intake'));
        OPEN entries NO SCROLL FOR
        SELECT i.id, i.entry FROM "zctor".zctor_intake i ORDER BY i.id LIMIT max_rows FOR UPDATE SKIP LOCKED;
    ELSE
        OPEN entries NO SCROLL FOR SELECT i.id, i.entry FROM "zctor".zctor_intake i ORDER BY i.id LIMIT max_rows;
    END IF;
    WHILE max_bytes > 0 LOOP
        FETCH entries INTO id, entry;
        EXIT WHEN NOT FOUND;
        IF clock IS NULL THEN
            -- Without these rights, the page would fail the whole batch of its commit.
            IF NOT (has_table_privilege(E'\U00000022zctor\U00000022\U0000002Ezctor_intake', 'UPDATE') AND has_table_privilege(E'\U00000022zctor\U00000022\U0000002Ezctor_intake', 'DELETE')) THEN
                RAISE insufficient_privilege USING MESSAGE = 'permission denied for table zctor_intake';
            END IF;
            SELECT coalesce(max(n.clock), 0) INTO clock FROM "zctor".zctor_nodes n;
        END IF;
        RETURN NEXT;
        max_bytes := max_bytes - octet_length(entry);
    END LOOP;
    CLOSE entries;
END
$$;


ALTER FUNCTION zctor.zctor_intake_1(max_rows bigint, max_bytes bigint, skips_locked boolean) OWNER TO postgres;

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
-- Name: zctor_lock_tells_1(bigint, bigint, text[], text[], text[], bigint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_lock_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) RETURNS bigint
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    -- Other nodes find a stalled transaction by its lock on the fence.
    PERFORM FROM "zctor".zctor_nodes n WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN NULL;
    END IF;
    RETURN (
        SELECT count(*) - count(m.id) FROM (
            SELECT * FROM unnest(kinds, keys, lanes, ids) u(kind, key, lane, id)
            ORDER BY u.kind COLLATE "C", u.key COLLATE "C", u.lane COLLATE "C", u.id
        ) u LEFT JOIN LATERAL (
            SELECT m.id FROM "zctor".zctor_messages m
            WHERE m.kind = u.kind AND NOT m.timer AND m.key = u.key AND m.lane = u.lane AND m.position = u.id
            LIMIT 1 FOR UPDATE
        ) m ON true
    );
END
$$;


ALTER FUNCTION zctor.zctor_lock_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) OWNER TO postgres;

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
-- Name: zctor_peers_1(bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_peers_1(self bigint) RETURNS TABLE(process bigint, name text, address text, host text, key bytea, addresses text[], port integer, is_bridge boolean)
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET lock_timeout TO '3s'
    SET row_security TO 'on'
    AS $$
BEGIN
    RETURN QUERY SELECT n.process, n.name, n.address, n.host, k.key, k.addresses, k.port, k.is_bridge
    FROM "zctor".zctor_nodes n LEFT JOIN "zctor".zctor_node_keys k ON k.process = n.process
    WHERE NOT n.revoked
        AND (k.process IS NULL OR k.process <> self AND k.store IN (SELECT s.id FROM "zctor".zctor_store s));
    -- A node whose key is hidden would be let in without it. The query's lock keeps the policies as they were.
    IF row_security_active(E'\U00000022zctor\U00000022\U0000002Ezctor_node_keys') THEN
        PERFORM "zctor".zctor_check_policies_1(ARRAY[E'\U00000022zctor\U00000022\U0000002Ezctor_node_keys']);
    END IF;
END
$$;


ALTER FUNCTION zctor.zctor_peers_1(self bigint) OWNER TO postgres;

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
    PERFORM "zctor".zctor_lock_tells_1(
        self, from_number, array_agg(t.kind), array_agg(t.key), array_agg(t.lane), array_agg(t.id)
    ) FROM (
        SELECT * FROM unnest(kinds, timers, keys, lanes, ids)
        UNION ALL
        SELECT f.kind, f.timer, f.key, f.lane, f.id FROM "zctor".zctor_failures f WHERE f.id = ANY (deleted_ids)
    ) t(kind, timer, key, lane, id) WHERE NOT t.timer HAVING count(*) > 0;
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
-- Name: zctor_publish_key_1(bigint, text, bytea, text[], integer, boolean); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_publish_key_1(own_process bigint, own_name text, own_key bytea, own_addresses text[], own_port integer, bridges boolean) RETURNS boolean
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET lock_timeout TO '3s'
    SET row_security TO 'on'
    AS $$
BEGIN
    INSERT INTO "zctor".zctor_node_keys (process, name, key, addresses, port, is_bridge, store)
    SELECT own_process, own_name, own_key, own_addresses, own_port, bridges, min(s.id) FROM "zctor".zctor_store s
    ON CONFLICT DO NOTHING;
    DELETE FROM "zctor".zctor_node_keys WHERE process = ANY (ARRAY(
        SELECT k.process FROM "zctor".zctor_node_keys k
        WHERE k.process NOT IN (SELECT n.process FROM "zctor".zctor_nodes n)
        FOR UPDATE SKIP LOCKED
    ));
    RETURN true;
END
$$;


ALTER FUNCTION zctor.zctor_publish_key_1(own_process bigint, own_name text, own_key bytea, own_addresses text[], own_port integer, bridges boolean) OWNER TO postgres;

--
-- Name: zctor_ration_jobs_1(bigint, text[], text[], text[], bigint[], text[], boolean[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], text[], bigint, bigint[], bigint[], bigint[], bigint, text[], bigint[], bigint[], bigint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_ration_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[], if_own boolean[], seen_attempts bigint[], seen_dues bigint[], seen_runners bigint[], new_attempts bigint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], now_micros bigint, concurrencies bigint[], intervals bigint[], tolerances bigint[], lead_millis bigint, quota_ids text[], quota_jobs bigint[], quota_ends bigint[], quota_horizons bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
DECLARE
    verdicts bigint[] := array_fill(-2, ARRAY[cardinality(ids)]);
    now_millis bigint := now_micros / 1000 - lead_millis;
    latest bigint := now_micros + intervals[1] + tolerances[1] + 60000000;
    expected bigint := now_micros;
    is_locked boolean := NOT pg_try_advisory_xact_lock(hashtext('zctor'), hashtext(kinds[1] || '/limits'));
    shares_rate boolean;
    is_repeated boolean;
    stored record;
    counted record;
    windows bytea[];
    -- The starts that the fullest quota allows, and the time at which its oldest start stops counting.
    allowed bigint;
    frees_at bigint;
    begun bigint := 0;
BEGIN
    FOR q IN 1..cardinality(quota_ids) LOOP
        EXIT WHEN is_locked;
        -- Another node may be purging the receipt.
        SELECT r.digest, r.reply INTO stored FROM "zctor".zctor_receipts r
        WHERE r.kind = kinds[1] AND r.key = '' AND r.id = quota_ids[q] FOR UPDATE SKIP LOCKED;
        is_locked := NOT FOUND AND EXISTS (
            SELECT FROM "zctor".zctor_receipts r WHERE r.kind = kinds[1] AND r.key = '' AND r.id = quota_ids[q]
        );
        windows[q] := stored.reply;
        IF stored.digest BETWEEN expected AND latest THEN
            expected := stored.digest;
        END IF;
        SELECT quota_jobs[q] - coalesce(sum(w.starts), 0) AS rest, min(w.ends_at) AS first_end INTO counted
        FROM "zctor".zctor_window_1(windows[q], now_millis, quota_horizons[q]) w;
        IF allowed IS NULL OR counted.rest < allowed THEN
            allowed := counted.rest;
            frees_at := coalesce(counted.first_end, quota_ends[q]);
        END IF;
    END LOOP;
    shares_rate := NOT EXISTS (
        SELECT FROM "zctor".zctor_receipts r
        WHERE r.kind = kinds[1] AND r.key = '' AND r.id = '#rate' AND r.digest > latest
    );

    FOR i IN 1..cardinality(ids) LOOP
        -- A claim whose verdict was lost has been counted.
        is_repeated := (
            SELECT f.due = 1152921504606846976 AND f.running_on = self FROM "zctor".zctor_failures f WHERE f.id = ids[i]
        ) IS TRUE;
        IF NOT is_repeated THEN
            CONTINUE WHEN is_locked;
            verdicts[i] := CASE WHEN begun >= allowed THEN frees_at + lead_millis
                WHEN expected - tolerances[1] > now_micros THEN (expected - tolerances[1] + 999) / 1000 END;
            CONTINUE WHEN verdicts[i] IS NOT NULL;
        END IF;
        verdicts[i] := ("zctor".zctor_change_jobs_1(
            self, kinds[i:i], keys[i:i], lanes[i:i], ids[i:i], actions[i:i],
            if_own[i:i], seen_attempts[i:i], seen_dues[i:i], seen_runners[i:i],
            new_attempts[i:i], dues[i:i], schedules[i:i], first_attempts[i:i],
            crash_counts[i:i], runners[i:i], uptimes[i:i], errors[i:i],
            now_micros, concurrencies, CASE WHEN shares_rate THEN intervals END, tolerances
        ))[1];
        IF verdicts[i] = 0 AND NOT is_repeated THEN
            begun := begun + 1;
            expected := expected + intervals[1];
        END IF;
    END LOOP;

    FOR q IN 1..cardinality(quota_ids) LOOP
        EXIT WHEN begun = 0;
        INSERT INTO "zctor".zctor_receipts (kind, key, id, digest, expires, reply)
        SELECT kinds[1], '', quota_ids[q], expected, max(p.ends_at),
            string_agg(int8send(p.ends_at) || int8send(p.starts), ''::bytea)
        FROM (
            SELECT w.ends_at, sum(w.starts)::bigint AS starts FROM (
                SELECT * FROM "zctor".zctor_window_1(windows[q], now_millis, quota_horizons[q])
                UNION ALL SELECT quota_ends[q], begun
            ) w GROUP BY w.ends_at
        ) p
        ON CONFLICT (kind, key, id) DO UPDATE SET
            digest = excluded.digest, expires = excluded.expires, reply = excluded.reply;
    END LOOP;
    RETURN verdicts;
END
$$;


ALTER FUNCTION zctor.zctor_ration_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[], if_own boolean[], seen_attempts bigint[], seen_dues bigint[], seen_runners bigint[], new_attempts bigint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], now_micros bigint, concurrencies bigint[], intervals bigint[], tolerances bigint[], lead_millis bigint, quota_ids text[], quota_jobs bigint[], quota_ends bigint[], quota_horizons bigint[]) OWNER TO postgres;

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
-- Name: zctor_record_version_1(bigint, text, bigint, smallint[]); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_record_version_1(self bigint, own_kind text, own_version bigint, own_shards smallint[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET lock_timeout TO '50ms'
    AS $$
BEGIN
    PERFORM "zctor".zctor_begin_write_1();
    IF NOT EXISTS (SELECT FROM "zctor".zctor_nodes n WHERE n.id = self AND NOT n.revoked) THEN
        RETURN;
    END IF;
    DELETE FROM "zctor".zctor_node_versions WHERE (kind, node) IN (
        SELECT v.kind, v.node FROM "zctor".zctor_node_versions v
        WHERE v.node NOT IN (SELECT n.id FROM "zctor".zctor_nodes n WHERE NOT n.revoked)
        FOR UPDATE SKIP LOCKED
    );
    INSERT INTO "zctor".zctor_node_versions (kind, node, version) VALUES (own_kind, self, own_version)
    ON CONFLICT DO NOTHING;
    INSERT INTO "zctor".zctor_shard_versions AS v (kind, shard, version)
    SELECT own_kind, unnest(own_shards), own_version
    ON CONFLICT (kind, shard) DO UPDATE SET version = own_version WHERE v.version < own_version;
END
$$;


ALTER FUNCTION zctor.zctor_record_version_1(self bigint, own_kind text, own_version bigint, own_shards smallint[]) OWNER TO postgres;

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
-- Name: zctor_roster_3(boolean); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_roster_3(with_shards boolean) RETURNS TABLE(part text, node bigint, number bigint, moved_at bigint, clock bigint, process bigint, name text, address text, host text, kinds text[], shards smallint[], holders bigint[], epochs bigint[], server_time bigint, timeline bigint, version bigint)
    LANGUAGE plpgsql STABLE
    SET jit TO 'off'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    RETURN QUERY SELECT r.*, NULL::bigint FROM "zctor".zctor_roster_2(with_shards) r;
    IF with_shards THEN
        FOR part, name, version, node, shards IN
            SELECT 'version', v.kind, v.version, v.node, '{}' FROM "zctor".zctor_node_versions v
            UNION ALL
            SELECT 'version', v.kind, v.version, NULL, array_agg(v.shard) FROM "zctor".zctor_shard_versions v
            GROUP BY v.kind, v.version
        LOOP
            RETURN NEXT;
        END LOOP;
    END IF;
END
$$;


ALTER FUNCTION zctor.zctor_roster_3(with_shards boolean) OWNER TO postgres;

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
        SELECT f.error INTO detail FROM "zctor".zctor_failures f WHERE f.id = oldest AND f.due > late_by AND f.due <> 1152921504606846976;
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
-- Name: zctor_sweep_job_1(bigint, text, text, text, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_sweep_job_1(self bigint, of_kind text, of_key text, of_lane text, of_id bigint, OUT is_gone boolean) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '3s'
    AS $$
BEGIN
    is_gone := NOT EXISTS (
        SELECT FROM "zctor".zctor_messages m
        WHERE m.kind = of_kind AND NOT m.timer AND m.key = of_key AND m.lane = of_lane AND m.position = of_id
    );
    IF is_gone THEN
        DELETE FROM "zctor".zctor_failures d WHERE d.id = (
            SELECT f.id FROM "zctor".zctor_failures f WHERE f.id = of_id AND (
                f.due <> 1152921504606846976 OR abs(f.running_on) = self
                OR (SELECT n.revoked FROM "zctor".zctor_nodes n WHERE n.id = abs(f.running_on)) IS NOT FALSE
            ) FOR UPDATE SKIP LOCKED
        );
    END IF;
END
$$;


ALTER FUNCTION zctor.zctor_sweep_job_1(self bigint, of_kind text, of_key text, of_lane text, of_id bigint, OUT is_gone boolean) OWNER TO postgres;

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
-- Name: zctor_window_1(bytea, bigint, bigint); Type: FUNCTION; Schema: zctor; Owner: postgres
--

CREATE FUNCTION zctor.zctor_window_1(pairs bytea, now_millis bigint, horizon bigint) RETURNS TABLE(ends_at bigint, starts bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT * FROM (
        SELECT ('x' || encode(substr(pairs, place, 8), 'hex'))::bit(64)::bigint,
            ('x' || encode(substr(pairs, place + 8, 8), 'hex'))::bit(64)::bigint
        FROM generate_series(1, length(pairs) - 15, 16) place
    ) p(ends_at, starts) WHERE p.ends_at > now_millis AND p.ends_at <= horizon
$$;


ALTER FUNCTION zctor.zctor_window_1(pairs bytea, now_millis bigint, horizon bigint) OWNER TO postgres;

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
DECLARE
    part record;
BEGIN
    BEGIN
        LOCK TABLE ONLY "zctor"."orders" IN ROW EXCLUSIVE MODE NOWAIT;
    EXCEPTION WHEN lock_not_available THEN
        -- A wait delays all enums. But vacuum, which also has this weaker lock, yields only to a session that waits.
        IF NOT EXISTS (
            SELECT FROM pg_locks l
            WHERE l.relation = to_regclass(E'\U00000022zctor\U00000022\U0000002E\U00000022orders\U00000022') AND l.mode = 'ShareUpdateExclusiveLock' AND l.granted
        ) THEN
            RAISE;
        END IF;
        LOCK TABLE ONLY "zctor"."orders" IN ROW EXCLUSIVE MODE;
    END;
    IF row_security_active(E'\U00000022zctor\U00000022\U0000002E\U00000022orders\U00000022') THEN
        PERFORM "zctor".zctor_check_policies_1(ARRAY[E'\U00000022zctor\U00000022\U0000002E\U00000022orders\U00000022']);
    END IF;
    IF $1 IS NOT NULL AND (
        pg_relation_filenode(to_regclass(E'\U00000022zctor\U00000022\U0000002E\U00000022orders\U00000022')) IS NULL
        OR (SELECT c.relhassubclass FROM pg_class c WHERE c.oid = to_regclass(E'\U00000022zctor\U00000022\U0000002E\U00000022orders\U00000022'))
    ) THEN
        -- The table has partitions or heirs, and a ctid is unique only within one of them.
        FOR part IN
            SELECT r.tableoid AS id, array_agg(r.ctid) AS places FROM unnest($1, $2, $3) u(key, low, high), LATERAL (
                SELECT t.tableoid, t.ctid FROM "zctor"."orders" t WHERE t.key = u.key AND t.seq BETWEEN u.low AND u.high ORDER BY t.seq
            ) r GROUP BY r.tableoid
        LOOP
            DELETE FROM "zctor"."orders" t WHERE t.tableoid = part.id AND t.ctid = ANY (part.places);
        END LOOP;
    ELSIF $1 IS NOT NULL THEN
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
DECLARE
    part record;
BEGIN
    BEGIN
        LOCK TABLE ONLY "zctor"."steps" IN ROW EXCLUSIVE MODE NOWAIT;
    EXCEPTION WHEN lock_not_available THEN
        -- A wait delays all enums. But vacuum, which also has this weaker lock, yields only to a session that waits.
        IF NOT EXISTS (
            SELECT FROM pg_locks l
            WHERE l.relation = to_regclass(E'\U00000022zctor\U00000022\U0000002E\U00000022steps\U00000022') AND l.mode = 'ShareUpdateExclusiveLock' AND l.granted
        ) THEN
            RAISE;
        END IF;
        LOCK TABLE ONLY "zctor"."steps" IN ROW EXCLUSIVE MODE;
    END;
    IF row_security_active(E'\U00000022zctor\U00000022\U0000002E\U00000022steps\U00000022') THEN
        PERFORM "zctor".zctor_check_policies_1(ARRAY[E'\U00000022zctor\U00000022\U0000002E\U00000022steps\U00000022']);
    END IF;
    IF $1 IS NOT NULL AND (
        pg_relation_filenode(to_regclass(E'\U00000022zctor\U00000022\U0000002E\U00000022steps\U00000022')) IS NULL
        OR (SELECT c.relhassubclass FROM pg_class c WHERE c.oid = to_regclass(E'\U00000022zctor\U00000022\U0000002E\U00000022steps\U00000022'))
    ) THEN
        -- The table has partitions or heirs, and a ctid is unique only within one of them.
        FOR part IN
            SELECT r.tableoid AS id, array_agg(r.ctid) AS places FROM unnest($1, $2, $3) u(key, low, high), LATERAL (
                SELECT t.tableoid, t.ctid FROM "zctor"."steps" t WHERE t.key = u.key AND t.seq BETWEEN u.low AND u.high ORDER BY t.seq
            ) r GROUP BY r.tableoid
        LOOP
            DELETE FROM "zctor"."steps" t WHERE t.tableoid = part.id AND t.ctid = ANY (part.places);
        END LOOP;
    ELSIF $1 IS NOT NULL THEN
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
-- Name: zctor_intake; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_intake (
    id bytea DEFAULT (timestamptz_send(clock_timestamp()) || uuid_send(gen_random_uuid())) NOT NULL,
    entry bytea NOT NULL,
    CONSTRAINT zctor_intake_size CHECK ((octet_length(entry) <= (32 << 20)))
)
WITH (autovacuum_vacuum_scale_factor='0.01', autovacuum_vacuum_threshold='1000', vacuum_truncate='false', autovacuum_vacuum_cost_delay='1', autovacuum_vacuum_cost_limit='1000', vacuum_index_cleanup='true');


ALTER TABLE zctor.zctor_intake OWNER TO postgres;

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
-- Name: zctor_store; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_store (
    id text NOT NULL,
    format integer NOT NULL
);


ALTER TABLE zctor.zctor_store OWNER TO postgres;

--
-- Name: zctor_migrations; Type: VIEW; Schema: zctor; Owner: postgres
--

CREATE VIEW zctor.zctor_migrations AS
 SELECT m.number,
    m.name,
    'zctor'::text AS applied_in
   FROM ( VALUES (1,'0001_store'::text), (2,'0002_delivery'::text), (3,'0003_versions'::text), (4,'0004_operations'::text), (5,'0005_jobs'::text), (6,'0006_senders'::text), (7,'0007_node_keys'::text), (8,'0008_job_limits'::text), (9,'0009_intake'::text), (10,'0010_dead_jobs'::text)) m(number, name)
  WHERE ('zctor.zctor_store'::regclass IS NOT NULL);


ALTER TABLE zctor.zctor_migrations OWNER TO postgres;

--
-- Name: zctor_node_keys; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_node_keys (
    process bigint NOT NULL,
    name text NOT NULL,
    key bytea NOT NULL,
    addresses text[] NOT NULL,
    port integer NOT NULL,
    is_bridge boolean NOT NULL,
    store text,
    CONSTRAINT zctor_node_keys_port_check CHECK (((port >= 0) AND (port <= 65535)))
);


ALTER TABLE zctor.zctor_node_keys OWNER TO postgres;

--
-- Name: zctor_node_versions; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_node_versions (
    kind text NOT NULL COLLATE pg_catalog."C",
    node bigint NOT NULL,
    version bigint NOT NULL,
    CONSTRAINT zctor_node_versions_version_check CHECK (((version >= 0) AND (version <= '4294967295'::bigint)))
);


ALTER TABLE zctor.zctor_node_versions OWNER TO postgres;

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
-- Name: zctor_shard_versions; Type: TABLE; Schema: zctor; Owner: postgres
--

CREATE TABLE zctor.zctor_shard_versions (
    kind text NOT NULL COLLATE pg_catalog."C",
    shard smallint NOT NULL,
    version bigint NOT NULL,
    CONSTRAINT zctor_shard_versions_shard_check CHECK (((shard >= 0) AND (shard <= 255))),
    CONSTRAINT zctor_shard_versions_version_check CHECK (((version >= 0) AND (version <= '4294967295'::bigint)))
);


ALTER TABLE zctor.zctor_shard_versions OWNER TO postgres;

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
1	808350050652119040	2023-11-14 22:13:20.000001+00	4.5	t	\N	[38, 40]
\.


--
-- Data for Name: zctor_dead_letters; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body) FROM stdin;
808350050198529024	Wallet	f	ann	Wallet/é	1	1736089145906	no dead tell	\\x044e6f746504746578740a000000a9646561642074656c6c01fe01000000c0
808350050198530048	Wallet	t	é	dead	1	1736089145923	no dead timer	\\x044e6f746504746578740b000000aa646561642074696d657201fe01000000c0
808350051118091264	Printer	f	1736089146795-0b37d616b3100c00	Order/1	0	1736089147127	its deadline has passed	\\x055072696e74066e756d6265720100000005
\.


--
-- Data for Name: zctor_failures; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_failures (id, kind, timer, key, lane, shard, due, scheduled, first_attempt, crashes, running_on, uptime, error) FROM stdin;
808350051118089216	Printer	f	1736089146795-0b37d616b3100400	Order/1	186	1736089147786	-35184372088840	1736089147117	0	0	0	no paper
\.


--
-- Data for Name: zctor_intake; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_intake (id, entry) FROM stdin;
\\x0002cdf585cf76109871b81fb65c4deba7b42f774acdb1cb	\\x7b226b696e64223a224d61696c6572222c226b6579223a6e756c6c2c226964223a6e756c6c2c226b656570223a38363430303030302c226174223a6e756c6c7d0a0744656c69766572066e756d6265720100000008409c65128ae45209
\\x0002cdf585cf874d70ef16d5b9224e64bb4b9bb94634b6d4	\\x7b226b696e64223a224469617279222c226b6579223a223130222c226964223a6e756c6c2c226b656570223a38363430303030302c226174223a6e756c6c7d0a055772697465046c696e65010000000638dca7803e44a29f
\\x0002cdf585cf89cbbf365b98a25c4cfda1c048d440699a97	\\x7b226b696e64223a224469617279222c226b6579223a223130222c226964223a6e756c6c2c226b656570223a38363430303030302c226174223a6e756c6c7d0a055772697465046c696e650100000007ebdda7803e45a29f
\.


--
-- Data for Name: zctor_links; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_links (node, unreached) FROM stdin;
7744770828910076591	{}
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
Wallet	t	é	#ask-dead-ticks	0	35	808350050198532096	1152921504606846976	\N	0	\\x
Diary	f	7	Wallet/ann	808350050450433024	122	808350050450433024	0	\N	0	\\x055772697465046c696e650100000001
Diary	f	7	Wallet/ann	808350050450434048	122	808350050450434048	0	\N	0	\\x055772697465046c696e650100000002
Diary	f	7	Wallet/ann	808350050450435072	122	808350050450435072	0	\N	0	\\x055772697465046c696e650100000003
Wallet	t	ann	distant	0	128	808350050450438144	4889689146144	\N	0	\\x044e6f746504746578740a000000a9746f6f206561726c7901fe01000000c0
Wallet	t	ann	once	0	128	808350050450436096	1736089147144	\N	0	\\x044e6f7465047465787406000000a574696d657201fe01000000c0
Wallet	t	ann	periodic	0	128	808350050450437120	1736089146394	250	0	\\x044e6f7465047465787405000000a47469636b01fe01000000c0
Diary	f	8	Order/1	808350051118081024	88	808350051118081024	0	\N	0	\\x0bff73746f7265642061736b3a00000083a561736b657283a46b696e64a54f72646572a36b6579a131a46d61726bcfc7bd37719dbd6d07a8646561646c696e65c0a7616e7377657273c03700000005456e646564047374657004000000a361736b076f7574636f6d65110000009181a5456d707479cfc7bd37719dbd6d0701fe01000000c0055772697465046c696e650100000004
Mailer	f	1736089146795-0b37d616b30fec00	Order/1	808350051118083072	171	808350051118083072	0	\N	0	\\x0bff73746f7265642061736b4600000084a561736b657283a46b696e64a54f72646572a36b6579a131a46d61726bcf61fb3319d4179aa2a8646561646c696e65c0a7616e7377657273c0aa69735f747261636b6564c33700000005456e646564047374657004000000a36a6f62076f7574636f6d65110000009181a5456d707479cf61fb3319d4179aa201fe01000000c00744656c69766572066e756d6265720100000001
Mailer	f	1736089146795-0b37d616b30ff400	Order/1	808350051118085120	137	808350051118085120	0	\N	0	\\x0bff73746f7265642061736b4e00000084a561736b657283a46b696e64a54f72646572a36b6579a131a46d61726bcf8a2d0f22465aa278a8646561646c696e65cf00000472782f45aba7616e7377657273c0aa69735f747261636b6564c33e00000005456e64656404737465700b000000aa74696d656c79206a6f62076f7574636f6d65110000009181a5456d707479cf8a2d0f22465aa27801fe01000000c00744656c69766572066e756d6265720100000002
Mailer	f	1736089146795-0b37d616b30ffc00	Order/1	808350051118087168	83	808350051118087168	0	\N	0	\\x0bff73746f7265642061736b4e00000084a561736b657283a46b696e64a54f72646572a36b6579a131a46d61726bcf8ed736f90cbdcb1ba8646561646c696e65cf0000019436fa15aca7616e7377657273c0aa69735f747261636b6564c33c00000005456e646564047374657009000000a86c617465206a6f62076f7574636f6d65110000009181a5456d707479cf8ed736f90cbdcb1b01fe01000000c00744656c69766572066e756d6265720100000003
Order	t	1	#ask-808350051117057024	0	70	808350051117058048	1152921504606846976	\N	0	\\x53746f636b2f6e756c6c
Order	t	1	#ask-808350051117059072	0	70	808350051117060096	1152921504606846976	\N	0	\\x53746f636b2f6e756c6c
Order	t	1	#ask-808350051118081024	0	70	808350051118082048	1152921504606846976	\N	0	\\x44696172792f38
Order	t	1	#ask-808350051118083072	0	70	808350051118084096	1152921504606846976	\N	0	\\x4d61696c65722f313733363038393134363739352d30623337643631366233306665633030
Order	t	1	#ask-808350051118085120	0	70	808350051118086144	1152921504606846976	\N	0	\\x4d61696c65722f313733363038393134363739352d30623337643631366233306666343030
Order	t	1	#ask-808350051118087168	0	70	808350051118088192	1152921504606846976	\N	0	\\x4d61696c65722f313733363038393134363739352d30623337643631366233306666633030
Order	t	1	#ask-808350051118089216	0	70	808350051118090240	1152921504606846976	\N	0	\\x5072696e7465722f313733363038393134363739352d30623337643631366233313030343030
Order	f	1	Stock/null	808350051399681024	70	808350051399681024	0	\N	0	\\x0bff73746f7265642061736b2300000083a561736b6572c0a8646561646c696e65c0a7616e7377657273cf0b37d616b3004400000000000448656c640130090000009181a55265706c790301fe01000000c0
Order	f	1	Stock/null	808350051405825024	70	808350051405825024	0	\N	0	\\x0bff73746f7265642061736b2300000083a561736b6572c0a8646561646c696e65c0a7616e7377657273cf0b37d616b3004c00000000000448656c6401300a0000009181a64661696c65649001fe01000000c0
Printer	f	1736089146795-0b37d616b3100400	Order/1	808350051118089216	186	808350051118089216	1736089147786	\N	2	\\x0bff73746f7265642061736b4600000084a561736b657283a46b696e64a54f72646572a36b6579a131a46d61726bcf84b7266324841775a8646561646c696e65c0a7616e7377657273c0aa69735f747261636b6564c33e00000005456e64656404737465700b000000aa6661696c6564206a6f62076f7574636f6d65110000009181a5456d707479cf84b726632484177501fe01000000c0055072696e74066e756d6265720100000004
Exporter	f	1736089147843-0b37d616f306e800	Profile/plain	808350052191234048	198	808350052191234048	0	\N	0	\\x0bff73746f7265642061736b5800000085a561736b657283a46b696e64a750726f66696c65a36b6579a5706c61696ea46d61726bcfa7c25a5e42814596a8646561646c696e65c0a7616e7377657273c0a46e616d65a66578706f7274aa69735f747261636b6564c327000000084578706f727465640130110000009181a5456d707479cfa7c25a5e4281459601fe01000000c0064578706f7274
Inbox	f	null	Profile/plain	808350052191233024	123	808350052191233024	0	\N	0	\\x04506f737404636172641100000082a473697a6506da00067374616d7073000969735f757267656e7401000000c203fe000101000000c0
Profile	t	plain	#ask-808350052191234048	0	40	808350052191235072	1152921504606846976	\N	0	\\x4578706f727465722f313733363038393134373834332d30623337643631366633303665383030
Sms	f	1736089147843-0b37d616f306f400	Profile/plain	808350052191237120	28	808350052191237120	0	\N	0	\\x0744656c69766572
Fax	f	1736089148751-0b37d6172a726400	store.job	808350053121025024	124	808350053121025024	0	\N	0	\\x0744656c69766572
Mailer	f	1736089148821-0b37d6172eb82400	store.job	808350053192705024	48	808350053192705024	0	\N	0	\\x0744656c69766572066e756d6265720100000006
Mailer	t	1736089148844-0b37d617301f8400	store.job	0	224	808350053216257024	1736089149845	\N	0	\\x0744656c69766572066e756d6265720100000007
Diary	f	9	store.tell-0	808350053223425024	108	808350053223425024	0	\N	0	\\x055772697465046c696e650100000005
\.


--
-- Data for Name: zctor_node_keys; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_node_keys (process, name, key, addresses, port, is_bridge, store) FROM stdin;
2858028326674132834	vm-21755-3cf2	\\x302a300506032b6570032100837f7bfbb9b0dea4f503814c7ae7c7ae909412e93d085fd052a52540def8bde3	{}	38937	f	b5e01ba3cb6944e28e033bb0516e0842
285069525729832802	vm-21755-e19f	\\x302a300506032b65700321006a54cfb010f8293d0c4bd36fd44e307dd080e28546a1e245f3598b0f6e18be92	{}	46707	f	b5e01ba3cb6944e28e033bb0516e0842
447616618838257506	vm-21755-68c7	\\x302a300506032b6570032100e46123779f80a6403f0acf24645fb8ace9d49f5bf0a2d3e1098839c506e699f4	{}	35417	f	b5e01ba3cb6944e28e033bb0516e0842
4036267659861061474	vm-21755-8b52	\\x302a300506032b65700321004fb009a4bf45503c8d574ab93827f13df5efffe00494b1ac7a9891f33ce40507	{}	41549	f	b5e01ba3cb6944e28e033bb0516e0842
9113088402326712162	vm-21755-e588	\\x302a300506032b6570032100d3587ba0e33b2534346acdd8ecc587033e42b1504e1b1eab87a45f24a2082ba5	{}	43327	f	b5e01ba3cb6944e28e033bb0516e0842
3452900537700872034	vm-21755-1681	\\x302a300506032b65700321007b29c996ed11b1ba2e8b56f57539802404b4c036d49addfb8fa4500d9166c5ab	{}	37907	f	b5e01ba3cb6944e28e033bb0516e0842
4886156733990989666	vm-21755-f4f4	\\x302a300506032b6570032100e8ee5d95dd550d3da59ee92c9b7676ee35d22ed88044d07d39daf3b7cec8cf67	{}	42709	f	b5e01ba3cb6944e28e033bb0516e0842
\.


--
-- Data for Name: zctor_node_versions; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_node_versions (kind, node, version) FROM stdin;
Wallet	7678911144183766753	2
\.


--
-- Data for Name: zctor_nodes; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_nodes (id, commit_number, clock, moved_at, process, slot, revoked, revoked_at, name, address, host, kinds) FROM stdin;
8651530919424204780	6	789404346795012	6	447616618838257506	0	t	2025-01-05 14:59:06.887912+00	vm-21755-68c7	127.0.0.1:35417	vm	{}
7678911144183766753	3	789404346143007	3	285069525729832802	0	t	2025-01-05 14:59:06.177842+00	vm-21755-e19f	127.0.0.1:46707	vm	{}
7606220767668610140	3	789404348209528	3	3452900537700872034	0	t	2025-01-05 14:59:08.470028+00	vm-21755-1681	127.0.0.1:37907	vm	{}
8116032039545575006	10	789404347843006	10	9113088402326712162	0	t	2025-01-05 14:59:08.049665+00	vm-21755-e588	127.0.0.1:43327	vm	{}
1336304999348108708	10	789404347076002	10	4036267659861061474	0	t	2025-01-05 14:59:07.482192+00	vm-21755-8b52	127.0.0.1:41549	vm	{}
8547436342330330604	10	789404345897005	10	2858028326674132834	0	t	2025-01-05 14:59:05.961435+00	vm-21755-3cf2	127.0.0.1:38937	vm	{}
7744770828910076591	12	789404348851002	12	4886156733990989666	0	t	2025-01-05 14:59:08.925921+00	vm-21755-f4f4	127.0.0.1:42709	vm	{}
\.


--
-- Data for Name: zctor_receipts; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_receipts (kind, key, id, digest, expires, reply) FROM stdin;
Wallet	ann	paid	3106792285869415996	4889689145870	\\x0046c1
Wallet	ann	refused	7897611904022627862	4889689145881	\\x0190c1
Profile	plain	visit	8367273386040715997	4889689147823	\\x0001c1cc302a6de44ff7564a1eeb74a6b23390
Sms		#rate	5078905147872001	5078905260000	\\x
Fax		#rate	1736089148802401	1736089260000	\\x
Fax		#rate-3153600000000	1736089148802401	4919616000000	\\x000004796ff6d0000000000000000001
Mailer		mail	808350053192705024	4889689148821	\\x
Diary	9	line	808350053223425024	4889689148851	\\x
\.


--
-- Data for Name: zctor_shard_versions; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_shard_versions (kind, shard, version) FROM stdin;
Wallet	0	2
Wallet	1	2
Wallet	2	2
Wallet	3	2
Wallet	4	2
Wallet	5	2
Wallet	6	2
Wallet	7	2
Wallet	8	2
Wallet	9	2
Wallet	10	2
Wallet	11	2
Wallet	12	2
Wallet	13	2
Wallet	14	2
Wallet	15	2
Wallet	16	2
Wallet	17	2
Wallet	18	2
Wallet	19	2
Wallet	20	2
Wallet	21	2
Wallet	22	2
Wallet	23	2
Wallet	24	2
Wallet	25	2
Wallet	26	2
Wallet	27	2
Wallet	28	2
Wallet	29	2
Wallet	30	2
Wallet	31	2
Wallet	32	2
Wallet	33	2
Wallet	34	2
Wallet	35	2
Wallet	36	2
Wallet	37	2
Wallet	38	2
Wallet	39	2
Wallet	40	2
Wallet	41	2
Wallet	42	2
Wallet	43	2
Wallet	44	2
Wallet	45	2
Wallet	46	2
Wallet	47	2
Wallet	48	2
Wallet	49	2
Wallet	50	2
Wallet	51	2
Wallet	52	2
Wallet	53	2
Wallet	54	2
Wallet	55	2
Wallet	56	2
Wallet	57	2
Wallet	58	2
Wallet	59	2
Wallet	60	2
Wallet	61	2
Wallet	62	2
Wallet	63	2
Wallet	64	2
Wallet	65	2
Wallet	66	2
Wallet	67	2
Wallet	68	2
Wallet	69	2
Wallet	70	2
Wallet	71	2
Wallet	72	2
Wallet	73	2
Wallet	74	2
Wallet	75	2
Wallet	76	2
Wallet	77	2
Wallet	78	2
Wallet	79	2
Wallet	80	2
Wallet	81	2
Wallet	82	2
Wallet	83	2
Wallet	84	2
Wallet	85	2
Wallet	86	2
Wallet	87	2
Wallet	88	2
Wallet	89	2
Wallet	90	2
Wallet	91	2
Wallet	92	2
Wallet	93	2
Wallet	94	2
Wallet	95	2
Wallet	96	2
Wallet	97	2
Wallet	98	2
Wallet	99	2
Wallet	100	2
Wallet	101	2
Wallet	102	2
Wallet	103	2
Wallet	104	2
Wallet	105	2
Wallet	106	2
Wallet	107	2
Wallet	108	2
Wallet	109	2
Wallet	110	2
Wallet	111	2
Wallet	112	2
Wallet	113	2
Wallet	114	2
Wallet	115	2
Wallet	116	2
Wallet	117	2
Wallet	118	2
Wallet	119	2
Wallet	120	2
Wallet	121	2
Wallet	122	2
Wallet	123	2
Wallet	124	2
Wallet	125	2
Wallet	126	2
Wallet	127	2
Wallet	128	2
Wallet	129	2
Wallet	130	2
Wallet	131	2
Wallet	132	2
Wallet	133	2
Wallet	134	2
Wallet	135	2
Wallet	136	2
Wallet	137	2
Wallet	138	2
Wallet	139	2
Wallet	140	2
Wallet	141	2
Wallet	142	2
Wallet	143	2
Wallet	144	2
Wallet	145	2
Wallet	146	2
Wallet	147	2
Wallet	148	2
Wallet	149	2
Wallet	150	2
Wallet	151	2
Wallet	152	2
Wallet	153	2
Wallet	154	2
Wallet	155	2
Wallet	156	2
Wallet	157	2
Wallet	158	2
Wallet	159	2
Wallet	160	2
Wallet	161	2
Wallet	162	2
Wallet	163	2
Wallet	164	2
Wallet	165	2
Wallet	166	2
Wallet	167	2
Wallet	168	2
Wallet	169	2
Wallet	170	2
Wallet	171	2
Wallet	172	2
Wallet	173	2
Wallet	174	2
Wallet	175	2
Wallet	176	2
Wallet	177	2
Wallet	178	2
Wallet	179	2
Wallet	180	2
Wallet	181	2
Wallet	182	2
Wallet	183	2
Wallet	184	2
Wallet	185	2
Wallet	186	2
Wallet	187	2
Wallet	188	2
Wallet	189	2
Wallet	190	2
Wallet	191	2
Wallet	192	2
Wallet	193	2
Wallet	194	2
Wallet	195	2
Wallet	196	2
Wallet	197	2
Wallet	198	2
Wallet	199	2
Wallet	200	2
Wallet	201	2
Wallet	202	2
Wallet	203	2
Wallet	204	2
Wallet	205	2
Wallet	206	2
Wallet	207	2
Wallet	208	2
Wallet	209	2
Wallet	210	2
Wallet	211	2
Wallet	212	2
Wallet	213	2
Wallet	214	2
Wallet	215	2
Wallet	216	2
Wallet	217	2
Wallet	218	2
Wallet	219	2
Wallet	220	2
Wallet	221	2
Wallet	222	2
Wallet	223	2
Wallet	224	2
Wallet	225	2
Wallet	226	2
Wallet	227	2
Wallet	228	2
Wallet	229	2
Wallet	230	2
Wallet	231	2
Wallet	232	2
Wallet	233	2
Wallet	234	2
Wallet	235	2
Wallet	236	2
Wallet	237	2
Wallet	238	2
Wallet	239	2
Wallet	240	2
Wallet	241	2
Wallet	242	2
Wallet	243	2
Wallet	244	2
Wallet	245	2
Wallet	246	2
Wallet	247	2
Wallet	248	2
Wallet	249	2
Wallet	250	2
Wallet	251	2
Wallet	252	2
Wallet	253	2
Wallet	254	2
Wallet	255	2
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
Wallet	64	0	2
Wallet	65	0	2
Wallet	66	0	2
Wallet	131	0	2
Wallet	132	0	2
Wallet	133	0	2
Wallet	198	0	2
Wallet	199	0	2
Wallet	200	0	2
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
Order	120	0	1
Order	121	0	1
Order	122	0	1
Order	123	0	1
Order	124	0	1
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
Stock	0	0	1
Stock	1	0	1
Stock	2	0	1
Stock	3	0	1
Stock	4	0	1
Stock	5	0	1
Order	73	0	1
Order	74	0	1
Order	75	0	1
Order	76	0	1
Order	77	0	1
Order	151	0	1
Order	152	0	1
Order	153	0	1
Order	154	0	1
Order	155	0	1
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
Stock	6	0	1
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
Stock	80	0	1
Stock	81	0	1
Stock	82	0	1
Stock	83	0	1
Stock	84	0	1
Stock	85	0	1
Stock	86	0	1
Stock	87	0	1
Stock	88	0	1
Stock	89	0	1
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
Stock	158	0	1
Stock	159	0	1
Stock	160	0	1
Stock	161	0	1
Stock	162	0	1
Stock	163	0	1
Stock	164	0	1
Stock	165	0	1
Stock	166	0	1
Stock	167	0	1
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
Stock	236	0	1
Stock	237	0	1
Stock	238	0	1
Stock	239	0	1
Stock	240	0	1
Stock	241	0	1
Stock	242	0	1
Stock	243	0	1
Stock	244	0	1
Stock	245	0	1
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
Stock	251	0	1
Stock	252	0	1
Stock	253	0	1
Stock	254	0	1
Stock	255	0	1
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
Printer	105	0	1
Printer	106	0	1
Printer	107	0	1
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
Printer	172	0	1
Printer	173	0	1
Printer	174	0	1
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
Printer	123	0	1
Printer	124	0	1
Printer	125	0	1
Printer	190	0	1
Printer	191	0	1
Printer	192	0	1
Stock	90	0	1
Stock	91	0	1
Stock	92	0	1
Stock	93	0	1
Stock	94	0	1
Stock	168	0	1
Stock	169	0	1
Stock	170	0	1
Stock	171	0	1
Stock	172	0	1
Stock	246	0	1
Stock	247	0	1
Stock	248	0	1
Stock	249	0	1
Stock	250	0	1
Profile	0	0	1
Profile	1	0	1
Profile	2	0	1
Profile	3	0	1
Profile	4	0	1
Profile	5	0	1
Profile	6	0	1
Profile	7	0	1
Profile	8	0	1
Profile	9	0	1
Profile	10	0	1
Profile	11	0	1
Profile	12	0	1
Profile	13	0	1
Profile	14	0	1
Profile	15	0	1
Profile	16	0	1
Profile	17	0	1
Profile	18	0	1
Profile	19	0	1
Profile	20	0	1
Profile	21	0	1
Profile	22	0	1
Profile	23	0	1
Profile	24	0	1
Profile	25	0	1
Profile	26	0	1
Profile	27	0	1
Profile	28	0	1
Profile	29	0	1
Profile	30	0	1
Profile	31	0	1
Profile	32	0	1
Profile	33	0	1
Profile	34	0	1
Profile	35	0	1
Profile	36	0	1
Profile	37	0	1
Profile	38	0	1
Profile	39	0	1
Profile	40	0	1
Profile	41	0	1
Profile	42	0	1
Profile	43	0	1
Profile	44	0	1
Profile	45	0	1
Profile	46	0	1
Profile	47	0	1
Profile	48	0	1
Profile	49	0	1
Profile	50	0	1
Profile	51	0	1
Profile	52	0	1
Profile	53	0	1
Profile	54	0	1
Profile	55	0	1
Profile	56	0	1
Profile	57	0	1
Profile	58	0	1
Profile	59	0	1
Profile	60	0	1
Profile	61	0	1
Profile	62	0	1
Profile	63	0	1
Profile	64	0	1
Profile	65	0	1
Profile	66	0	1
Profile	67	0	1
Profile	68	0	1
Profile	69	0	1
Profile	70	0	1
Profile	71	0	1
Profile	72	0	1
Profile	73	0	1
Profile	74	0	1
Profile	75	0	1
Profile	76	0	1
Profile	77	0	1
Profile	78	0	1
Profile	79	0	1
Profile	80	0	1
Profile	81	0	1
Profile	82	0	1
Profile	83	0	1
Profile	84	0	1
Profile	85	0	1
Profile	86	0	1
Profile	87	0	1
Profile	88	0	1
Profile	89	0	1
Profile	90	0	1
Profile	91	0	1
Profile	92	0	1
Profile	93	0	1
Profile	94	0	1
Profile	95	0	1
Profile	96	0	1
Profile	97	0	1
Profile	98	0	1
Profile	99	0	1
Profile	100	0	1
Profile	101	0	1
Profile	102	0	1
Profile	103	0	1
Profile	104	0	1
Profile	105	0	1
Profile	106	0	1
Profile	107	0	1
Profile	108	0	1
Profile	109	0	1
Profile	110	0	1
Profile	111	0	1
Profile	115	0	1
Profile	116	0	1
Profile	117	0	1
Profile	118	0	1
Profile	119	0	1
Profile	120	0	1
Profile	121	0	1
Profile	122	0	1
Profile	123	0	1
Profile	124	0	1
Profile	125	0	1
Profile	126	0	1
Profile	127	0	1
Profile	128	0	1
Profile	129	0	1
Profile	130	0	1
Profile	131	0	1
Profile	132	0	1
Profile	133	0	1
Profile	134	0	1
Profile	135	0	1
Profile	136	0	1
Profile	137	0	1
Profile	138	0	1
Profile	139	0	1
Profile	140	0	1
Profile	141	0	1
Profile	142	0	1
Profile	143	0	1
Profile	144	0	1
Profile	145	0	1
Profile	146	0	1
Profile	147	0	1
Profile	148	0	1
Profile	149	0	1
Profile	150	0	1
Profile	151	0	1
Profile	152	0	1
Profile	153	0	1
Profile	154	0	1
Profile	155	0	1
Profile	156	0	1
Profile	157	0	1
Profile	158	0	1
Profile	159	0	1
Profile	160	0	1
Profile	161	0	1
Profile	162	0	1
Profile	163	0	1
Profile	164	0	1
Profile	165	0	1
Profile	166	0	1
Profile	167	0	1
Profile	168	0	1
Profile	169	0	1
Profile	170	0	1
Profile	171	0	1
Profile	172	0	1
Profile	173	0	1
Profile	174	0	1
Profile	175	0	1
Profile	176	0	1
Profile	177	0	1
Profile	178	0	1
Profile	182	0	1
Profile	183	0	1
Profile	184	0	1
Profile	185	0	1
Profile	186	0	1
Profile	187	0	1
Profile	188	0	1
Profile	189	0	1
Profile	190	0	1
Profile	191	0	1
Profile	192	0	1
Profile	193	0	1
Profile	194	0	1
Profile	195	0	1
Profile	196	0	1
Profile	197	0	1
Profile	198	0	1
Profile	199	0	1
Profile	200	0	1
Profile	201	0	1
Profile	202	0	1
Profile	203	0	1
Profile	204	0	1
Profile	205	0	1
Profile	206	0	1
Profile	207	0	1
Profile	208	0	1
Profile	209	0	1
Profile	210	0	1
Profile	211	0	1
Profile	212	0	1
Profile	213	0	1
Profile	214	0	1
Profile	215	0	1
Profile	216	0	1
Profile	217	0	1
Profile	218	0	1
Profile	219	0	1
Profile	220	0	1
Profile	221	0	1
Profile	222	0	1
Profile	223	0	1
Profile	224	0	1
Profile	225	0	1
Profile	226	0	1
Profile	227	0	1
Profile	228	0	1
Profile	229	0	1
Profile	230	0	1
Profile	231	0	1
Profile	232	0	1
Profile	233	0	1
Profile	234	0	1
Profile	235	0	1
Profile	236	0	1
Profile	237	0	1
Profile	238	0	1
Profile	239	0	1
Profile	240	0	1
Profile	241	0	1
Profile	242	0	1
Profile	243	0	1
Profile	244	0	1
Profile	245	0	1
Profile	249	0	1
Profile	250	0	1
Profile	251	0	1
Profile	252	0	1
Profile	253	0	1
Profile	254	0	1
Profile	255	0	1
Sms	0	0	1
Sms	1	0	1
Sms	2	0	1
Sms	3	0	1
Sms	4	0	1
Sms	5	0	1
Sms	6	0	1
Sms	7	0	1
Sms	8	0	1
Sms	9	0	1
Sms	10	0	1
Sms	11	0	1
Sms	12	0	1
Sms	13	0	1
Sms	14	0	1
Sms	15	0	1
Sms	16	0	1
Sms	17	0	1
Sms	18	0	1
Sms	19	0	1
Sms	20	0	1
Sms	21	0	1
Sms	22	0	1
Sms	23	0	1
Sms	24	0	1
Sms	25	0	1
Sms	26	0	1
Sms	27	0	1
Sms	28	0	1
Sms	29	0	1
Sms	30	0	1
Sms	31	0	1
Sms	32	0	1
Sms	33	0	1
Sms	34	0	1
Sms	35	0	1
Sms	36	0	1
Sms	37	0	1
Sms	38	0	1
Sms	39	0	1
Sms	40	0	1
Sms	41	0	1
Sms	42	0	1
Sms	43	0	1
Sms	44	0	1
Sms	45	0	1
Sms	46	0	1
Sms	47	0	1
Sms	48	0	1
Sms	49	0	1
Sms	50	0	1
Sms	51	0	1
Sms	52	0	1
Sms	53	0	1
Sms	54	0	1
Sms	55	0	1
Sms	56	0	1
Sms	57	0	1
Sms	58	0	1
Sms	59	0	1
Sms	60	0	1
Sms	61	0	1
Sms	62	0	1
Sms	63	0	1
Sms	64	0	1
Sms	65	0	1
Sms	66	0	1
Sms	67	0	1
Sms	68	0	1
Sms	69	0	1
Sms	70	0	1
Sms	71	0	1
Sms	72	0	1
Sms	73	0	1
Sms	74	0	1
Sms	75	0	1
Sms	76	0	1
Sms	77	0	1
Sms	78	0	1
Sms	79	0	1
Sms	80	0	1
Sms	81	0	1
Sms	82	0	1
Sms	83	0	1
Sms	84	0	1
Sms	85	0	1
Sms	86	0	1
Sms	87	0	1
Sms	88	0	1
Sms	89	0	1
Sms	90	0	1
Sms	91	0	1
Sms	92	0	1
Sms	93	0	1
Sms	94	0	1
Sms	95	0	1
Sms	96	0	1
Sms	97	0	1
Sms	98	0	1
Sms	99	0	1
Sms	100	0	1
Sms	101	0	1
Sms	102	0	1
Sms	103	0	1
Sms	104	0	1
Sms	105	0	1
Sms	106	0	1
Sms	107	0	1
Sms	108	0	1
Sms	109	0	1
Sms	110	0	1
Sms	111	0	1
Sms	112	0	1
Sms	113	0	1
Sms	114	0	1
Sms	115	0	1
Sms	116	0	1
Sms	117	0	1
Sms	118	0	1
Sms	119	0	1
Sms	120	0	1
Sms	121	0	1
Sms	122	0	1
Sms	123	0	1
Sms	124	0	1
Sms	125	0	1
Sms	126	0	1
Sms	127	0	1
Sms	128	0	1
Sms	129	0	1
Sms	130	0	1
Sms	131	0	1
Sms	132	0	1
Sms	133	0	1
Sms	134	0	1
Sms	140	0	1
Sms	141	0	1
Sms	142	0	1
Sms	143	0	1
Sms	144	0	1
Sms	145	0	1
Sms	146	0	1
Sms	147	0	1
Sms	148	0	1
Sms	149	0	1
Sms	150	0	1
Sms	151	0	1
Sms	152	0	1
Sms	153	0	1
Sms	154	0	1
Sms	155	0	1
Sms	156	0	1
Sms	157	0	1
Sms	158	0	1
Sms	159	0	1
Sms	160	0	1
Sms	161	0	1
Sms	162	0	1
Sms	163	0	1
Sms	164	0	1
Sms	165	0	1
Sms	166	0	1
Sms	167	0	1
Sms	168	0	1
Sms	169	0	1
Sms	170	0	1
Sms	171	0	1
Sms	172	0	1
Sms	173	0	1
Sms	174	0	1
Sms	175	0	1
Sms	176	0	1
Sms	177	0	1
Sms	178	0	1
Sms	179	0	1
Sms	180	0	1
Sms	181	0	1
Sms	182	0	1
Sms	183	0	1
Sms	184	0	1
Sms	185	0	1
Sms	186	0	1
Sms	187	0	1
Sms	188	0	1
Sms	189	0	1
Sms	190	0	1
Sms	191	0	1
Sms	192	0	1
Sms	193	0	1
Sms	194	0	1
Sms	195	0	1
Sms	196	0	1
Sms	197	0	1
Sms	198	0	1
Sms	199	0	1
Sms	200	0	1
Sms	201	0	1
Sms	202	0	1
Sms	203	0	1
Sms	204	0	1
Sms	205	0	1
Sms	206	0	1
Sms	207	0	1
Sms	208	0	1
Sms	209	0	1
Sms	210	0	1
Sms	211	0	1
Sms	212	0	1
Profile	112	0	1
Profile	113	0	1
Sms	218	0	1
Sms	219	0	1
Sms	220	0	1
Sms	221	0	1
Sms	222	0	1
Sms	223	0	1
Sms	224	0	1
Sms	225	0	1
Sms	226	0	1
Sms	227	0	1
Sms	228	0	1
Sms	229	0	1
Sms	230	0	1
Sms	231	0	1
Sms	232	0	1
Sms	233	0	1
Sms	234	0	1
Sms	235	0	1
Sms	236	0	1
Sms	237	0	1
Sms	238	0	1
Sms	239	0	1
Sms	240	0	1
Sms	241	0	1
Sms	242	0	1
Sms	243	0	1
Sms	244	0	1
Sms	245	0	1
Sms	246	0	1
Sms	247	0	1
Sms	248	0	1
Sms	249	0	1
Sms	250	0	1
Sms	251	0	1
Sms	252	0	1
Sms	253	0	1
Sms	254	0	1
Sms	255	0	1
Profile	114	0	1
Profile	179	0	1
Profile	180	0	1
Profile	181	0	1
Profile	246	0	1
Profile	247	0	1
Profile	248	0	1
Sms	135	0	1
Sms	136	0	1
Sms	137	0	1
Sms	138	0	1
Sms	139	0	1
Sms	213	0	1
Sms	214	0	1
Sms	215	0	1
Sms	216	0	1
Sms	217	0	1
Cart	0	0	2
Cart	1	0	2
Cart	2	0	2
Cart	3	0	2
Cart	4	0	2
Cart	5	0	2
Cart	6	0	2
Cart	7	0	2
Cart	8	0	2
Cart	9	0	2
Cart	10	0	2
Cart	11	0	2
Cart	12	0	2
Cart	13	0	2
Cart	14	0	2
Cart	15	0	2
Cart	16	0	2
Cart	17	0	2
Cart	18	0	2
Cart	19	0	2
Cart	20	0	2
Cart	21	0	2
Cart	22	0	2
Cart	23	0	2
Cart	24	0	2
Cart	25	0	2
Cart	26	0	2
Cart	27	0	2
Cart	28	0	2
Cart	29	0	2
Cart	30	0	2
Cart	31	0	2
Cart	32	0	2
Cart	33	0	2
Cart	34	0	2
Cart	35	0	2
Cart	36	0	2
Cart	37	0	2
Cart	38	0	2
Cart	39	0	2
Cart	40	0	2
Cart	41	0	2
Cart	42	0	2
Cart	43	0	2
Cart	44	0	2
Cart	45	0	2
Cart	46	0	2
Cart	47	0	2
Cart	48	0	2
Cart	49	0	2
Cart	50	0	2
Cart	51	0	2
Cart	52	0	2
Cart	53	0	2
Cart	54	0	2
Cart	55	0	2
Cart	56	0	2
Cart	57	0	2
Cart	58	0	2
Cart	59	0	2
Cart	60	0	2
Cart	61	0	2
Cart	62	0	2
Cart	63	0	2
Cart	64	0	2
Cart	65	0	2
Cart	66	0	2
Cart	67	0	2
Cart	68	0	2
Cart	69	0	2
Cart	70	0	2
Cart	71	0	2
Cart	72	0	2
Cart	73	0	2
Cart	74	0	2
Cart	75	0	2
Cart	76	0	2
Cart	77	0	2
Cart	78	0	2
Cart	79	0	2
Cart	80	0	2
Cart	81	0	2
Cart	82	0	2
Cart	83	0	2
Cart	84	0	2
Cart	85	0	2
Cart	86	0	2
Cart	87	0	2
Cart	88	0	2
Cart	89	0	2
Cart	90	0	2
Cart	91	0	2
Cart	92	0	2
Cart	93	0	2
Cart	94	0	2
Cart	95	0	2
Cart	96	0	2
Cart	97	0	2
Cart	98	0	2
Cart	99	0	2
Cart	100	0	2
Cart	101	0	2
Cart	102	0	2
Cart	103	0	2
Cart	104	0	2
Cart	105	0	2
Cart	106	0	2
Cart	107	0	2
Cart	108	0	2
Cart	109	0	2
Cart	110	0	2
Cart	111	0	2
Cart	112	0	2
Cart	113	0	2
Cart	114	0	2
Cart	115	0	2
Cart	116	0	2
Cart	117	0	2
Cart	118	0	2
Cart	119	0	2
Cart	120	0	2
Cart	121	0	2
Cart	122	0	2
Cart	123	0	2
Cart	124	0	2
Cart	125	0	2
Cart	126	0	2
Cart	127	0	2
Cart	128	0	2
Cart	129	0	2
Cart	130	0	2
Cart	131	0	2
Cart	132	0	2
Cart	138	0	2
Cart	139	0	2
Cart	140	0	2
Cart	141	0	2
Cart	142	0	2
Cart	143	0	2
Cart	144	0	2
Cart	145	0	2
Cart	146	0	2
Cart	147	0	2
Cart	148	0	2
Cart	149	0	2
Cart	150	0	2
Cart	151	0	2
Cart	152	0	2
Cart	153	0	2
Cart	154	0	2
Cart	155	0	2
Cart	156	0	2
Cart	157	0	2
Cart	158	0	2
Cart	159	0	2
Cart	160	0	2
Cart	161	0	2
Cart	162	0	2
Cart	163	0	2
Cart	164	0	2
Cart	165	0	2
Cart	166	0	2
Cart	167	0	2
Cart	168	0	2
Cart	169	0	2
Cart	170	0	2
Cart	171	0	2
Cart	172	0	2
Cart	173	0	2
Cart	174	0	2
Cart	175	0	2
Cart	176	0	2
Cart	177	0	2
Cart	178	0	2
Cart	179	0	2
Cart	180	0	2
Cart	181	0	2
Cart	182	0	2
Cart	183	0	2
Cart	184	0	2
Cart	185	0	2
Cart	186	0	2
Cart	187	0	2
Cart	188	0	2
Cart	189	0	2
Cart	190	0	2
Cart	191	0	2
Cart	192	0	2
Cart	193	0	2
Cart	194	0	2
Cart	195	0	2
Cart	196	0	2
Cart	197	0	2
Cart	198	0	2
Cart	199	0	2
Cart	200	0	2
Cart	201	0	2
Cart	202	0	2
Cart	203	0	2
Cart	204	0	2
Cart	205	0	2
Cart	206	0	2
Cart	207	0	2
Cart	208	0	2
Cart	209	0	2
Cart	210	0	2
Cart	133	0	2
Cart	134	0	2
Cart	135	0	2
Cart	136	0	2
Cart	137	0	2
Cart	211	0	2
Cart	212	0	2
Cart	213	0	2
Cart	214	0	2
Cart	215	0	2
Cart	216	0	2
Cart	217	0	2
Cart	218	0	2
Cart	219	0	2
Cart	220	0	2
Cart	221	0	2
Cart	222	0	2
Cart	223	0	2
Cart	224	0	2
Cart	225	0	2
Cart	226	0	2
Cart	227	0	2
Cart	228	0	2
Cart	229	0	2
Cart	230	0	2
Cart	231	0	2
Cart	232	0	2
Cart	233	0	2
Cart	234	0	2
Cart	235	0	2
Cart	236	0	2
Cart	237	0	2
Cart	238	0	2
Cart	239	0	2
Cart	240	0	2
Cart	241	0	2
Cart	242	0	2
Cart	243	0	2
Cart	244	0	2
Cart	245	0	2
Cart	246	0	2
Cart	247	0	2
Cart	248	0	2
Cart	249	0	2
Cart	250	0	2
Cart	251	0	2
Cart	252	0	2
Cart	253	0	2
Cart	254	0	2
Cart	255	0	2
Fax	0	0	1
Fax	1	0	1
Fax	2	0	1
Fax	3	0	1
Fax	4	0	1
Fax	5	0	1
Fax	6	0	1
Fax	7	0	1
Fax	8	0	1
Fax	9	0	1
Fax	10	0	1
Fax	11	0	1
Fax	12	0	1
Fax	13	0	1
Fax	14	0	1
Fax	15	0	1
Fax	16	0	1
Fax	17	0	1
Fax	18	0	1
Fax	19	0	1
Fax	20	0	1
Fax	21	0	1
Fax	22	0	1
Fax	23	0	1
Fax	24	0	1
Fax	25	0	1
Fax	26	0	1
Fax	27	0	1
Fax	28	0	1
Fax	29	0	1
Fax	30	0	1
Fax	31	0	1
Fax	32	0	1
Fax	33	0	1
Fax	34	0	1
Fax	35	0	1
Fax	36	0	1
Fax	37	0	1
Fax	38	0	1
Fax	39	0	1
Fax	40	0	1
Fax	41	0	1
Fax	42	0	1
Fax	43	0	1
Fax	44	0	1
Fax	45	0	1
Fax	46	0	1
Fax	47	0	1
Fax	48	0	1
Fax	49	0	1
Fax	50	0	1
Fax	51	0	1
Fax	52	0	1
Fax	53	0	1
Fax	54	0	1
Fax	55	0	1
Fax	56	0	1
Fax	57	0	1
Fax	58	0	1
Fax	59	0	1
Fax	60	0	1
Fax	61	0	1
Fax	62	0	1
Fax	63	0	1
Fax	64	0	1
Fax	65	0	1
Fax	66	0	1
Fax	67	0	1
Fax	68	0	1
Fax	69	0	1
Fax	70	0	1
Fax	71	0	1
Fax	72	0	1
Fax	73	0	1
Fax	74	0	1
Fax	75	0	1
Fax	76	0	1
Fax	77	0	1
Fax	78	0	1
Fax	79	0	1
Fax	80	0	1
Fax	81	0	1
Fax	82	0	1
Fax	83	0	1
Fax	84	0	1
Fax	85	0	1
Fax	86	0	1
Fax	87	0	1
Fax	88	0	1
Fax	89	0	1
Fax	90	0	1
Fax	91	0	1
Fax	92	0	1
Fax	93	0	1
Fax	94	0	1
Fax	95	0	1
Fax	101	0	1
Fax	102	0	1
Fax	103	0	1
Fax	104	0	1
Fax	105	0	1
Fax	106	0	1
Fax	107	0	1
Fax	108	0	1
Fax	109	0	1
Fax	110	0	1
Fax	111	0	1
Fax	112	0	1
Fax	113	0	1
Fax	114	0	1
Fax	115	0	1
Fax	116	0	1
Fax	117	0	1
Fax	118	0	1
Fax	119	0	1
Fax	120	0	1
Fax	121	0	1
Fax	122	0	1
Fax	123	0	1
Fax	124	0	1
Fax	125	0	1
Fax	126	0	1
Fax	127	0	1
Fax	128	0	1
Fax	129	0	1
Fax	130	0	1
Fax	131	0	1
Fax	132	0	1
Fax	133	0	1
Fax	134	0	1
Fax	135	0	1
Fax	136	0	1
Fax	137	0	1
Fax	138	0	1
Fax	139	0	1
Fax	140	0	1
Fax	141	0	1
Fax	142	0	1
Fax	143	0	1
Fax	144	0	1
Fax	145	0	1
Fax	146	0	1
Fax	147	0	1
Fax	148	0	1
Fax	149	0	1
Fax	150	0	1
Fax	151	0	1
Fax	152	0	1
Fax	153	0	1
Fax	154	0	1
Fax	155	0	1
Fax	156	0	1
Fax	157	0	1
Fax	158	0	1
Fax	159	0	1
Fax	160	0	1
Fax	161	0	1
Fax	162	0	1
Fax	163	0	1
Fax	164	0	1
Fax	165	0	1
Fax	166	0	1
Fax	167	0	1
Fax	168	0	1
Fax	169	0	1
Fax	170	0	1
Fax	171	0	1
Fax	172	0	1
Fax	173	0	1
Fax	179	0	1
Fax	180	0	1
Fax	181	0	1
Fax	182	0	1
Fax	183	0	1
Fax	184	0	1
Fax	185	0	1
Fax	186	0	1
Fax	187	0	1
Fax	188	0	1
Fax	189	0	1
Fax	190	0	1
Fax	191	0	1
Fax	192	0	1
Fax	193	0	1
Fax	194	0	1
Fax	195	0	1
Fax	196	0	1
Fax	197	0	1
Fax	198	0	1
Fax	199	0	1
Fax	200	0	1
Fax	201	0	1
Fax	202	0	1
Fax	203	0	1
Fax	204	0	1
Fax	205	0	1
Fax	206	0	1
Fax	207	0	1
Fax	208	0	1
Fax	209	0	1
Fax	210	0	1
Fax	211	0	1
Fax	212	0	1
Fax	213	0	1
Fax	214	0	1
Fax	215	0	1
Fax	216	0	1
Fax	217	0	1
Fax	218	0	1
Fax	219	0	1
Fax	220	0	1
Fax	221	0	1
Fax	222	0	1
Fax	223	0	1
Fax	224	0	1
Fax	225	0	1
Fax	226	0	1
Fax	227	0	1
Fax	228	0	1
Fax	229	0	1
Fax	230	0	1
Fax	231	0	1
Fax	232	0	1
Fax	233	0	1
Fax	234	0	1
Fax	235	0	1
Fax	236	0	1
Fax	237	0	1
Fax	238	0	1
Fax	239	0	1
Fax	240	0	1
Fax	241	0	1
Fax	242	0	1
Fax	243	0	1
Fax	244	0	1
Fax	245	0	1
Fax	246	0	1
Fax	247	0	1
Fax	248	0	1
Fax	249	0	1
Fax	250	0	1
Fax	251	0	1
Fax	252	0	1
Fax	96	0	1
Fax	97	0	1
Fax	98	0	1
Fax	99	0	1
Fax	100	0	1
Fax	174	0	1
Fax	175	0	1
Fax	176	0	1
Fax	177	0	1
Fax	178	0	1
Fax	253	0	1
Fax	254	0	1
Fax	255	0	1
\.


--
-- Data for Name: zctor_sightings; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_sightings (node, commit_number, seen_at) FROM stdin;
7744770828910076591	0	2025-01-05 14:59:08.582841+00
\.


--
-- Data for Name: zctor_states; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_states (kind, key, version, state) FROM stdin;
Wallet	ann	2	{"cents":65,"tier":"Plain"}\t
Wallet	gold	2	{"cents":100,"tier":"Gold"}\t
Wallet	é	2	{"cents":100,"tier":"Plain"}\t
Order	1	1	{"customer":"ann"}\t
Stock	null	1	{"free":3}
Profile	plain	1	{"visits":2,"points":0\t}
Profile	rich	1	{"visits":1,"points":5}
Cart	null	1	{"items":2,"coupon":"C-1"}\t
\.


--
-- Data for Name: zctor_store; Type: TABLE DATA; Schema: zctor; Owner: postgres
--

COPY zctor.zctor_store (id, format) FROM stdin;
b5e01ba3cb6944e28e033bb0516e0842	1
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
orders	0	1	version 1 of (customer text)	f	16627
orders	1	1	version 1 of (customer text)	f	16627
orders	2	1	version 1 of (customer text)	f	16627
orders	3	1	version 1 of (customer text)	f	16627
orders	4	1	version 1 of (customer text)	f	16627
orders	5	1	version 1 of (customer text)	f	16627
orders	6	1	version 1 of (customer text)	f	16627
orders	7	1	version 1 of (customer text)	f	16627
orders	8	1	version 1 of (customer text)	f	16627
orders	9	1	version 1 of (customer text)	f	16627
orders	10	1	version 1 of (customer text)	f	16627
orders	11	1	version 1 of (customer text)	f	16627
orders	12	1	version 1 of (customer text)	f	16627
orders	13	1	version 1 of (customer text)	f	16627
orders	14	1	version 1 of (customer text)	f	16627
orders	15	1	version 1 of (customer text)	f	16627
orders	16	1	version 1 of (customer text)	f	16627
orders	17	1	version 1 of (customer text)	f	16627
orders	18	1	version 1 of (customer text)	f	16627
orders	19	1	version 1 of (customer text)	f	16627
orders	20	1	version 1 of (customer text)	f	16627
orders	21	1	version 1 of (customer text)	f	16627
orders	22	1	version 1 of (customer text)	f	16627
orders	23	1	version 1 of (customer text)	f	16627
orders	24	1	version 1 of (customer text)	f	16627
orders	25	1	version 1 of (customer text)	f	16627
orders	26	1	version 1 of (customer text)	f	16627
orders	27	1	version 1 of (customer text)	f	16627
orders	28	1	version 1 of (customer text)	f	16627
orders	29	1	version 1 of (customer text)	f	16627
orders	30	1	version 1 of (customer text)	f	16627
orders	31	1	version 1 of (customer text)	f	16627
orders	32	1	version 1 of (customer text)	f	16627
orders	33	1	version 1 of (customer text)	f	16627
orders	34	1	version 1 of (customer text)	f	16627
orders	35	1	version 1 of (customer text)	f	16627
orders	36	1	version 1 of (customer text)	f	16627
orders	37	1	version 1 of (customer text)	f	16627
orders	38	1	version 1 of (customer text)	f	16627
orders	39	1	version 1 of (customer text)	f	16627
orders	40	1	version 1 of (customer text)	f	16627
orders	41	1	version 1 of (customer text)	f	16627
orders	42	1	version 1 of (customer text)	f	16627
orders	43	1	version 1 of (customer text)	f	16627
orders	44	1	version 1 of (customer text)	f	16627
orders	45	1	version 1 of (customer text)	f	16627
orders	46	1	version 1 of (customer text)	f	16627
orders	47	1	version 1 of (customer text)	f	16627
orders	48	1	version 1 of (customer text)	f	16627
orders	49	1	version 1 of (customer text)	f	16627
orders	50	1	version 1 of (customer text)	f	16627
orders	51	1	version 1 of (customer text)	f	16627
orders	52	1	version 1 of (customer text)	f	16627
orders	53	1	version 1 of (customer text)	f	16627
orders	54	1	version 1 of (customer text)	f	16627
orders	55	1	version 1 of (customer text)	f	16627
orders	56	1	version 1 of (customer text)	f	16627
orders	57	1	version 1 of (customer text)	f	16627
orders	58	1	version 1 of (customer text)	f	16627
orders	59	1	version 1 of (customer text)	f	16627
orders	60	1	version 1 of (customer text)	f	16627
orders	61	1	version 1 of (customer text)	f	16627
orders	62	1	version 1 of (customer text)	f	16627
orders	63	1	version 1 of (customer text)	f	16627
orders	64	1	version 1 of (customer text)	f	16627
orders	65	1	version 1 of (customer text)	f	16627
orders	66	1	version 1 of (customer text)	f	16627
orders	67	1	version 1 of (customer text)	f	16627
orders	68	1	version 1 of (customer text)	f	16627
orders	69	1	version 1 of (customer text)	f	16627
orders	70	1	version 1 of (customer text)	f	16627
orders	71	1	version 1 of (customer text)	f	16627
orders	72	1	version 1 of (customer text)	f	16627
orders	73	1	version 1 of (customer text)	f	16627
orders	74	1	version 1 of (customer text)	f	16627
orders	75	1	version 1 of (customer text)	f	16627
orders	76	1	version 1 of (customer text)	f	16627
orders	77	1	version 1 of (customer text)	f	16627
orders	78	1	version 1 of (customer text)	f	16627
orders	79	1	version 1 of (customer text)	f	16627
orders	80	1	version 1 of (customer text)	f	16627
orders	81	1	version 1 of (customer text)	f	16627
orders	82	1	version 1 of (customer text)	f	16627
orders	83	1	version 1 of (customer text)	f	16627
orders	84	1	version 1 of (customer text)	f	16627
orders	85	1	version 1 of (customer text)	f	16627
orders	86	1	version 1 of (customer text)	f	16627
orders	87	1	version 1 of (customer text)	f	16627
orders	88	1	version 1 of (customer text)	f	16627
orders	89	1	version 1 of (customer text)	f	16627
orders	90	1	version 1 of (customer text)	f	16627
orders	91	1	version 1 of (customer text)	f	16627
orders	92	1	version 1 of (customer text)	f	16627
orders	93	1	version 1 of (customer text)	f	16627
orders	94	1	version 1 of (customer text)	f	16627
orders	95	1	version 1 of (customer text)	f	16627
orders	96	1	version 1 of (customer text)	f	16627
orders	97	1	version 1 of (customer text)	f	16627
orders	98	1	version 1 of (customer text)	f	16627
orders	99	1	version 1 of (customer text)	f	16627
orders	100	1	version 1 of (customer text)	f	16627
orders	101	1	version 1 of (customer text)	f	16627
orders	102	1	version 1 of (customer text)	f	16627
orders	103	1	version 1 of (customer text)	f	16627
orders	104	1	version 1 of (customer text)	f	16627
orders	105	1	version 1 of (customer text)	f	16627
orders	106	1	version 1 of (customer text)	f	16627
orders	107	1	version 1 of (customer text)	f	16627
orders	108	1	version 1 of (customer text)	f	16627
orders	109	1	version 1 of (customer text)	f	16627
orders	110	1	version 1 of (customer text)	f	16627
orders	111	1	version 1 of (customer text)	f	16627
orders	112	1	version 1 of (customer text)	f	16627
orders	113	1	version 1 of (customer text)	f	16627
orders	114	1	version 1 of (customer text)	f	16627
orders	115	1	version 1 of (customer text)	f	16627
orders	116	1	version 1 of (customer text)	f	16627
orders	117	1	version 1 of (customer text)	f	16627
orders	118	1	version 1 of (customer text)	f	16627
orders	119	1	version 1 of (customer text)	f	16627
orders	120	1	version 1 of (customer text)	f	16627
orders	121	1	version 1 of (customer text)	f	16627
orders	122	1	version 1 of (customer text)	f	16627
orders	123	1	version 1 of (customer text)	f	16627
orders	124	1	version 1 of (customer text)	f	16627
orders	125	1	version 1 of (customer text)	f	16627
orders	126	1	version 1 of (customer text)	f	16627
orders	127	1	version 1 of (customer text)	f	16627
orders	128	1	version 1 of (customer text)	f	16627
orders	129	1	version 1 of (customer text)	f	16627
orders	130	1	version 1 of (customer text)	f	16627
orders	131	1	version 1 of (customer text)	f	16627
orders	132	1	version 1 of (customer text)	f	16627
orders	133	1	version 1 of (customer text)	f	16627
orders	134	1	version 1 of (customer text)	f	16627
orders	135	1	version 1 of (customer text)	f	16627
orders	136	1	version 1 of (customer text)	f	16627
orders	137	1	version 1 of (customer text)	f	16627
orders	138	1	version 1 of (customer text)	f	16627
orders	139	1	version 1 of (customer text)	f	16627
orders	140	1	version 1 of (customer text)	f	16627
orders	141	1	version 1 of (customer text)	f	16627
orders	142	1	version 1 of (customer text)	f	16627
orders	143	1	version 1 of (customer text)	f	16627
orders	144	1	version 1 of (customer text)	f	16627
orders	145	1	version 1 of (customer text)	f	16627
orders	146	1	version 1 of (customer text)	f	16627
orders	147	1	version 1 of (customer text)	f	16627
orders	148	1	version 1 of (customer text)	f	16627
orders	149	1	version 1 of (customer text)	f	16627
orders	150	1	version 1 of (customer text)	f	16627
orders	151	1	version 1 of (customer text)	f	16627
orders	152	1	version 1 of (customer text)	f	16627
orders	153	1	version 1 of (customer text)	f	16627
orders	154	1	version 1 of (customer text)	f	16627
orders	155	1	version 1 of (customer text)	f	16627
orders	156	1	version 1 of (customer text)	f	16627
orders	157	1	version 1 of (customer text)	f	16627
orders	158	1	version 1 of (customer text)	f	16627
orders	159	1	version 1 of (customer text)	f	16627
orders	160	1	version 1 of (customer text)	f	16627
orders	161	1	version 1 of (customer text)	f	16627
orders	162	1	version 1 of (customer text)	f	16627
orders	163	1	version 1 of (customer text)	f	16627
orders	164	1	version 1 of (customer text)	f	16627
orders	165	1	version 1 of (customer text)	f	16627
orders	166	1	version 1 of (customer text)	f	16627
orders	167	1	version 1 of (customer text)	f	16627
orders	168	1	version 1 of (customer text)	f	16627
orders	169	1	version 1 of (customer text)	f	16627
orders	170	1	version 1 of (customer text)	f	16627
orders	171	1	version 1 of (customer text)	f	16627
orders	172	1	version 1 of (customer text)	f	16627
orders	173	1	version 1 of (customer text)	f	16627
orders	174	1	version 1 of (customer text)	f	16627
orders	175	1	version 1 of (customer text)	f	16627
orders	176	1	version 1 of (customer text)	f	16627
orders	177	1	version 1 of (customer text)	f	16627
orders	178	1	version 1 of (customer text)	f	16627
orders	179	1	version 1 of (customer text)	f	16627
orders	180	1	version 1 of (customer text)	f	16627
orders	181	1	version 1 of (customer text)	f	16627
orders	182	1	version 1 of (customer text)	f	16627
orders	183	1	version 1 of (customer text)	f	16627
orders	184	1	version 1 of (customer text)	f	16627
orders	185	1	version 1 of (customer text)	f	16627
orders	186	1	version 1 of (customer text)	f	16627
orders	187	1	version 1 of (customer text)	f	16627
orders	188	1	version 1 of (customer text)	f	16627
orders	189	1	version 1 of (customer text)	f	16627
orders	190	1	version 1 of (customer text)	f	16627
orders	191	1	version 1 of (customer text)	f	16627
orders	192	1	version 1 of (customer text)	f	16627
orders	193	1	version 1 of (customer text)	f	16627
orders	194	1	version 1 of (customer text)	f	16627
orders	195	1	version 1 of (customer text)	f	16627
orders	196	1	version 1 of (customer text)	f	16627
orders	197	1	version 1 of (customer text)	f	16627
orders	198	1	version 1 of (customer text)	f	16627
orders	199	1	version 1 of (customer text)	f	16627
orders	200	1	version 1 of (customer text)	f	16627
orders	201	1	version 1 of (customer text)	f	16627
orders	202	1	version 1 of (customer text)	f	16627
orders	203	1	version 1 of (customer text)	f	16627
orders	204	1	version 1 of (customer text)	f	16627
orders	205	1	version 1 of (customer text)	f	16627
orders	206	1	version 1 of (customer text)	f	16627
orders	207	1	version 1 of (customer text)	f	16627
orders	208	1	version 1 of (customer text)	f	16627
orders	209	1	version 1 of (customer text)	f	16627
orders	210	1	version 1 of (customer text)	f	16627
orders	211	1	version 1 of (customer text)	f	16627
orders	212	1	version 1 of (customer text)	f	16627
orders	213	1	version 1 of (customer text)	f	16627
orders	214	1	version 1 of (customer text)	f	16627
orders	215	1	version 1 of (customer text)	f	16627
orders	216	1	version 1 of (customer text)	f	16627
orders	217	1	version 1 of (customer text)	f	16627
orders	218	1	version 1 of (customer text)	f	16627
orders	219	1	version 1 of (customer text)	f	16627
orders	220	1	version 1 of (customer text)	f	16627
orders	221	1	version 1 of (customer text)	f	16627
orders	222	1	version 1 of (customer text)	f	16627
orders	223	1	version 1 of (customer text)	f	16627
orders	224	1	version 1 of (customer text)	f	16627
orders	225	1	version 1 of (customer text)	f	16627
orders	226	1	version 1 of (customer text)	f	16627
orders	227	1	version 1 of (customer text)	f	16627
orders	228	1	version 1 of (customer text)	f	16627
orders	229	1	version 1 of (customer text)	f	16627
orders	230	1	version 1 of (customer text)	f	16627
orders	231	1	version 1 of (customer text)	f	16627
orders	232	1	version 1 of (customer text)	f	16627
orders	233	1	version 1 of (customer text)	f	16627
orders	234	1	version 1 of (customer text)	f	16627
orders	235	1	version 1 of (customer text)	f	16627
orders	236	1	version 1 of (customer text)	f	16627
orders	237	1	version 1 of (customer text)	f	16627
orders	238	1	version 1 of (customer text)	f	16627
orders	239	1	version 1 of (customer text)	f	16627
orders	240	1	version 1 of (customer text)	f	16627
orders	241	1	version 1 of (customer text)	f	16627
orders	242	1	version 1 of (customer text)	f	16627
orders	243	1	version 1 of (customer text)	f	16627
orders	244	1	version 1 of (customer text)	f	16627
orders	245	1	version 1 of (customer text)	f	16627
orders	246	1	version 1 of (customer text)	f	16627
orders	247	1	version 1 of (customer text)	f	16627
orders	248	1	version 1 of (customer text)	f	16627
orders	249	1	version 1 of (customer text)	f	16627
orders	250	1	version 1 of (customer text)	f	16627
orders	251	1	version 1 of (customer text)	f	16627
orders	252	1	version 1 of (customer text)	f	16627
orders	253	1	version 1 of (customer text)	f	16627
orders	254	1	version 1 of (customer text)	f	16627
orders	255	1	version 1 of (customer text)	f	16627
stamp of orders	0	1	version 1 of (key bigint)	f	\N
stamp of orders	1	1	version 1 of (key bigint)	f	\N
stamp of orders	2	1	version 1 of (key bigint)	f	\N
stamp of orders	3	1	version 1 of (key bigint)	f	\N
stamp of orders	4	1	version 1 of (key bigint)	f	\N
stamp of orders	5	1	version 1 of (key bigint)	f	\N
stamp of orders	6	1	version 1 of (key bigint)	f	\N
stamp of orders	7	1	version 1 of (key bigint)	f	\N
stamp of orders	8	1	version 1 of (key bigint)	f	\N
stamp of orders	9	1	version 1 of (key bigint)	f	\N
stamp of orders	10	1	version 1 of (key bigint)	f	\N
stamp of orders	11	1	version 1 of (key bigint)	f	\N
stamp of orders	12	1	version 1 of (key bigint)	f	\N
stamp of orders	13	1	version 1 of (key bigint)	f	\N
stamp of orders	14	1	version 1 of (key bigint)	f	\N
stamp of orders	15	1	version 1 of (key bigint)	f	\N
stamp of orders	16	1	version 1 of (key bigint)	f	\N
stamp of orders	17	1	version 1 of (key bigint)	f	\N
stamp of orders	18	1	version 1 of (key bigint)	f	\N
stamp of orders	19	1	version 1 of (key bigint)	f	\N
stamp of orders	20	1	version 1 of (key bigint)	f	\N
stamp of orders	21	1	version 1 of (key bigint)	f	\N
stamp of orders	22	1	version 1 of (key bigint)	f	\N
stamp of orders	23	1	version 1 of (key bigint)	f	\N
stamp of orders	24	1	version 1 of (key bigint)	f	\N
stamp of orders	25	1	version 1 of (key bigint)	f	\N
stamp of orders	26	1	version 1 of (key bigint)	f	\N
stamp of orders	27	1	version 1 of (key bigint)	f	\N
stamp of orders	28	1	version 1 of (key bigint)	f	\N
stamp of orders	29	1	version 1 of (key bigint)	f	\N
stamp of orders	30	1	version 1 of (key bigint)	f	\N
stamp of orders	31	1	version 1 of (key bigint)	f	\N
stamp of orders	32	1	version 1 of (key bigint)	f	\N
stamp of orders	33	1	version 1 of (key bigint)	f	\N
stamp of orders	34	1	version 1 of (key bigint)	f	\N
stamp of orders	35	1	version 1 of (key bigint)	f	\N
stamp of orders	36	1	version 1 of (key bigint)	f	\N
stamp of orders	37	1	version 1 of (key bigint)	f	\N
stamp of orders	38	1	version 1 of (key bigint)	f	\N
stamp of orders	39	1	version 1 of (key bigint)	f	\N
stamp of orders	40	1	version 1 of (key bigint)	f	\N
stamp of orders	41	1	version 1 of (key bigint)	f	\N
stamp of orders	42	1	version 1 of (key bigint)	f	\N
stamp of orders	43	1	version 1 of (key bigint)	f	\N
stamp of orders	44	1	version 1 of (key bigint)	f	\N
stamp of orders	45	1	version 1 of (key bigint)	f	\N
stamp of orders	46	1	version 1 of (key bigint)	f	\N
stamp of orders	47	1	version 1 of (key bigint)	f	\N
stamp of orders	48	1	version 1 of (key bigint)	f	\N
stamp of orders	49	1	version 1 of (key bigint)	f	\N
stamp of orders	50	1	version 1 of (key bigint)	f	\N
stamp of orders	51	1	version 1 of (key bigint)	f	\N
stamp of orders	52	1	version 1 of (key bigint)	f	\N
stamp of orders	53	1	version 1 of (key bigint)	f	\N
stamp of orders	54	1	version 1 of (key bigint)	f	\N
stamp of orders	55	1	version 1 of (key bigint)	f	\N
stamp of orders	56	1	version 1 of (key bigint)	f	\N
stamp of orders	57	1	version 1 of (key bigint)	f	\N
stamp of orders	58	1	version 1 of (key bigint)	f	\N
stamp of orders	59	1	version 1 of (key bigint)	f	\N
stamp of orders	60	1	version 1 of (key bigint)	f	\N
stamp of orders	61	1	version 1 of (key bigint)	f	\N
stamp of orders	62	1	version 1 of (key bigint)	f	\N
stamp of orders	63	1	version 1 of (key bigint)	f	\N
stamp of orders	64	1	version 1 of (key bigint)	f	\N
stamp of orders	65	1	version 1 of (key bigint)	f	\N
stamp of orders	66	1	version 1 of (key bigint)	f	\N
stamp of orders	67	1	version 1 of (key bigint)	f	\N
stamp of orders	68	1	version 1 of (key bigint)	f	\N
stamp of orders	69	1	version 1 of (key bigint)	f	\N
stamp of orders	70	1	version 1 of (key bigint)	f	\N
stamp of orders	71	1	version 1 of (key bigint)	f	\N
stamp of orders	72	1	version 1 of (key bigint)	f	\N
stamp of orders	73	1	version 1 of (key bigint)	f	\N
stamp of orders	74	1	version 1 of (key bigint)	f	\N
stamp of orders	75	1	version 1 of (key bigint)	f	\N
stamp of orders	76	1	version 1 of (key bigint)	f	\N
stamp of orders	77	1	version 1 of (key bigint)	f	\N
stamp of orders	78	1	version 1 of (key bigint)	f	\N
stamp of orders	79	1	version 1 of (key bigint)	f	\N
stamp of orders	80	1	version 1 of (key bigint)	f	\N
stamp of orders	81	1	version 1 of (key bigint)	f	\N
stamp of orders	82	1	version 1 of (key bigint)	f	\N
stamp of orders	83	1	version 1 of (key bigint)	f	\N
stamp of orders	84	1	version 1 of (key bigint)	f	\N
stamp of orders	85	1	version 1 of (key bigint)	f	\N
stamp of orders	86	1	version 1 of (key bigint)	f	\N
stamp of orders	87	1	version 1 of (key bigint)	f	\N
stamp of orders	88	1	version 1 of (key bigint)	f	\N
stamp of orders	89	1	version 1 of (key bigint)	f	\N
stamp of orders	90	1	version 1 of (key bigint)	f	\N
stamp of orders	91	1	version 1 of (key bigint)	f	\N
stamp of orders	92	1	version 1 of (key bigint)	f	\N
stamp of orders	93	1	version 1 of (key bigint)	f	\N
stamp of orders	94	1	version 1 of (key bigint)	f	\N
stamp of orders	95	1	version 1 of (key bigint)	f	\N
stamp of orders	96	1	version 1 of (key bigint)	f	\N
stamp of orders	97	1	version 1 of (key bigint)	f	\N
stamp of orders	98	1	version 1 of (key bigint)	f	\N
stamp of orders	99	1	version 1 of (key bigint)	f	\N
stamp of orders	100	1	version 1 of (key bigint)	f	\N
stamp of orders	101	1	version 1 of (key bigint)	f	\N
stamp of orders	102	1	version 1 of (key bigint)	f	\N
stamp of orders	103	1	version 1 of (key bigint)	f	\N
stamp of orders	104	1	version 1 of (key bigint)	f	\N
stamp of orders	105	1	version 1 of (key bigint)	f	\N
stamp of orders	106	1	version 1 of (key bigint)	f	\N
stamp of orders	107	1	version 1 of (key bigint)	f	\N
stamp of orders	108	1	version 1 of (key bigint)	f	\N
stamp of orders	109	1	version 1 of (key bigint)	f	\N
stamp of orders	110	1	version 1 of (key bigint)	f	\N
stamp of orders	111	1	version 1 of (key bigint)	f	\N
stamp of orders	112	1	version 1 of (key bigint)	f	\N
stamp of orders	113	1	version 1 of (key bigint)	f	\N
stamp of orders	114	1	version 1 of (key bigint)	f	\N
stamp of orders	115	1	version 1 of (key bigint)	f	\N
stamp of orders	116	1	version 1 of (key bigint)	f	\N
stamp of orders	117	1	version 1 of (key bigint)	f	\N
stamp of orders	118	1	version 1 of (key bigint)	f	\N
stamp of orders	119	1	version 1 of (key bigint)	f	\N
stamp of orders	120	1	version 1 of (key bigint)	f	\N
stamp of orders	121	1	version 1 of (key bigint)	f	\N
stamp of orders	122	1	version 1 of (key bigint)	f	\N
stamp of orders	123	1	version 1 of (key bigint)	f	\N
stamp of orders	124	1	version 1 of (key bigint)	f	\N
stamp of orders	125	1	version 1 of (key bigint)	f	\N
stamp of orders	126	1	version 1 of (key bigint)	f	\N
stamp of orders	127	1	version 1 of (key bigint)	f	\N
stamp of orders	128	1	version 1 of (key bigint)	f	\N
stamp of orders	129	1	version 1 of (key bigint)	f	\N
stamp of orders	130	1	version 1 of (key bigint)	f	\N
stamp of orders	131	1	version 1 of (key bigint)	f	\N
stamp of orders	132	1	version 1 of (key bigint)	f	\N
stamp of orders	133	1	version 1 of (key bigint)	f	\N
stamp of orders	134	1	version 1 of (key bigint)	f	\N
stamp of orders	135	1	version 1 of (key bigint)	f	\N
stamp of orders	136	1	version 1 of (key bigint)	f	\N
stamp of orders	137	1	version 1 of (key bigint)	f	\N
stamp of orders	138	1	version 1 of (key bigint)	f	\N
stamp of orders	139	1	version 1 of (key bigint)	f	\N
stamp of orders	140	1	version 1 of (key bigint)	f	\N
stamp of orders	141	1	version 1 of (key bigint)	f	\N
stamp of orders	142	1	version 1 of (key bigint)	f	\N
stamp of orders	143	1	version 1 of (key bigint)	f	\N
stamp of orders	144	1	version 1 of (key bigint)	f	\N
stamp of orders	145	1	version 1 of (key bigint)	f	\N
stamp of orders	146	1	version 1 of (key bigint)	f	\N
stamp of orders	147	1	version 1 of (key bigint)	f	\N
stamp of orders	148	1	version 1 of (key bigint)	f	\N
stamp of orders	149	1	version 1 of (key bigint)	f	\N
stamp of orders	150	1	version 1 of (key bigint)	f	\N
stamp of orders	151	1	version 1 of (key bigint)	f	\N
stamp of orders	152	1	version 1 of (key bigint)	f	\N
stamp of orders	153	1	version 1 of (key bigint)	f	\N
stamp of orders	154	1	version 1 of (key bigint)	f	\N
stamp of orders	155	1	version 1 of (key bigint)	f	\N
stamp of orders	156	1	version 1 of (key bigint)	f	\N
stamp of orders	157	1	version 1 of (key bigint)	f	\N
stamp of orders	158	1	version 1 of (key bigint)	f	\N
stamp of orders	159	1	version 1 of (key bigint)	f	\N
stamp of orders	160	1	version 1 of (key bigint)	f	\N
stamp of orders	161	1	version 1 of (key bigint)	f	\N
stamp of orders	162	1	version 1 of (key bigint)	f	\N
stamp of orders	163	1	version 1 of (key bigint)	f	\N
stamp of orders	164	1	version 1 of (key bigint)	f	\N
stamp of orders	165	1	version 1 of (key bigint)	f	\N
stamp of orders	166	1	version 1 of (key bigint)	f	\N
stamp of orders	167	1	version 1 of (key bigint)	f	\N
stamp of orders	168	1	version 1 of (key bigint)	f	\N
stamp of orders	169	1	version 1 of (key bigint)	f	\N
stamp of orders	170	1	version 1 of (key bigint)	f	\N
stamp of orders	171	1	version 1 of (key bigint)	f	\N
stamp of orders	172	1	version 1 of (key bigint)	f	\N
stamp of orders	173	1	version 1 of (key bigint)	f	\N
stamp of orders	174	1	version 1 of (key bigint)	f	\N
stamp of orders	175	1	version 1 of (key bigint)	f	\N
stamp of orders	176	1	version 1 of (key bigint)	f	\N
stamp of orders	177	1	version 1 of (key bigint)	f	\N
stamp of orders	178	1	version 1 of (key bigint)	f	\N
stamp of orders	179	1	version 1 of (key bigint)	f	\N
stamp of orders	180	1	version 1 of (key bigint)	f	\N
stamp of orders	181	1	version 1 of (key bigint)	f	\N
stamp of orders	182	1	version 1 of (key bigint)	f	\N
stamp of orders	183	1	version 1 of (key bigint)	f	\N
stamp of orders	184	1	version 1 of (key bigint)	f	\N
stamp of orders	185	1	version 1 of (key bigint)	f	\N
stamp of orders	186	1	version 1 of (key bigint)	f	\N
stamp of orders	187	1	version 1 of (key bigint)	f	\N
stamp of orders	188	1	version 1 of (key bigint)	f	\N
stamp of orders	189	1	version 1 of (key bigint)	f	\N
stamp of orders	190	1	version 1 of (key bigint)	f	\N
stamp of orders	191	1	version 1 of (key bigint)	f	\N
stamp of orders	192	1	version 1 of (key bigint)	f	\N
stamp of orders	193	1	version 1 of (key bigint)	f	\N
stamp of orders	194	1	version 1 of (key bigint)	f	\N
stamp of orders	195	1	version 1 of (key bigint)	f	\N
stamp of orders	196	1	version 1 of (key bigint)	f	\N
stamp of orders	197	1	version 1 of (key bigint)	f	\N
stamp of orders	198	1	version 1 of (key bigint)	f	\N
stamp of orders	199	1	version 1 of (key bigint)	f	\N
stamp of orders	200	1	version 1 of (key bigint)	f	\N
stamp of orders	201	1	version 1 of (key bigint)	f	\N
stamp of orders	202	1	version 1 of (key bigint)	f	\N
stamp of orders	203	1	version 1 of (key bigint)	f	\N
stamp of orders	204	1	version 1 of (key bigint)	f	\N
stamp of orders	205	1	version 1 of (key bigint)	f	\N
stamp of orders	206	1	version 1 of (key bigint)	f	\N
stamp of orders	207	1	version 1 of (key bigint)	f	\N
stamp of orders	208	1	version 1 of (key bigint)	f	\N
stamp of orders	209	1	version 1 of (key bigint)	f	\N
stamp of orders	210	1	version 1 of (key bigint)	f	\N
stamp of orders	211	1	version 1 of (key bigint)	f	\N
stamp of orders	212	1	version 1 of (key bigint)	f	\N
stamp of orders	213	1	version 1 of (key bigint)	f	\N
stamp of orders	214	1	version 1 of (key bigint)	f	\N
stamp of orders	215	1	version 1 of (key bigint)	f	\N
stamp of orders	216	1	version 1 of (key bigint)	f	\N
stamp of orders	217	1	version 1 of (key bigint)	f	\N
stamp of orders	218	1	version 1 of (key bigint)	f	\N
stamp of orders	219	1	version 1 of (key bigint)	f	\N
stamp of orders	220	1	version 1 of (key bigint)	f	\N
stamp of orders	221	1	version 1 of (key bigint)	f	\N
stamp of orders	222	1	version 1 of (key bigint)	f	\N
stamp of orders	223	1	version 1 of (key bigint)	f	\N
stamp of orders	224	1	version 1 of (key bigint)	f	\N
stamp of orders	225	1	version 1 of (key bigint)	f	\N
stamp of orders	226	1	version 1 of (key bigint)	f	\N
stamp of orders	227	1	version 1 of (key bigint)	f	\N
stamp of orders	228	1	version 1 of (key bigint)	f	\N
stamp of orders	229	1	version 1 of (key bigint)	f	\N
stamp of orders	230	1	version 1 of (key bigint)	f	\N
stamp of orders	231	1	version 1 of (key bigint)	f	\N
stamp of orders	232	1	version 1 of (key bigint)	f	\N
stamp of orders	233	1	version 1 of (key bigint)	f	\N
stamp of orders	234	1	version 1 of (key bigint)	f	\N
stamp of orders	235	1	version 1 of (key bigint)	f	\N
stamp of orders	236	1	version 1 of (key bigint)	f	\N
stamp of orders	237	1	version 1 of (key bigint)	f	\N
stamp of orders	238	1	version 1 of (key bigint)	f	\N
stamp of orders	239	1	version 1 of (key bigint)	f	\N
stamp of orders	240	1	version 1 of (key bigint)	f	\N
stamp of orders	241	1	version 1 of (key bigint)	f	\N
stamp of orders	242	1	version 1 of (key bigint)	f	\N
stamp of orders	243	1	version 1 of (key bigint)	f	\N
stamp of orders	244	1	version 1 of (key bigint)	f	\N
stamp of orders	245	1	version 1 of (key bigint)	f	\N
stamp of orders	246	1	version 1 of (key bigint)	f	\N
stamp of orders	247	1	version 1 of (key bigint)	f	\N
stamp of orders	248	1	version 1 of (key bigint)	f	\N
stamp of orders	249	1	version 1 of (key bigint)	f	\N
stamp of orders	250	1	version 1 of (key bigint)	f	\N
stamp of orders	251	1	version 1 of (key bigint)	f	\N
stamp of orders	252	1	version 1 of (key bigint)	f	\N
stamp of orders	253	1	version 1 of (key bigint)	f	\N
stamp of orders	254	1	version 1 of (key bigint)	f	\N
stamp of orders	255	1	version 1 of (key bigint)	f	\N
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
-- Name: zctor_intake zctor_intake_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_intake
    ADD CONSTRAINT zctor_intake_pkey PRIMARY KEY (id);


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
-- Name: zctor_node_keys zctor_node_keys_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_node_keys
    ADD CONSTRAINT zctor_node_keys_pkey PRIMARY KEY (process);


--
-- Name: zctor_node_versions zctor_node_versions_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_node_versions
    ADD CONSTRAINT zctor_node_versions_pkey PRIMARY KEY (kind, node);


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
-- Name: zctor_shard_versions zctor_shard_versions_pkey; Type: CONSTRAINT; Schema: zctor; Owner: postgres
--

ALTER TABLE ONLY zctor.zctor_shard_versions
    ADD CONSTRAINT zctor_shard_versions_pkey PRIMARY KEY (kind, shard);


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
-- Name: zctor_dead_jobs; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX zctor_dead_jobs ON zctor.zctor_dead_letters USING btree (kind, lane, key) WHERE ((NOT timer) AND (key ~~ '_____________-________________'::text));


--
-- Name: zctor_deadlines; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX zctor_deadlines ON zctor.zctor_messages USING btree (kind, substr(body, (POSITION((decode('a7616e7377657273c0'::text, 'hex'::text)) IN (substr(body, 1, 2048))) - 8), 8), "position") WHERE ((NOT timer) AND (key ~~ '_____________-________________'::text) AND (substr(body, 1, 2) = decode('0bff'::text, 'hex'::text)) AND (substr(body, (POSITION((decode('a7616e7377657273c0'::text, 'hex'::text)) IN (substr(body, 1, 2048))) - 9), 3) = decode('cf0000'::text, 'hex'::text)));


--
-- Name: zctor_expiries; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX zctor_expiries ON zctor.zctor_receipts USING btree (expires);


--
-- Name: zctor_retries; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX zctor_retries ON zctor.zctor_failures USING btree (kind, due, id) WHERE (shard >= 0);


--
-- Name: zctor_senders; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX zctor_senders ON zctor.zctor_messages USING btree (kind, lane, key) WHERE ((NOT timer) AND (key ~~ '_____________-________________'::text));


--
-- Name: zctor_timers; Type: INDEX; Schema: zctor; Owner: postgres
--

CREATE INDEX zctor_timers ON zctor.zctor_messages USING btree (kind, due, key, lane) WHERE (timer AND ("position" = 0));


--
-- Name: FUNCTION zctor_admit_1(self bigint, from_number bigint, present bigint, page bytea[], in_page boolean[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], ids bigint[], dues bigint[], bodies bytea[], receipt_keys text[], receipt_ids text[], expiries bigint[], dead_ids bigint[], dead_kinds text[], dead_keys text[], dead_lanes text[], dead_errors text[], dead_bodies bytea[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_admit_1(self bigint, from_number bigint, present bigint, page bytea[], in_page boolean[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], ids bigint[], dues bigint[], bodies bytea[], receipt_keys text[], receipt_ids text[], expiries bigint[], dead_ids bigint[], dead_kinds text[], dead_keys text[], dead_lanes text[], dead_errors text[], dead_bodies bytea[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_admit_1(self bigint, from_number bigint, present bigint, page bytea[], in_page boolean[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], ids bigint[], dues bigint[], bodies bytea[], receipt_keys text[], receipt_ids text[], expiries bigint[], dead_ids bigint[], dead_kinds text[], dead_keys text[], dead_lanes text[], dead_errors text[], dead_bodies bytea[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_await_jobs_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_await_jobs_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_await_jobs_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_backlog_1(of_kind text, of_key text); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_backlog_1(of_kind text, of_key text) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_backlog_1(of_kind text, of_key text) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_beat_1(self bigint, from_number bigint, slack bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_beat_1(self bigint, from_number bigint, slack bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_beat_1(self bigint, from_number bigint, slack bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_begin_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], if_own boolean[], seen_attempts bigint[], schedules bigint[], first_attempts bigint[], uptimes bigint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_begin_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], if_own boolean[], seen_attempts bigint[], schedules bigint[], first_attempts bigint[], uptimes bigint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_begin_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], if_own boolean[], seen_attempts bigint[], schedules bigint[], first_attempts bigint[], uptimes bigint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_begin_write_1(); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_begin_write_1() FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_begin_write_1() TO pg_read_all_data;


--
-- Name: FUNCTION zctor_candidates_1(of_kind text, due_by bigint, max_rows bigint, max_passed bigint, max_body bigint, retry_shards bytea, own bigint, others bigint[], defers_from bigint, shards bytea, from_key text, below text, max_senders bigint, max_each bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_candidates_1(of_kind text, due_by bigint, max_rows bigint, max_passed bigint, max_body bigint, retry_shards bytea, own bigint, others bigint[], defers_from bigint, shards bytea, from_key text, below text, max_senders bigint, max_each bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_candidates_1(of_kind text, due_by bigint, max_rows bigint, max_passed bigint, max_body bigint, retry_shards bytea, own bigint, others bigint[], defers_from bigint, shards bytea, from_key text, below text, max_senders bigint, max_each bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_change_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[], if_own boolean[], seen_attempts bigint[], seen_dues bigint[], seen_runners bigint[], new_attempts bigint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], now_micros bigint, concurrencies bigint[], intervals bigint[], tolerances bigint[], answer_kinds text[], answer_timers boolean[], answer_keys text[], answer_lanes text[], answer_ids bigint[], answer_attempts bigint[], answer_bodies bytea[], answer_shards smallint[], answer_dues bigint[], answer_periods bigint[], untouched_bodies bytea[], dead_kinds text[], dead_timers boolean[], dead_keys text[], dead_lanes text[], dead_ids bigint[], dead_attempts bigint[], dead_bodies bytea[], dead_times bigint[], dead_errors text[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_change_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[], if_own boolean[], seen_attempts bigint[], seen_dues bigint[], seen_runners bigint[], new_attempts bigint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], now_micros bigint, concurrencies bigint[], intervals bigint[], tolerances bigint[], answer_kinds text[], answer_timers boolean[], answer_keys text[], answer_lanes text[], answer_ids bigint[], answer_attempts bigint[], answer_bodies bytea[], answer_shards smallint[], answer_dues bigint[], answer_periods bigint[], untouched_bodies bytea[], dead_kinds text[], dead_timers boolean[], dead_keys text[], dead_lanes text[], dead_ids bigint[], dead_attempts bigint[], dead_bodies bytea[], dead_times bigint[], dead_errors text[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_change_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[], if_own boolean[], seen_attempts bigint[], seen_dues bigint[], seen_runners bigint[], new_attempts bigint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], now_micros bigint, concurrencies bigint[], intervals bigint[], tolerances bigint[], answer_kinds text[], answer_timers boolean[], answer_keys text[], answer_lanes text[], answer_ids bigint[], answer_attempts bigint[], answer_bodies bytea[], answer_shards smallint[], answer_dues bigint[], answer_periods bigint[], untouched_bodies bytea[], dead_kinds text[], dead_timers boolean[], dead_keys text[], dead_lanes text[], dead_ids bigint[], dead_attempts bigint[], dead_bodies bytea[], dead_times bigint[], dead_errors text[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_check_1(seen_node bigint, seen_number bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_check_1(seen_node bigint, seen_number bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_check_1(seen_node bigint, seen_number bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_check_policies_1(tables text[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_check_policies_1(tables text[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_check_policies_1(tables text[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_check_seen_1(seen_node bigint, seen_number bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_check_seen_1(seen_node bigint, seen_number bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_check_seen_1(seen_node bigint, seen_number bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_check_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_check_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_check_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_claims_1(of_kind text); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_claims_1(of_kind text) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_claims_1(of_kind text) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_commit_1(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], deleted_kinds text[], deleted_keys text[], revived integer, message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, dead_ids bigint[], dead_kinds text[], dead_timers boolean[], dead_keys text[], dead_lanes text[], dead_attempts bigint[], dead_times bigint[], dead_errors text[], dead_bodies bytea[], discarded_ids bigint[], new_kinds text[], leaves boolean, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[], OUT is_applied boolean, OUT number bigint, OUT is_revoked boolean, OUT purged_until bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_commit_1(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], deleted_kinds text[], deleted_keys text[], revived integer, message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, dead_ids bigint[], dead_kinds text[], dead_timers boolean[], dead_keys text[], dead_lanes text[], dead_attempts bigint[], dead_times bigint[], dead_errors text[], dead_bodies bytea[], discarded_ids bigint[], new_kinds text[], leaves boolean, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[], OUT is_applied boolean, OUT number bigint, OUT is_revoked boolean, OUT purged_until bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_commit_1(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], deleted_kinds text[], deleted_keys text[], revived integer, message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, dead_ids bigint[], dead_kinds text[], dead_timers boolean[], dead_keys text[], dead_lanes text[], dead_attempts bigint[], dead_times bigint[], dead_errors text[], dead_bodies bytea[], discarded_ids bigint[], new_kinds text[], leaves boolean, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[], OUT is_applied boolean, OUT number bigint, OUT is_revoked boolean, OUT purged_until bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_commit_2(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, lane_kinds text[], lane_keys text[], lane_names text[], lane_floors bigint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_commit_2(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, lane_kinds text[], lane_keys text[], lane_names text[], lane_floors bigint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_commit_2(self bigint, from_number bigint, to_number bigint, new_clock bigint, state_kinds text[], state_keys text[], state_versions bigint[], state_texts text[], message_kinds text[], message_timers boolean[], message_keys text[], message_lanes text[], message_positions bigint[], message_shards smallint[], message_ids bigint[], message_dues bigint[], message_periods bigint[], message_attempts bigint[], message_bodies bytea[], handled_kinds text[], handled_timers boolean[], handled_keys text[], handled_lanes text[], handled_positions bigint[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], receipt_digests bigint[], receipt_expiries bigint[], receipt_replies bytea[], purge_from bigint, purge_until bigint, purge_limit bigint, lane_kinds text[], lane_keys text[], lane_names text[], lane_floors bigint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_dead_letters_1(first_id bigint, max_rows bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_dead_letters_1(first_id bigint, max_rows bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_dead_letters_1(first_id bigint, max_rows bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_deadlines_1(of_kind text, after_deadline bytea, after_id bigint, due_by bytea, max_rows bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_deadlines_1(of_kind text, after_deadline bytea, after_id bigint, due_by bytea, max_rows bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_deadlines_1(of_kind text, after_deadline bytea, after_id bigint, due_by bytea, max_rows bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_delete_receipts_1(kinds text[], keys text[], ids text[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_delete_receipts_1(kinds text[], keys text[], ids text[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_delete_receipts_1(kinds text[], keys text[], ids text[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_end_stalled_1(holder xid); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_end_stalled_1(holder xid) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_end_stalled_1(holder xid) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_fence_2(self bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_fence_2(self bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_fence_2(self bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_filled_1(of_view text, of_kind text, own_signature text); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_filled_1(of_view text, of_kind text, own_signature text) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_filled_1(of_view text, of_kind text, own_signature text) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_finish_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], answer_kinds text[], answer_timers boolean[], answer_keys text[], answer_lanes text[], answer_ids bigint[], answer_attempts bigint[], answer_bodies bytea[], answer_shards smallint[], answer_dues bigint[], answer_periods bigint[], required boolean[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_finish_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], answer_kinds text[], answer_timers boolean[], answer_keys text[], answer_lanes text[], answer_ids bigint[], answer_attempts bigint[], answer_bodies bytea[], answer_shards smallint[], answer_dues bigint[], answer_periods bigint[], required boolean[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_finish_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], answer_kinds text[], answer_timers boolean[], answer_keys text[], answer_lanes text[], answer_ids bigint[], answer_attempts bigint[], answer_bodies bytea[], answer_shards smallint[], answer_dues bigint[], answer_periods bigint[], required boolean[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_intake_1(max_rows bigint, max_bytes bigint, skips_locked boolean); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_intake_1(max_rows bigint, max_bytes bigint, skips_locked boolean) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_intake_1(max_rows bigint, max_bytes bigint, skips_locked boolean) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_join_1(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, lowest_clock bigint, slots integer, OUT free_slot integer, OUT first_clock bigint, OUT store_id text); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_join_1(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, lowest_clock bigint, slots integer, OUT free_slot integer, OUT first_clock bigint, OUT store_id text) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_join_1(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, lowest_clock bigint, slots integer, OUT free_slot integer, OUT first_clock bigint, OUT store_id text) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_join_2(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, slots integer, known_store text, patience_ms bigint, known_timeline bigint, seen_node bigint, seen_number bigint, OUT free_slot integer, OUT first_clock bigint, OUT store_id text, OUT database text, OUT server_time bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_join_2(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, slots integer, known_store text, patience_ms bigint, known_timeline bigint, seen_node bigint, seen_number bigint, OUT free_slot integer, OUT first_clock bigint, OUT store_id text, OUT database text, OUT server_time bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_join_2(new_node bigint, new_process bigint, new_name text, new_address text, new_host text, slots integer, known_store text, patience_ms bigint, known_timeline bigint, seen_node bigint, seen_number bigint, OUT free_slot integer, OUT first_clock bigint, OUT store_id text, OUT database text, OUT server_time bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_keys_1(of_kind text, first_key text, max_rows bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_keys_1(of_kind text, first_key text, max_rows bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_keys_1(of_kind text, first_key text, max_rows bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_kinds_1(); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_kinds_1() FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_kinds_1() TO pg_read_all_data;


--
-- Name: FUNCTION zctor_letters_1(from_id bigint, of_kind text, of_key text, sender text, max_found bigint, max_rows bigint, max_body bigint, max_error bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_letters_1(from_id bigint, of_kind text, of_key text, sender text, max_found bigint, max_rows bigint, max_body bigint, max_error bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_letters_1(from_id bigint, of_kind text, of_key text, sender text, max_found bigint, max_rows bigint, max_body bigint, max_error bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_links_1(self bigint, processes bigint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_links_1(self bigint, processes bigint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_links_1(self bigint, processes bigint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_lock_table_1(of_table regclass); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_lock_table_1(of_table regclass) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_lock_table_1(of_table regclass) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_lock_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_lock_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_lock_tells_1(self bigint, from_number bigint, kinds text[], keys text[], lanes text[], ids bigint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_mark_1(self bigint, of_view text, of_kind text, own_signature text, step text, shards smallint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_mark_1(self bigint, of_view text, of_kind text, own_signature text, step text, shards smallint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_mark_1(self bigint, of_view text, of_kind text, own_signature text, step text, shards smallint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_messages_1(kinds text[], timers boolean[], keys text[], lanes text[], positions bigint[], max_rows bigint, max_body bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_messages_1(kinds text[], timers boolean[], keys text[], lanes text[], positions bigint[], max_rows bigint, max_body bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_messages_1(kinds text[], timers boolean[], keys text[], lanes text[], positions bigint[], max_rows bigint, max_body bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_move_1(self bigint, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_move_1(self bigint, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_move_1(self bigint, victims bigint[], victim_numbers bigint[], released_kinds text[], released_shards smallint[], claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_peers_1(self bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_peers_1(self bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_peers_1(self bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_prepare_commit_1(self bigint, from_number bigint, slack bigint, ids bigint[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], deleted_ids bigint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_prepare_commit_1(self bigint, from_number bigint, slack bigint, ids bigint[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], deleted_ids bigint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_prepare_commit_1(self bigint, from_number bigint, slack bigint, ids bigint[], kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], deleted_ids bigint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_publish_key_1(own_process bigint, own_name text, own_key bytea, own_addresses text[], own_port integer, bridges boolean); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_publish_key_1(own_process bigint, own_name text, own_key bytea, own_addresses text[], own_port integer, bridges boolean) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_publish_key_1(own_process bigint, own_name text, own_key bytea, own_addresses text[], own_port integer, bridges boolean) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_ration_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[], if_own boolean[], seen_attempts bigint[], seen_dues bigint[], seen_runners bigint[], new_attempts bigint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], now_micros bigint, concurrencies bigint[], intervals bigint[], tolerances bigint[], lead_millis bigint, quota_ids text[], quota_jobs bigint[], quota_ends bigint[], quota_horizons bigint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_ration_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[], if_own boolean[], seen_attempts bigint[], seen_dues bigint[], seen_runners bigint[], new_attempts bigint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], now_micros bigint, concurrencies bigint[], intervals bigint[], tolerances bigint[], lead_millis bigint, quota_ids text[], quota_jobs bigint[], quota_ends bigint[], quota_horizons bigint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_ration_jobs_1(self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[], if_own boolean[], seen_attempts bigint[], seen_dues bigint[], seen_runners bigint[], new_attempts bigint[], dues bigint[], schedules bigint[], first_attempts bigint[], crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[], now_micros bigint, concurrencies bigint[], intervals bigint[], tolerances bigint[], lead_millis bigint, quota_ids text[], quota_jobs bigint[], quota_ends bigint[], quota_horizons bigint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_read_1(seen_node bigint, seen_number bigint, actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_read_1(seen_node bigint, seen_number bigint, actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_read_1(seen_node bigint, seen_number bigint, actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_read_2(actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], page_kinds text[], page_keys text[], page_starts text[], page_limits bigint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_read_2(actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], page_kinds text[], page_keys text[], page_starts text[], page_limits bigint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_read_2(actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[], page_kinds text[], page_keys text[], page_starts text[], page_limits bigint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_record_version_1(self bigint, own_kind text, own_version bigint, own_shards smallint[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_record_version_1(self bigint, own_kind text, own_version bigint, own_shards smallint[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_record_version_1(self bigint, own_kind text, own_version bigint, own_shards smallint[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_roster_1(with_shards boolean); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_roster_1(with_shards boolean) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_roster_1(with_shards boolean) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_roster_2(with_shards boolean); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_roster_2(with_shards boolean) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_roster_2(with_shards boolean) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_roster_3(with_shards boolean); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_roster_3(with_shards boolean) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_roster_3(with_shards boolean) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_scan_1(of_kind text, shards bytea, due_by bigint, after_key text, after_lane text, after_number bigint, max_rows bigint, max_bytes bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_scan_1(of_kind text, shards bytea, due_by bigint, after_key text, after_lane text, after_number bigint, max_rows bigint, max_bytes bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_scan_1(of_kind text, shards bytea, due_by bigint, after_key text, after_lane text, after_number bigint, max_rows bigint, max_bytes bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_scan_due_1(of_kind text, shards bytea, of_timers boolean, from_due bigint, from_key text, from_lane text, from_id bigint, due_by bigint, horizon bigint, max_rows bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_scan_due_1(of_kind text, shards bytea, of_timers boolean, from_due bigint, from_key text, from_lane text, from_id bigint, due_by bigint, horizon bigint, max_rows bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_scan_due_1(of_kind text, shards bytea, of_timers boolean, from_due bigint, from_key text, from_lane text, from_id bigint, due_by bigint, horizon bigint, max_rows bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_scan_lanes_1(of_kind text, timers boolean[], keys text[], lanes text[], afters bigint[], limits bigint[], due_by bigint, max_body bigint, lane_bytes bigint, max_bytes bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_scan_lanes_1(of_kind text, timers boolean[], keys text[], lanes text[], afters bigint[], limits bigint[], due_by bigint, max_body bigint, lane_bytes bigint, max_bytes bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_scan_lanes_1(of_kind text, timers boolean[], keys text[], lanes text[], afters bigint[], limits bigint[], due_by bigint, max_body bigint, lane_bytes bigint, max_bytes bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_scan_tells_1(of_kind text, shards bytea, from_key text, from_lane text, due_by bigint, max_rows bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_scan_tells_1(of_kind text, shards bytea, from_key text, from_lane text, due_by bigint, max_rows bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_scan_tells_1(of_kind text, shards bytea, from_key text, from_lane text, due_by bigint, max_rows bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_select_1(of_table text, queries text[], arguments text[], max_rows bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_select_1(of_table text, queries text[], arguments text[], max_rows bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_select_1(of_table text, queries text[], arguments text[], max_rows bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_sent_1(sender text, of_kind text, from_key text, from_lane text, from_id bigint, max_found bigint, max_rows bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_sent_1(sender text, of_kind text, from_key text, from_lane text, from_id bigint, max_found bigint, max_rows bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_sent_1(sender text, of_kind text, from_key text, from_lane text, from_id bigint, max_found bigint, max_rows bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_summary_1(of_kind text, of_key text, of_shard smallint, max_bytes bigint, OUT version bigint, OUT bytes bigint, OUT state text, OUT owner text, OUT kinds text[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_summary_1(of_kind text, of_key text, of_shard smallint, max_bytes bigint, OUT version bigint, OUT bytes bigint, OUT state text, OUT owner text, OUT kinds text[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_summary_1(of_kind text, of_key text, of_shard smallint, max_bytes bigint, OUT version bigint, OUT bytes bigint, OUT state text, OUT owner text, OUT kinds text[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_survey_1(late_by bigint, max_late bigint, crowded bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_survey_1(late_by bigint, max_late bigint, crowded bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_survey_1(late_by bigint, max_late bigint, crowded bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_survey_2(late_by bigint, max_late bigint, crowded bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_survey_2(late_by bigint, max_late bigint, crowded bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_survey_2(late_by bigint, max_late bigint, crowded bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_sweep_job_1(self bigint, of_kind text, of_key text, of_lane text, of_id bigint, OUT is_gone boolean); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_sweep_job_1(self bigint, of_kind text, of_key text, of_lane text, of_id bigint, OUT is_gone boolean) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_sweep_job_1(self bigint, of_kind text, of_key text, of_lane text, of_id bigint, OUT is_gone boolean) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_timeline_1(); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_timeline_1() FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_timeline_1() TO pg_read_all_data;


--
-- Name: FUNCTION zctor_window_1(pairs bytea, now_millis bigint, horizon bigint); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_window_1(pairs bytea, now_millis bigint, horizon bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_window_1(pairs bytea, now_millis bigint, horizon bigint) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_write_1_62e2c0427de6de5e(bigint[], bigint[], bigint[], bigint[], bigint[], text[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_write_1_62e2c0427de6de5e(bigint[], bigint[], bigint[], bigint[], bigint[], text[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_write_1_62e2c0427de6de5e(bigint[], bigint[], bigint[], bigint[], bigint[], text[]) TO pg_read_all_data;


--
-- Name: FUNCTION zctor_write_1_f2d9ce1c828057d7(bigint[], bigint[], bigint[], bigint[], bigint[], timestamp with time zone[], double precision[], boolean[], text[], jsonb[]); Type: ACL; Schema: zctor; Owner: postgres
--

REVOKE ALL ON FUNCTION zctor.zctor_write_1_f2d9ce1c828057d7(bigint[], bigint[], bigint[], bigint[], bigint[], timestamp with time zone[], double precision[], boolean[], text[], jsonb[]) FROM PUBLIC;
GRANT ALL ON FUNCTION zctor.zctor_write_1_f2d9ce1c828057d7(bigint[], bigint[], bigint[], bigint[], bigint[], timestamp with time zone[], double precision[], boolean[], text[], jsonb[]) TO pg_read_all_data;


--
-- PostgreSQL database dump complete
--


