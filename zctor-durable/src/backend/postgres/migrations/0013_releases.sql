-- The release of zctor that each row of zctor_nodes has joined with. A node before 0.2.0 has no row.
CREATE TABLE IF NOT EXISTS {schema}.zctor_node_releases (
    node bigint PRIMARY KEY,
    release text NOT NULL
);

-- Follows a join, whose lock on zctor_store keeps other nodes out of this function.
CREATE OR REPLACE FUNCTION {schema}.zctor_record_release_1(self bigint, own_release text)
RETURNS boolean LANGUAGE plpgsql SET jit = off SET lock_timeout = '3s' SET row_security = on AS $$
BEGIN
    DELETE FROM {schema}.zctor_node_releases r WHERE r.node NOT IN (SELECT n.id FROM {schema}.zctor_nodes n);
    INSERT INTO {schema}.zctor_node_releases (node, release) VALUES (self, own_release) ON CONFLICT DO NOTHING;
    RETURN true;
END
$$;

-- A process that obeys the claims of jobs has the tag 0x6a6f62 in the lowest 24 bits of its ID. This refuses any other.
-- Returns a null slot if all are taken.
CREATE OR REPLACE FUNCTION {schema}.zctor_join_1(
    new_node bigint, new_process bigint, new_name text, new_address text, new_host text,
    lowest_clock bigint, slots integer,
    OUT free_slot integer, OUT first_clock bigint, OUT store_id text
) LANGUAGE plpgsql SET jit = off SET lock_timeout = '3s' AS $$
BEGIN
    IF new_process & x'ffffff'::bigint <> x'6a6f62'::bigint THEN
        RAISE 'this node runs zctor 0.1.3 or earlier, which could run jobs twice on this store, because a later '
            'release has upgraded it; deploy your program with zctor 0.1.7 or later, or restore a backup from '
            'before the upgrade' USING ERRCODE = 'ZC008';
    END IF;
    PERFORM {schema}.zctor_begin_write_1();
    PERFORM {schema}.zctor_end_stalled_1(s.xmax) FROM {schema}.zctor_store s;
    PERFORM {schema}.zctor_end_stalled_1(n.xmax) FROM {schema}.zctor_nodes n
    WHERE n.process = new_process AND NOT n.revoked;

    SELECT s.id INTO STRICT store_id FROM {schema}.zctor_store s FOR UPDATE;
    UPDATE {schema}.zctor_nodes n SET revoked = true, revoked_at = clock_timestamp()
    WHERE n.process = new_process AND NOT n.revoked;

    -- One snapshot, so that the clock is above the last one of the slot's earlier node.
    SELECT
        (SELECT min(s) FROM generate_series(0, slots - 1) s
         WHERE s NOT IN (SELECT n.slot FROM {schema}.zctor_nodes n WHERE NOT n.revoked)),
        (SELECT greatest(max(n.clock) + 1, lowest_clock) FROM {schema}.zctor_nodes n)
    INTO free_slot, first_clock;
    IF free_slot IS NULL THEN
        RETURN;
    END IF;
    INSERT INTO {schema}.zctor_nodes (id, clock, process, slot, name, address, host)
    VALUES (new_node, first_clock, new_process, free_slot, new_name, new_address, new_host);

    -- The new row has the highest clock, so no older one is needed for that.
    DELETE FROM {schema}.zctor_nodes WHERE id = ANY (ARRAY(
        SELECT n.id FROM {schema}.zctor_nodes n WHERE n.id = ANY (ARRAY(
            SELECT r.id FROM {schema}.zctor_nodes r WHERE r.revoked ORDER BY r.revoked_at DESC OFFSET 100
        )) FOR UPDATE SKIP LOCKED
    ));
END
$$;

-- Precedes a join. Fails if a node without the tag is running, and revokes the fences of those that stand still,
-- because they may only be frozen. An idle node commits every 300 ms.
CREATE OR REPLACE FUNCTION {schema}.zctor_expel_untagged_1() RETURNS boolean LANGUAGE plpgsql SET jit = off AS $$
DECLARE
    ids bigint[];
    numbers bigint[];
    running record;
BEGIN
    SELECT array_agg(n.id), array_agg(n.commit_number) INTO ids, numbers FROM {schema}.zctor_nodes n
    WHERE NOT n.revoked AND n.process & x'ffffff'::bigint <> x'6a6f62'::bigint;
    IF ids IS NULL THEN
        RETURN true;
    END IF;
    FOR i IN 1..20 LOOP
        PERFORM pg_sleep(0.1);
        SELECT n.name, n.host INTO running FROM {schema}.zctor_nodes n JOIN unnest(ids, numbers) u(id, number) USING (id)
        WHERE NOT n.revoked AND n.commit_number <> u.number;
        IF FOUND THEN
            RAISE 'the node `%` on the host `%` runs zctor 0.1.3 or earlier, which could run jobs twice beside this '
                'release; stop all such nodes, or replace them with 0.1.7 in a rolling update, and then try again',
                running.name, running.host USING ERRCODE = 'ZC008';
        END IF;
    END LOOP;
    PERFORM {schema}.zctor_end_stalled_1(n.xmax) FROM {schema}.zctor_nodes n WHERE n.id = ANY (ids);
    UPDATE {schema}.zctor_nodes n SET revoked = true, revoked_at = clock_timestamp()
    WHERE NOT n.revoked AND n.id = ANY (ids);
    RETURN true;
END
$$;

-- Such a node could not start again after this migration, so the migration fails while one is running.
PERFORM {schema}.zctor_expel_untagged_1();

-- No node calls this function. IF EXISTS would print a notice for each new store.
IF to_regproc(format('%I.zctor_survey_1', {schema_text})) IS NOT NULL THEN
    DROP FUNCTION {schema}.zctor_survey_1;
END IF;
