-- The commit number of each live node, and the time at which a joining node first saw that number.
CREATE TABLE IF NOT EXISTS {schema}.zctor_sightings (
    node bigint PRIMARY KEY,
    commit_number bigint NOT NULL,
    seen_at timestamptz NOT NULL
);

-- The processes that each live node cannot reach.
CREATE TABLE IF NOT EXISTS {schema}.zctor_links (
    node bigint PRIMARY KEY,
    unreached bigint[] NOT NULL
);

-- Returns the number that each promotion of a standby raises, or null on a server that does not tell it.
CREATE OR REPLACE FUNCTION {schema}.zctor_timeline_1() RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
    RETURN ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint;
EXCEPTION WHEN OTHERS THEN
    RETURN NULL;
END
$$;

CREATE OR REPLACE FUNCTION {schema}.zctor_roster_2(with_shards boolean) RETURNS TABLE (
    part text, node bigint, number bigint, moved_at bigint, clock bigint, process bigint,
    name text, address text, host text, kinds text[],
    shards smallint[], holders bigint[], epochs bigint[], server_time bigint, timeline bigint
) LANGUAGE plpgsql STABLE SET jit = off AS $$
BEGIN
    RETURN QUERY SELECT r.*, (SELECT {schema}.zctor_timeline_1()) FROM {schema}.zctor_roster_1(with_shards) r;
END
$$;

-- Joins, and takes the time from the server. Returns a null slot if all are taken.
CREATE OR REPLACE FUNCTION {schema}.zctor_join_2(
    new_node bigint, new_process bigint, new_name text, new_address text, new_host text,
    slots integer, known_store text, patience_ms bigint,
    known_timeline bigint, seen_node bigint, seen_number bigint,
    OUT free_slot integer, OUT first_clock bigint, OUT store_id text, OUT database text, OUT server_time bigint
) LANGUAGE plpgsql SET jit = off SET lock_timeout = '3s' AS $$
BEGIN
    PERFORM {schema}.zctor_begin_write_1();
    PERFORM {schema}.zctor_end_stalled_1(s.xmax) FROM {schema}.zctor_store s;
    SELECT s.id INTO STRICT store_id FROM {schema}.zctor_store s FOR UPDATE;
    IF store_id <> known_store THEN
        RAISE 'the schema has another store than at the start of this node' USING ERRCODE = 'ZC005';
    END IF;
    -- An upgrade of PostgreSQL begins the timelines again too, but keeps the node's commits.
    IF {schema}.zctor_timeline_1() < known_timeline AND NOT EXISTS (
        SELECT FROM {schema}.zctor_nodes n WHERE n.id = seen_node AND n.commit_number >= seen_number
    ) THEN
        RAISE 'the server is a former primary, and lacks the commits since the fail-over' USING ERRCODE = 'ZC005';
    END IF;

    -- A process that exits within seconds sees no other node stand still for long enough to revoke it.
    -- So each one leaves its sightings to the next. A node with shards is left to the running nodes,
    -- which can tell its silence from an outage of the database.
    UPDATE {schema}.zctor_nodes SET revoked = true, revoked_at = clock_timestamp() WHERE id = ANY (ARRAY(
        SELECT n.id FROM {schema}.zctor_nodes n
        JOIN {schema}.zctor_sightings s ON s.node = n.id AND s.commit_number = n.commit_number
        WHERE NOT n.revoked AND extract(epoch FROM clock_timestamp() - s.seen_at) * 1000 >= patience_ms
            AND n.id NOT IN (SELECT h.node FROM {schema}.zctor_shards h)
        FOR UPDATE OF n SKIP LOCKED
    ));

    -- The lowest clock is in microseconds since 2000: see `first_clock` in backend/mod.rs.
    SELECT j.free_slot, j.first_clock INTO free_slot, first_clock FROM {schema}.zctor_join_1(
        new_node, new_process, new_name, new_address, new_host,
        (SELECT CASE WHEN micros < 2 ^ 52 THEN micros ELSE 0 END
         FROM (SELECT (extract(epoch FROM clock_timestamp())::numeric - 946684800) * 1000000) t(micros))::bigint,
        slots
    ) j;

    DELETE FROM {schema}.zctor_sightings s WHERE (s.node, s.commit_number) NOT IN (
        SELECT n.id, n.commit_number FROM {schema}.zctor_nodes n WHERE NOT n.revoked
    );
    INSERT INTO {schema}.zctor_sightings
    SELECT n.id, n.commit_number, clock_timestamp() FROM {schema}.zctor_nodes n WHERE NOT n.revoked
    ON CONFLICT DO NOTHING;
    DELETE FROM {schema}.zctor_links WHERE node = ANY (ARRAY(
        SELECT l.node FROM {schema}.zctor_links l
        WHERE l.node NOT IN (SELECT n.id FROM {schema}.zctor_nodes n WHERE NOT n.revoked)
        FOR UPDATE SKIP LOCKED
    ));
    IF free_slot IS NOT NULL THEN
        INSERT INTO {schema}.zctor_links VALUES (new_node, '{}');
    END IF;
    database := current_database();
    server_time := extract(epoch FROM clock_timestamp()) * 1000;
END
$$;

-- Stores the processes that a node cannot reach, and returns the lists of all live nodes.
CREATE OR REPLACE FUNCTION {schema}.zctor_links_1(self bigint, processes bigint[])
RETURNS TABLE (node bigint, unreached bigint[]) LANGUAGE plpgsql SET jit = off SET lock_timeout = '3s' AS $$
BEGIN
    UPDATE {schema}.zctor_links l SET unreached = processes WHERE l.node = self AND l.unreached <> processes;
    RETURN QUERY SELECT l.node, l.unreached FROM {schema}.zctor_links l
    JOIN {schema}.zctor_nodes n ON n.id = l.node WHERE NOT n.revoked;
END
$$;
