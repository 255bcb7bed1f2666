-- Claims jobs of one worker that has several rate limits: see backend/jobs/rate.rs. The parameters up to
-- `tolerances` and the verdicts are those of zctor_change_jobs_1, and all jobs have the same limits.
--
-- A worker with one limit keeps its state in the receipt `#rate`. If that limit has a long period, its time is too
-- far ahead for the shortest limit here, and replacing it would give such a worker a new burst. So that receipt is
-- left alone, and the quotas' receipts have a copy of the rate's state in their digests.
CREATE OR REPLACE FUNCTION {schema}.zctor_ration_jobs_1(
    self bigint, kinds text[], keys text[], lanes text[], ids bigint[], actions text[],
    if_own boolean[], seen_attempts bigint[], seen_dues bigint[], seen_runners bigint[],
    new_attempts bigint[], dues bigint[], schedules bigint[], first_attempts bigint[],
    crash_counts bigint[], runners bigint[], uptimes bigint[], errors text[],
    now_micros bigint, concurrencies bigint[], intervals bigint[], tolerances bigint[],
    -- `now_micros` and the verdicts are ahead of the quotas' times by the lead of the rate.
    lead_millis bigint, quota_ids text[], quota_jobs bigint[], quota_ends bigint[], quota_horizons bigint[]
) RETURNS bigint[] LANGUAGE plpgsql
{settings} AS $$
DECLARE
    verdicts bigint[] := array_fill(-2, ARRAY[cardinality(ids)]);
    now_millis bigint := now_micros / 1000 - lead_millis;
    latest bigint := now_micros + intervals[1] + tolerances[1] + 60000000;
    expected bigint := now_micros;
    is_locked boolean := NOT pg_try_advisory_xact_lock(hashtext({schema_text}), hashtext(kinds[1] || '/limits'));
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
        SELECT r.digest, r.reply INTO stored FROM {schema}.zctor_receipts r
        WHERE r.kind = kinds[1] AND r.key = '' AND r.id = quota_ids[q] FOR UPDATE SKIP LOCKED;
        is_locked := NOT FOUND AND EXISTS (
            SELECT FROM {schema}.zctor_receipts r WHERE r.kind = kinds[1] AND r.key = '' AND r.id = quota_ids[q]
        );
        windows[q] := stored.reply;
        IF stored.digest BETWEEN expected AND latest THEN
            expected := stored.digest;
        END IF;
        SELECT quota_jobs[q] - coalesce(sum(w.starts), 0) AS rest, min(w.ends_at) AS first_end INTO counted
        FROM {schema}.zctor_window_1(windows[q], now_millis, quota_horizons[q]) w;
        IF allowed IS NULL OR counted.rest < allowed THEN
            allowed := counted.rest;
            frees_at := coalesce(counted.first_end, quota_ends[q]);
        END IF;
    END LOOP;
    shares_rate := NOT EXISTS (
        SELECT FROM {schema}.zctor_receipts r
        WHERE r.kind = kinds[1] AND r.key = '' AND r.id = '#rate' AND r.digest > latest
    );

    FOR i IN 1..cardinality(ids) LOOP
        -- A claim whose verdict was lost has been counted.
        is_repeated := (
            SELECT f.due = {claimed} AND f.running_on = self FROM {schema}.zctor_failures f WHERE f.id = ids[i]
        ) IS TRUE;
        IF NOT is_repeated THEN
            CONTINUE WHEN is_locked;
            verdicts[i] := CASE WHEN begun >= allowed THEN frees_at + lead_millis
                WHEN expected - tolerances[1] > now_micros THEN (expected - tolerances[1] + 999) / 1000 END;
            CONTINUE WHEN verdicts[i] IS NOT NULL;
        END IF;
        verdicts[i] := ({schema}.zctor_change_jobs_1(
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
        INSERT INTO {schema}.zctor_receipts (kind, key, id, digest, expires, reply)
        SELECT kinds[1], '', quota_ids[q], expected, max(p.ends_at),
            string_agg(int8send(p.ends_at) || int8send(p.starts), ''::bytea)
        FROM (
            SELECT w.ends_at, sum(w.starts)::bigint AS starts FROM (
                SELECT * FROM {schema}.zctor_window_1(windows[q], now_millis, quota_horizons[q])
                UNION ALL SELECT quota_ends[q], begun
            ) w GROUP BY w.ends_at
        ) p
        ON CONFLICT (kind, key, id) DO UPDATE SET
            digest = excluded.digest, expires = excluded.expires, reply = excluded.reply;
    END LOOP;
    RETURN verdicts;
END
$$;

-- Returns the pairs in the state of a quota that still count.
CREATE OR REPLACE FUNCTION {schema}.zctor_window_1(pairs bytea, now_millis bigint, horizon bigint)
RETURNS TABLE (ends_at bigint, starts bigint) LANGUAGE sql STABLE AS $$
    SELECT * FROM (
        SELECT ('x' || encode(substr(pairs, place, 8), 'hex'))::bit(64)::bigint,
            ('x' || encode(substr(pairs, place + 8, 8), 'hex'))::bit(64)::bigint
        FROM generate_series(1, length(pairs) - 15, 16) place
    ) p(ends_at, starts) WHERE p.ends_at > now_millis AND p.ends_at <= horizon
$$;
