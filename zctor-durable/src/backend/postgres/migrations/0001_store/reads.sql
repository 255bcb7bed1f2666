-- Returns a row for each actor and then one for each receipt, in the order of the arrays. Fails if
-- the server lacks a commit that the client has seen, because its states would be out of date.
CREATE OR REPLACE FUNCTION {schema}.zctor_read_1(
    seen_node bigint, seen_number bigint, actor_kinds text[], actor_keys text[],
    receipt_kinds text[], receipt_keys text[], receipt_ids text[]
) RETURNS TABLE (
    version bigint, state text, timer_names text[], timer_ids bigint[],
    digest bigint, expires bigint, reply bytea
) LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    IF seen_node IS NOT NULL AND NOT EXISTS (
        SELECT FROM {schema}.zctor_nodes n WHERE n.id = seen_node AND n.commit_number >= seen_number
    ) THEN
        RAISE 'the server lacks the last commit of this node' USING ERRCODE = 'ZC002';
    END IF;
    -- A subquery with a limit is run for each row. A plain join could be planned the other way round.
    IF actor_kinds IS NOT NULL THEN
        RETURN QUERY SELECT s.version, s.state, t.names, t.ids, NULL::bigint, NULL::bigint, NULL::bytea
        FROM unnest(actor_kinds, actor_keys) WITH ORDINALITY u(kind, key, place)
        LEFT JOIN LATERAL (
            SELECT s.version, s.state FROM {schema}.zctor_states s
            WHERE s.kind = u.kind AND s.key = u.key LIMIT 1
        ) s ON true
        CROSS JOIN LATERAL (
            SELECT array_agg(m.lane) AS names, array_agg(m.id) AS ids FROM {schema}.zctor_messages m
            WHERE m.kind = u.kind AND m.timer AND m.key = u.key
        ) t
        ORDER BY u.place;
    END IF;
    IF receipt_kinds IS NOT NULL THEN
        RETURN QUERY SELECT NULL::bigint, NULL::text, NULL::text[], NULL::bigint[], r.digest, r.expires, r.reply
        FROM unnest(receipt_kinds, receipt_keys, receipt_ids) WITH ORDINALITY u(kind, key, id, place)
        LEFT JOIN LATERAL (
            SELECT r.digest, r.expires, r.reply FROM {schema}.zctor_receipts r
            WHERE r.kind = u.kind AND r.key = u.key AND r.id = u.id LIMIT 1
        ) r ON true
        ORDER BY u.place;
    END IF;
END
$$;

-- Returns the timers after (after_number, after_key, after_lane) if due_by is not null, and else the
-- tells after (after_key, after_lane, after_number). The first message beyond a limit comes without
-- its body. The shards are a bit each.
CREATE OR REPLACE FUNCTION {schema}.zctor_scan_1(
    of_kind text, shards bytea, due_by bigint, after_key text, after_lane text, after_number bigint,
    max_rows bigint, max_bytes bigint
) RETURNS TABLE (key text, lane text, id bigint, due bigint, period bigint, attempts bigint, body bytea)
LANGUAGE plpgsql STABLE
{settings} AS $$
DECLARE
    messages refcursor;
BEGIN
    IF due_by IS NULL THEN
        OPEN messages NO SCROLL FOR
        SELECT m.key, m.lane, m.id, m.due, m.period, m.attempts, m.body FROM {schema}.zctor_messages m
        WHERE m.kind = of_kind AND NOT m.timer AND get_bit(shards, m.shard) = 1
            AND (m.key, m.lane, m.position) > (after_key, after_lane, after_number)
        ORDER BY m.key, m.lane, m.position;
    ELSE
        OPEN messages NO SCROLL FOR
        SELECT m.key, m.lane, m.id, m.due, m.period, m.attempts, m.body FROM {schema}.zctor_messages m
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

CREATE OR REPLACE FUNCTION {schema}.zctor_keys_1(of_kind text, first_key text, max_rows bigint)
RETURNS SETOF text LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    RETURN QUERY SELECT s.key FROM {schema}.zctor_states s
    WHERE s.kind = of_kind AND s.key >= first_key ORDER BY s.key LIMIT max_rows;
END
$$;
