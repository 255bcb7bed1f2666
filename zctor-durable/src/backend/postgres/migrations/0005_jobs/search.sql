-- See backend/jobs/search.rs. The shards are a bit each. The last row has the next time in `due`, the key at which
-- the search for the oldest has stopped, and the last sender.
CREATE OR REPLACE FUNCTION {schema}.zctor_candidates_1(
    of_kind text, due_by bigint, max_rows bigint, max_passed bigint, max_body bigint,
    retry_shards bytea, own bigint, others bigint[], defers_from bigint,
    shards bytea, from_key text, below text, max_senders bigint, max_each bigint
) RETURNS TABLE (
    list text, id bigint, due bigint, period bigint, attempts bigint, body bytea,
    failure_due bigint, scheduled bigint, first_attempt bigint, crashes bigint, running_on bigint,
    uptime bigint, error text, key text, lane text, bytes bigint
) LANGUAGE plpgsql STABLE
{settings} AS $$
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
        FROM {schema}.zctor_failures f
        WHERE f.kind = of_kind AND f.shard >= 0 AND f.due < {claimed} ORDER BY f.due, f.id
    LOOP
        IF failure_due > due_by THEN
            next_due := failure_due;
            EXIT;
        ELSIF wanted <= 0 OR passed >= max_passed THEN
            SELECT f.due INTO next_due FROM {schema}.zctor_failures f
            WHERE f.kind = of_kind AND f.shard >= 0 AND f.due > due_by AND f.due < {claimed} ORDER BY f.due LIMIT 1;
            EXIT;
        ELSIF is_match THEN
            SELECT m.due, m.period, m.attempts, octet_length(m.body),
                CASE WHEN octet_length(m.body) <= max_body THEN m.body ELSE '' END
            INTO due, period, attempts, bytes, body FROM {schema}.zctor_messages m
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
                AND (SELECT true FROM {schema}.zctor_failures f WHERE f.id = m.id) IS NULL
        FROM {schema}.zctor_messages m WHERE m.kind = of_kind AND NOT m.timer AND m.key >= from_key AND max_rows > 0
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
        PERFORM FROM pg_index i WHERE i.indrelid = {messages}::regclass AND i.indisvalid AND i.indpred IS NOT NULL
            AND i.indkey[0] = 1 AND i.indkey[1] = 4 AND i.indkey[2] = 3;
        max_senders := CASE WHEN FOUND THEN max_senders END;
    END IF;
    list := 'sender';
    passed := 0;
    WHILE max_senders > 0 AND passed < max_passed LOOP
        IF sender IS NULL THEN
            EXIT WHEN has_wrapped;
            has_wrapped := true;
            SELECT m.lane INTO sender FROM {schema}.zctor_messages m
            WHERE m.kind = of_kind AND NOT m.timer AND m.key LIKE '_____________-________________'
            ORDER BY m.lane DESC LIMIT 1;
        ELSE
            SELECT m.lane INTO sender FROM {schema}.zctor_messages m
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
                    AND (SELECT true FROM {schema}.zctor_failures f WHERE f.id = m.id) IS NULL
            FROM {schema}.zctor_messages m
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

CREATE OR REPLACE FUNCTION {schema}.zctor_claims_1(of_kind text) RETURNS TABLE (
    id bigint, key text, lane text, is_held boolean, attempts bigint,
    due bigint, scheduled bigint, first_attempt bigint, crashes bigint, running_on bigint, uptime bigint, error text
) LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    -- With `due = …`, the primary key would have the right order too.
    RETURN QUERY SELECT f.id, f.key, f.lane,
        (SELECT n.revoked FROM {schema}.zctor_nodes n WHERE n.id = abs(f.running_on)) IS FALSE,
        (
            SELECT m.attempts FROM {schema}.zctor_messages m
            WHERE m.kind = f.kind AND NOT m.timer AND m.key = f.key AND m.lane = f.lane AND m.position = f.id
        ), f.due, f.scheduled, f.first_attempt, f.crashes, f.running_on, f.uptime, f.error
    FROM {schema}.zctor_failures f
    WHERE f.kind = of_kind AND f.shard >= 0 AND f.due BETWEEN {claimed} AND {claimed} AND NOT f.timer
    ORDER BY f.due, f.id;
END
$$;
