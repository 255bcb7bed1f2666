-- Fails if the transaction would not see what others commit while it waits for a lock. Lets the
-- client see the warning about a cancelled wait for a standby, which is the only sign of that.
CREATE OR REPLACE FUNCTION {schema}.zctor_begin_write_1() RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') THEN
        RAISE 'the isolation level is %', current_setting('transaction_isolation')
            USING ERRCODE = 'ZC001';
    END IF;
    RETURN set_config('client_min_messages', 'warning', true) IS NOT NULL;
END
$$;

-- Ends a transaction that waits for its client. A frozen client would keep its locks forever.
CREATE OR REPLACE FUNCTION {schema}.zctor_end_stalled_1(holder xid) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_terminate_backend(a.pid) FROM pg_stat_activity a
    WHERE a.backend_xid = holder AND a.wait_event_type = 'Client'
        AND a.xact_start < clock_timestamp() - interval '500 ms';
EXCEPTION WHEN insufficient_privilege THEN
    -- It belongs to another role.
END
$$;

-- Returns a row for the store, one for each live node, and one for the shards of each kind.
CREATE OR REPLACE FUNCTION {schema}.zctor_roster_1(with_shards boolean) RETURNS TABLE (
    part text, node bigint, number bigint, moved_at bigint, clock bigint, process bigint,
    name text, address text, host text, kinds text[],
    shards smallint[], holders bigint[], epochs bigint[], server_time bigint
) LANGUAGE plpgsql STABLE
SET jit = off SET plan_cache_mode = force_generic_plan SET lock_timeout = '3s' AS $$
BEGIN
    FOR node, number, moved_at, clock, process, name, address, host, kinds IN
        SELECT n.id, n.commit_number, n.moved_at, n.clock, n.process, n.name, n.address, n.host, n.kinds
        FROM {schema}.zctor_nodes n WHERE NOT n.revoked ORDER BY n.id
    LOOP
        part := 'node';
        RETURN NEXT;
    END LOOP;
    IF with_shards THEN
        FOR name, shards, holders, epochs IN
            SELECT s.kind, array_agg(s.shard), array_agg(s.node), array_agg(s.epoch)
            FROM {schema}.zctor_shards s GROUP BY s.kind
        LOOP
            part := 'kind';
            RETURN NEXT;
        END LOOP;
    END IF;
    SELECT 'store', coalesce(max(n.clock), 0), extract(epoch FROM clock_timestamp()) * 1000, NULL, NULL, NULL
    INTO part, clock, server_time, shards, holders, epochs FROM {schema}.zctor_nodes n;
    RETURN NEXT;
END
$$;

-- The part of a commit that concerns nodes and shards. It skips rows that others have locked, because
-- their nodes may be frozen.
CREATE OR REPLACE FUNCTION {schema}.zctor_move_1(
    self bigint, victims bigint[], victim_numbers bigint[],
    released_kinds text[], released_shards smallint[],
    claimed_kinds text[], claimed_shards smallint[], claimed_epochs bigint[]
) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    r record;
BEGIN
    FOR r IN SELECT * FROM unnest(victims, victim_numbers) u(id, number) LOOP
        PERFORM FROM {schema}.zctor_nodes n
        WHERE n.id = r.id AND n.commit_number = r.number AND NOT n.revoked FOR UPDATE SKIP LOCKED;
        IF FOUND THEN
            UPDATE {schema}.zctor_nodes n SET revoked = true, revoked_at = clock_timestamp()
            WHERE n.id = r.id;
        ELSE
            PERFORM {schema}.zctor_end_stalled_1(n.xmax) FROM {schema}.zctor_nodes n
            WHERE n.id = r.id AND n.commit_number = r.number AND NOT n.revoked;
        END IF;
    END LOOP;

    FOR r IN SELECT * FROM unnest(released_kinds, released_shards) u(kind, shard) LOOP
        UPDATE {schema}.zctor_shards s SET node = 0
        WHERE s.kind = r.kind AND s.shard = r.shard AND s.node = self;
    END LOOP;

    FOR r IN SELECT * FROM unnest(claimed_kinds, claimed_shards, claimed_epochs) u(kind, shard, epoch) LOOP
        IF r.epoch = 0 AND NOT EXISTS (
            SELECT FROM {schema}.zctor_shards s WHERE s.kind = r.kind AND s.shard = r.shard
        ) THEN
            -- An insert cannot skip the rows that another node is inserting, so one node adds all.
            CONTINUE WHEN NOT pg_try_advisory_xact_lock(
                hashtext({schema_text}), hashtext(r.kind)
            );
            INSERT INTO {schema}.zctor_shards SELECT r.kind, generate_series(0, 255), 0, 0
            ON CONFLICT DO NOTHING;
        END IF;
        PERFORM FROM {schema}.zctor_shards s
        WHERE s.kind = r.kind AND s.shard = r.shard AND s.epoch = r.epoch
            AND (SELECT n.revoked FROM {schema}.zctor_nodes n WHERE n.id = s.node) IS NOT FALSE
        FOR UPDATE SKIP LOCKED;
        IF FOUND THEN
            UPDATE {schema}.zctor_shards s SET node = self, epoch = s.epoch + 1
            WHERE s.kind = r.kind AND s.shard = r.shard;
        END IF;
    END LOOP;
END
$$;
