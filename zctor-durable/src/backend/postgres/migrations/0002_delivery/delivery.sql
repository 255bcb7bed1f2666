-- The attempts of a waiting tell or timer, by its ID. In a store that is older than this table,
-- a row may be missing, or may outlast its message.
CREATE TABLE IF NOT EXISTS {schema}.zctor_failures (
    id bigint PRIMARY KEY,
    kind text COLLATE "C" NOT NULL,
    timer boolean NOT NULL,
    key text COLLATE "C" NOT NULL,
    lane text COLLATE "C" NOT NULL,
    shard smallint NOT NULL CHECK (shard BETWEEN 0 AND 255),
    due bigint NOT NULL,
    scheduled bigint NOT NULL,
    first_attempt bigint NOT NULL,
    crashes bigint NOT NULL,
    running_on bigint NOT NULL,
    uptime bigint NOT NULL,
    error text NOT NULL
) WITH (
    autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 1000,
    autovacuum_vacuum_cost_delay = 1, autovacuum_vacuum_cost_limit = 1000, vacuum_index_cleanup = true
);

-- CREATE INDEX IF NOT EXISTS would wait for running commits. Only queries that state the index's
-- condition can use it, so the planner cannot prefer it to the primary key while the table is empty.
IF to_regclass(format('%I.zctor_retries', {schema_text})) IS NULL THEN
    CREATE INDEX zctor_retries ON {schema}.zctor_failures (kind, due, id) WHERE shard >= 0;
END IF;

-- A heartbeat beside a long commit. It changes the number that other nodes watch, within the range
-- that the commit accepts. Once the commit runs, its lock on the row prevents a takeover.
CREATE OR REPLACE FUNCTION {schema}.zctor_beat_1(self bigint, from_number bigint, slack bigint)
RETURNS boolean LANGUAGE plpgsql
{settings} AS $$
BEGIN
    PERFORM FROM {schema}.zctor_nodes n
    WHERE n.id = self AND n.commit_number BETWEEN from_number AND from_number + slack - 1 AND NOT n.revoked
    FOR NO KEY UPDATE SKIP LOCKED;
    IF FOUND THEN
        UPDATE {schema}.zctor_nodes n SET commit_number = n.commit_number + 1 WHERE n.id = self;
    END IF;
    RETURN FOUND;
END
$$;

-- Returns the first messages of each lane: see `LaneRead` in backend/delivery.rs. A row without a body
-- is the message before which a lane has ended. Lanes beyond max_bytes get a row with only their place.
CREATE OR REPLACE FUNCTION {schema}.zctor_scan_lanes_1(
    of_kind text, timers boolean[], keys text[], lanes text[], afters bigint[], limits bigint[],
    due_by bigint, max_body bigint, lane_bytes bigint, max_bytes bigint
) RETURNS TABLE (
    place bigint, id bigint, due bigint, period bigint, attempts bigint, body bytea,
    failure_due bigint, scheduled bigint, first_attempt bigint, crashes bigint, running_on bigint,
    uptime bigint, error text
) LANGUAGE plpgsql STABLE
{settings} AS $$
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
            FROM {schema}.zctor_messages m
            LEFT JOIN LATERAL (SELECT * FROM {schema}.zctor_failures f WHERE f.id = m.id LIMIT 1) f ON true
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

-- Reads max_rows tells, and returns the first tell of each lane if that is due. The shards are a bit
-- each. The last row has no ID: it has the last lane if more may follow, and the earliest time of a
-- first tell that is not due and is missing from zctor_retries.
CREATE OR REPLACE FUNCTION {schema}.zctor_scan_tells_1(
    of_kind text, shards bytea, from_key text, from_lane text, due_by bigint, max_rows bigint
) RETURNS TABLE (key text, lane text, timer boolean, id bigint, due bigint, is_orphaned boolean)
LANGUAGE plpgsql STABLE
{settings} AS $$
DECLARE
    r record;
    next_due bigint;
BEGIN
    timer := false;
    is_orphaned := false;
    FOR r IN SELECT m.key, m.lane, m.id, m.due, m.shard FROM {schema}.zctor_messages m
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
            IF (SELECT f.due FROM {schema}.zctor_failures f WHERE f.id = r.id) IS DISTINCT FROM r.due THEN
                next_due := r.due;
            END IF;
        END IF;
    END LOOP;
    SELECT NULL, next_due, CASE WHEN max_rows = 0 THEN key END INTO id, due, key;
    RETURN NEXT;
END
$$;

-- Returns the timers or the failures that are due, and then the next one if it is before the horizon.
CREATE OR REPLACE FUNCTION {schema}.zctor_scan_due_1(
    of_kind text, shards bytea, of_timers boolean, from_due bigint, from_key text, from_lane text,
    from_id bigint, due_by bigint, horizon bigint, max_rows bigint
) RETURNS TABLE (key text, lane text, timer boolean, id bigint, due bigint, is_orphaned boolean)
LANGUAGE plpgsql STABLE
{settings} AS $$
DECLARE
    entries refcursor;
BEGIN
    IF of_timers THEN
        OPEN entries NO SCROLL FOR
        SELECT m.key, m.lane, true, m.id, m.due, false FROM {schema}.zctor_messages m
        WHERE m.kind = of_kind AND m.timer AND m.position = 0 AND get_bit(shards, m.shard) = 1
            AND (m.due, m.key, m.lane) >= (from_due, from_key, from_lane) AND m.due <= horizon
        ORDER BY m.due, m.key, m.lane;
    ELSE
        OPEN entries NO SCROLL FOR
        SELECT f.key, f.lane, f.timer, f.id, f.due, f.id IS DISTINCT FROM (
            SELECT m.id FROM {schema}.zctor_messages m
            WHERE m.kind = f.kind AND m.timer = f.timer AND m.key = f.key AND m.lane = f.lane
                AND m.position = CASE WHEN f.timer THEN 0 ELSE f.id END
        ) FROM {schema}.zctor_failures f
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

-- Counts the tells that wait for one actor.
CREATE OR REPLACE FUNCTION {schema}.zctor_backlog_1(of_kind text, of_key text) RETURNS bigint
LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    RETURN (SELECT count(*) FROM {schema}.zctor_messages m WHERE m.kind = of_kind AND NOT m.timer AND m.key = of_key);
END
$$;
