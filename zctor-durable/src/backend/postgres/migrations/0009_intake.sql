-- The jobs and tells that callers insert in their own transactions, until a node moves them to zctor_messages.
-- The ID sorts by time. It is no sequence, because a role that dumps the tables would lack the right to read that.
-- Vacuum does not shorten the table, because its lock would stall the callers.
CREATE TABLE IF NOT EXISTS {schema}.zctor_intake (
    id bytea PRIMARY KEY DEFAULT timestamptz_send(clock_timestamp()) || uuid_send(gen_random_uuid()),
    entry bytea NOT NULL CONSTRAINT zctor_intake_size CHECK (octet_length(entry) <= 32 << 20)
) WITH (
    autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 1000, vacuum_truncate = false,
    autovacuum_vacuum_cost_delay = 1, autovacuum_vacuum_cost_limit = 1000, vacuum_index_cleanup = true
);

-- Returns the first rows, with the highest clock of all nodes. It always begins at the start of the index, because
-- a transaction may commit long after its insert.
CREATE OR REPLACE FUNCTION {schema}.zctor_intake_1(max_rows bigint, max_bytes bigint, skips_locked boolean)
RETURNS TABLE (id bytea, entry bytea, clock bigint) LANGUAGE plpgsql
{settings} AS $$
DECLARE
    entries refcursor;
BEGIN
    IF row_security_active({intake}) THEN
        PERFORM {schema}.zctor_check_policies_1(ARRAY[{intake}]);
    END IF;
    IF skips_locked THEN
        -- Waits for the nodes' commits. Passing over their rows would change the order of tells.
        PERFORM pg_advisory_xact_lock(hashtext({schema_text}), hashtext('/intake'));
        OPEN entries NO SCROLL FOR
        SELECT i.id, i.entry FROM {schema}.zctor_intake i ORDER BY i.id LIMIT max_rows FOR UPDATE SKIP LOCKED;
    ELSE
        OPEN entries NO SCROLL FOR SELECT i.id, i.entry FROM {schema}.zctor_intake i ORDER BY i.id LIMIT max_rows;
    END IF;
    WHILE max_bytes > 0 LOOP
        FETCH entries INTO id, entry;
        EXIT WHEN NOT FOUND;
        IF clock IS NULL THEN
            -- Without these rights, the page would fail the whole batch of its commit.
            IF NOT (has_table_privilege({intake}, 'UPDATE') AND has_table_privilege({intake}, 'DELETE')) THEN
                RAISE insufficient_privilege USING MESSAGE = 'permission denied for table zctor_intake';
            END IF;
            SELECT coalesce(max(n.clock), 0) INTO clock FROM {schema}.zctor_nodes n;
        END IF;
        RETURN NEXT;
        max_bytes := max_bytes - octet_length(entry);
    END LOOP;
    CLOSE entries;
END
$$;

-- Precedes a commit, and applies its admissions: see backend/intake.rs. The dead letters, and the messages that are
-- `in_page`, are stored only if this deletes all rows of the page.
CREATE OR REPLACE FUNCTION {schema}.zctor_admit_1(
    self bigint, from_number bigint, present bigint, page bytea[], in_page boolean[],
    kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], ids bigint[], dues bigint[],
    bodies bytea[], receipt_keys text[], receipt_ids text[], expiries bigint[],
    dead_ids bigint[], dead_kinds text[], dead_keys text[], dead_lanes text[], dead_errors text[], dead_bodies bytea[]
) RETURNS boolean LANGUAGE plpgsql
{settings} AS $$
DECLARE
    has_page boolean := false;
    winners bigint[];
BEGIN
    PERFORM FROM {schema}.zctor_nodes n WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN true;
    END IF;
    IF page IS NOT NULL THEN
        -- One node at a time, or two nodes with the same page could each lock a part of it.
        IF pg_try_advisory_xact_lock(hashtext({schema_text}), hashtext('/intake')) THEN
            SELECT count(*) = cardinality(page) INTO has_page
            FROM (SELECT FROM {schema}.zctor_intake i WHERE i.id = ANY (page) FOR UPDATE SKIP LOCKED) locked;
        END IF;
    END IF;
    IF has_page THEN
        DELETE FROM {schema}.zctor_intake i WHERE i.id = ANY (page);
        IF dead_ids IS NOT NULL THEN
            INSERT INTO {schema}.zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body)
            SELECT unnest(dead_ids), unnest(dead_kinds), false, unnest(dead_keys), unnest(dead_lanes), 0, present,
                unnest(dead_errors), unnest(dead_bodies);
        END IF;
    END IF;

    -- A receipt has the ID of its message as its digest. The order keeps two nodes with the same IDs from a
    -- deadlock, and the subquery spares a known ID the lock on its row.
    WITH won AS (
        INSERT INTO {schema}.zctor_receipts AS r (kind, key, id, digest, expires, reply)
        SELECT DISTINCT ON (u.kind, u.key, u.id) u.kind, u.key, u.id, u.message, u.expires, ''::bytea
        FROM unnest(in_page, kinds, receipt_keys, receipt_ids, ids, expiries) u(is_paged, kind, key, id, message, expires)
        WHERE u.id IS NOT NULL AND (has_page OR NOT u.is_paged) AND (
            SELECT k.expires > present FROM {schema}.zctor_receipts k WHERE k.kind = u.kind AND k.key = u.key AND k.id = u.id
        ) IS NOT TRUE
        ORDER BY u.kind, u.key, u.id, u.message
        ON CONFLICT (kind, key, id) DO UPDATE SET digest = excluded.digest, expires = excluded.expires
        WHERE r.expires <= present
        RETURNING r.digest
    ) SELECT array_agg(w.digest) INTO winners FROM won w;

    INSERT INTO {schema}.zctor_messages (kind, timer, key, lane, position, shard, id, due, attempts, body)
    SELECT u.kind, u.timer, u.key, u.lane, CASE WHEN u.timer THEN 0 ELSE u.id END, u.shard, u.id, u.due, 0, u.body
    FROM unnest(in_page, kinds, timers, keys, lanes, shards, ids, dues, bodies, receipt_ids)
        u(is_paged, kind, timer, key, lane, shard, id, due, body, receipt)
    WHERE (has_page OR NOT u.is_paged) AND (u.receipt IS NULL OR u.id IN (SELECT unnest(winners)));
    RETURN true;
END
$$;
