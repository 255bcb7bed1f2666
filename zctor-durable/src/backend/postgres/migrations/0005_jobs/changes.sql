-- Follows a failure to lock a job. If the job is gone, this deletes its record, unless another node holds that.
CREATE OR REPLACE FUNCTION {schema}.zctor_sweep_job_1(
    self bigint, of_kind text, of_key text, of_lane text, of_id bigint, OUT is_gone boolean
) LANGUAGE plpgsql
{settings} AS $$
BEGIN
    is_gone := NOT EXISTS (
        SELECT FROM {schema}.zctor_messages m
        WHERE m.kind = of_kind AND NOT m.timer AND m.key = of_key AND m.lane = of_lane AND m.position = of_id
    );
    IF is_gone THEN
        DELETE FROM {schema}.zctor_failures d WHERE d.id = (
            SELECT f.id FROM {schema}.zctor_failures f WHERE f.id = of_id AND (
                f.due <> {claimed} OR abs(f.running_on) = self
                OR (SELECT n.revoked FROM {schema}.zctor_nodes n WHERE n.id = abs(f.running_on)) IS NOT FALSE
            ) FOR UPDATE SKIP LOCKED
        );
    END IF;
END
$$;

-- Follows a commit, and applies any changes one by one: see backend/jobs/change.rs. An array without a value is null.
-- Returns a verdict for each: 0 applied, -1 stale, -2 locked, -3 claimed, -4 full, or the time that the rate allows.
CREATE OR REPLACE FUNCTION {schema}.zctor_change_jobs_1(
    self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[],
    -- The condition holds if either part does, or if both are null.
    if_own boolean[], seen_attempts bigint[], seen_dues bigint[] = NULL, seen_runners bigint[] = NULL,
    new_attempts bigint[] = NULL, dues bigint[] = NULL, schedules bigint[] = NULL, first_attempts bigint[] = NULL,
    crash_counts bigint[] = NULL, runners bigint[] = NULL, uptimes bigint[] = NULL, errors text[] = NULL,
    now_micros bigint = NULL, concurrencies bigint[] = NULL, intervals bigint[] = NULL, tolerances bigint[] = NULL,
    answer_kinds text[] = NULL, answer_timers boolean[] = NULL, answer_keys text[] = NULL, answer_lanes text[] = NULL,
    answer_ids bigint[] = NULL, answer_attempts bigint[] = NULL, answer_bodies bytea[] = NULL,
    answer_shards smallint[] = NULL, answer_dues bigint[] = NULL, answer_periods bigint[] = NULL,
    untouched_bodies bytea[] = NULL,
    dead_kinds text[] = NULL, dead_timers boolean[] = NULL, dead_keys text[] = NULL, dead_lanes text[] = NULL,
    dead_ids bigint[] = NULL, dead_attempts bigint[] = NULL, dead_bodies bytea[] = NULL, dead_times bigint[] = NULL,
    dead_errors text[] = NULL
) RETURNS bigint[] LANGUAGE plpgsql
{settings} AS $$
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
                SELECT m.attempts, m.shard INTO job FROM {schema}.zctor_messages m
                WHERE m.kind = kinds[i] AND NOT m.timer AND m.key = keys[i] AND m.lane = lanes[i]
                    AND m.position = ids[i] FOR UPDATE;
            ELSE
                SELECT m.attempts, m.shard INTO job FROM {schema}.zctor_messages m
                WHERE m.kind = kinds[i] AND NOT m.timer AND m.key = keys[i] AND m.lane = lanes[i]
                    AND m.position = ids[i] FOR UPDATE SKIP LOCKED;
            END IF;
            IF NOT FOUND THEN
                verdicts[i] := CASE WHEN is_withdrawal THEN -1
                    WHEN {schema}.zctor_sweep_job_1(self, kinds[i], keys[i], lanes[i], ids[i]) THEN -1 ELSE -2 END;
                running := NULL;
                EXIT change;
            END IF;

            -- A separate statement, whose snapshot has the writes of the lock's last holder.
            SELECT f.due, f.running_on, f.uptime INTO stored FROM {schema}.zctor_failures f WHERE f.id = ids[i];
            is_claim := FOUND AND stored.due = {claimed};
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
                    SELECT FROM {schema}.zctor_nodes n WHERE n.id = abs(stored.running_on) AND NOT n.revoked
                );
                IF is_held AND actions[i] = 'spare' THEN
                    verdicts[i] := -3;
                    EXIT change;
                END IF;
            END IF;

            IF coalesce(concurrencies[i], intervals[i]) IS NOT NULL AND NOT (is_claim AND stored.running_on = self) THEN
                IF NOT pg_try_advisory_xact_lock(hashtext({schema_text}), hashtext(kinds[i] || '/limits')) THEN
                    verdicts[i] := -2;
                    EXIT change;
                END IF;
                IF concurrencies[i] IS NOT NULL AND running IS NULL THEN
                    SELECT coalesce(sum(c.claims), 0) INTO running FROM (
                        SELECT f.running_on, count(*) AS claims FROM {schema}.zctor_failures f
                        WHERE f.kind = kinds[i] AND f.shard >= 0 AND f.due = {claimed} GROUP BY f.running_on OFFSET 0
                    ) c WHERE NOT (SELECT n.revoked FROM {schema}.zctor_nodes n WHERE n.id = c.running_on);
                END IF;
                IF running >= concurrencies[i] THEN
                    verdicts[i] := -4;
                    EXIT change;
                END IF;
                IF intervals[i] IS NOT NULL THEN
                    IF expected IS NULL THEN
                        -- Another node may be purging the receipt.
                        SELECT r.digest INTO expected FROM {schema}.zctor_receipts r
                        WHERE r.kind = kinds[i] AND r.key = '' AND r.id = '#rate' FOR UPDATE SKIP LOCKED;
                        IF NOT FOUND AND EXISTS (
                            SELECT FROM {schema}.zctor_receipts r WHERE r.kind = kinds[i] AND r.key = '' AND r.id = '#rate'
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
                DELETE FROM {schema}.zctor_messages m
                WHERE m.kind = kinds[i] AND NOT m.timer AND m.key = keys[i] AND m.lane = lanes[i] AND m.position = ids[i];
            ELSIF actions[i] = 'postpone' THEN
                UPDATE {schema}.zctor_messages m SET attempts = new_attempts[i], due = dues[i]
                WHERE m.kind = kinds[i] AND NOT m.timer AND m.key = keys[i] AND m.lane = lanes[i] AND m.position = ids[i];
            END IF;
            IF dues[i] IS NOT NULL THEN
                INSERT INTO {schema}.zctor_failures
                    (id, kind, timer, key, lane, shard, due, scheduled, first_attempt, crashes, running_on, uptime, error)
                VALUES (
                    ids[i], kinds[i], false, keys[i], lanes[i], job.shard, dues[i], schedules[i], first_attempts[i],
                    crash_counts[i], runners[i], uptimes[i], errors[i]
                ) ON CONFLICT (id) DO UPDATE SET
                    timer = false, key = excluded.key, lane = excluded.lane, shard = excluded.shard, due = excluded.due,
                    scheduled = excluded.scheduled, first_attempt = excluded.first_attempt, crashes = excluded.crashes,
                    running_on = excluded.running_on, uptime = excluded.uptime, error = excluded.error;
            ELSIF is_held AND actions[i] = 'abandon' THEN
                UPDATE {schema}.zctor_failures f SET lane = '', error = '' WHERE f.id = ids[i];
            ELSIF stored.due IS NOT NULL AND NOT is_held THEN
                DELETE FROM {schema}.zctor_failures f WHERE f.id = ids[i];
            END IF;
            IF answer_ids[i] IS NOT NULL THEN
                INSERT INTO {schema}.zctor_messages (kind, timer, key, lane, position, shard, id, due, period, attempts, body)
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
                INSERT INTO {schema}.zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body)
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
            INSERT INTO {schema}.zctor_receipts (kind, key, id, digest, expires, reply)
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
