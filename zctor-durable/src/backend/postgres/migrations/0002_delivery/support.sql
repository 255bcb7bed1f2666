-- The times at which a node has found acknowledged commits missing. Each node's health reports them until
-- someone deletes the rows.
CREATE TABLE IF NOT EXISTS {schema}.zctor_losses (noticed_at bigint PRIMARY KEY);

-- Returns each kind that has a state or a message. It jumps from one to the next, where DISTINCT would read
-- every row.
CREATE OR REPLACE FUNCTION {schema}.zctor_kinds_1() RETURNS text[] LANGUAGE plpgsql STABLE
{settings} AS $$
DECLARE
    previous text := '';
    kinds text[] := '{}';
BEGIN
    LOOP
        previous := least(
            (SELECT s.kind FROM {schema}.zctor_states s WHERE s.kind > previous ORDER BY s.kind LIMIT 1),
            (SELECT m.kind FROM {schema}.zctor_messages m WHERE m.kind > previous ORDER BY m.kind LIMIT 1)
        );
        EXIT WHEN previous IS NULL;
        kinds := kinds || previous;
    END LOOP;
    RETURN kinds;
END
$$;

-- Follows the commit of a purge.
CREATE OR REPLACE FUNCTION {schema}.zctor_delete_receipts_1(kinds text[], keys text[], ids text[])
RETURNS boolean LANGUAGE plpgsql
{settings} AS $$
DECLARE
    u record;
BEGIN
    FOR u IN SELECT unnest(kinds) AS kind, unnest(keys) AS key, unnest(ids) AS id LOOP
        DELETE FROM {schema}.zctor_receipts r WHERE r.kind = u.kind AND r.key = u.key AND r.id = u.id;
    END LOOP;
    RETURN true;
END
$$;

-- The next four are the methods of `Lookup` in backend/lookup.rs.
CREATE OR REPLACE FUNCTION {schema}.zctor_summary_1(
    of_kind text, of_key text, of_shard smallint, max_bytes bigint,
    OUT version bigint, OUT bytes bigint, OUT state text, OUT owner text, OUT kinds text[]
) LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    SELECT s.version, octet_length(s.state), CASE WHEN octet_length(s.state) <= max_bytes THEN s.state END
    INTO version, bytes, state FROM {schema}.zctor_states s WHERE s.kind = of_kind AND s.key = of_key;
    SELECT n.name INTO owner FROM {schema}.zctor_nodes n WHERE NOT n.revoked AND n.id = (
        SELECT s.node FROM {schema}.zctor_shards s WHERE s.kind = of_kind AND s.shard = of_shard
    );
    kinds := {schema}.zctor_kinds_1();
END
$$;

CREATE OR REPLACE FUNCTION {schema}.zctor_messages_1(
    kinds text[], timers boolean[], keys text[], lanes text[], positions bigint[], max_rows bigint, max_body bigint
) RETURNS TABLE (
    place bigint, id bigint, due bigint, period bigint, attempts bigint, body bytea,
    failure_due bigint, scheduled bigint, first_attempt bigint, crashes bigint, running_on bigint,
    uptime bigint, error text, lane text, bytes bigint
) LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    FOR i IN 1..coalesce(cardinality(kinds), 0) LOOP
        RETURN QUERY SELECT i::bigint - 1, m.id, m.due, m.period, m.attempts, substr(m.body, 1, max_body::integer),
            f.due, f.scheduled, f.first_attempt, f.crashes, f.running_on, f.uptime, f.error,
            m.lane, octet_length(m.body)::bigint
        FROM {schema}.zctor_messages m
        LEFT JOIN LATERAL (SELECT * FROM {schema}.zctor_failures f WHERE f.id = m.id LIMIT 1) f ON true
        WHERE m.kind = kinds[i] AND m.timer = timers[i] AND m.key = keys[i]
            AND (m.lane, m.position) >= (lanes[i], positions[i])
        ORDER BY m.lane, m.position LIMIT max_rows;
    END LOOP;
END
$$;

-- A last row that is `beyond` a limit shows where the search continues.
CREATE OR REPLACE FUNCTION {schema}.zctor_sent_1(
    sender text, of_kind text, from_key text, from_lane text, from_id bigint, max_found bigint, max_rows bigint
) RETURNS TABLE (key text, lane text, id bigint, beyond boolean) LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    FOR key, lane, id IN SELECT m.key, m.lane, m.position FROM {schema}.zctor_messages m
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

CREATE OR REPLACE FUNCTION {schema}.zctor_letters_1(
    from_id bigint, of_kind text, of_key text, sender text, max_found bigint, max_rows bigint,
    max_body bigint, max_error bigint
) RETURNS TABLE (
    id bigint, kind text, timer boolean, key text, lane text, attempts bigint, failed_at bigint,
    error text, body bytea, bytes bigint, beyond boolean
) LANGUAGE plpgsql STABLE
{settings} AS $$
DECLARE
    letter bigint;
    is_match boolean;
BEGIN
    FOR letter, is_match IN
        SELECT d.id, of_kind IS NULL OR d.kind = of_kind AND d.key = of_key OR NOT d.timer AND d.lane = sender
        FROM {schema}.zctor_dead_letters d WHERE d.id >= from_id ORDER BY d.id
    LOOP
        beyond := max_found <= 0 OR max_rows <= 0;
        IF beyond OR is_match THEN
            RETURN QUERY SELECT d.id, d.kind, d.timer, d.key, d.lane, d.attempts, d.failed_at,
                substr(d.error, 1, max_error::integer), substr(d.body, 1, max_body::integer),
                octet_length(d.body)::bigint, beyond
            FROM {schema}.zctor_dead_letters d WHERE d.id = letter;
            EXIT WHEN beyond;
            max_found := max_found - 1;
        END IF;
        max_rows := max_rows - 1;
    END LOOP;
END
$$;
