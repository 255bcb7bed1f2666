-- The functions for tables of rows. sql/catalogue.sql adds their tables with the first table of rows.

-- Changes the marks of the shards that the node has. The commit must not wait for another session, so a
-- locked mark is skipped, which only causes another filling.
CREATE OR REPLACE FUNCTION {schema}.zctor_mark_1(
    self bigint, of_view text, of_kind text, own_signature text, step text, shards smallint[]
) RETURNS boolean LANGUAGE plpgsql
{table_settings} AS $$
DECLARE
    own record;
    own_file oid := pg_relation_filenode(to_regclass(format('%I.%I', {schema_text}, of_view)));
BEGIN
    FOR own IN
        SELECT s.shard, s.epoch FROM {schema}.zctor_shards s
        WHERE s.kind = of_kind AND s.node = self AND (step = 'carry' OR s.shard = ANY (shards))
    LOOP
        IF step = 'begin' THEN
            -- The insert would wait for a session that has deleted the mark and has not committed.
            PERFORM FROM {schema}.zctor_view_marks m WHERE m.name = of_view AND m.shard = own.shard
            FOR UPDATE SKIP LOCKED;
            CONTINUE WHEN NOT FOUND AND EXISTS (
                SELECT FROM {schema}.zctor_view_marks m WHERE m.name = of_view AND m.shard = own.shard
            );
            INSERT INTO {schema}.zctor_view_marks VALUES (of_view, own.shard, own.epoch, own_signature, false, own_file)
            ON CONFLICT (name, shard) DO UPDATE
            SET epoch = own.epoch, signature = own_signature, is_filled = false, file = own_file;
        ELSE
            UPDATE {schema}.zctor_view_marks SET epoch = own.epoch, is_filled = true WHERE ctid = (
                SELECT m.ctid FROM {schema}.zctor_view_marks m
                WHERE m.name = of_view AND m.shard = own.shard AND m.signature = own_signature
                    AND CASE step WHEN 'carry' THEN m.is_filled AND m.epoch = own.epoch - 1 ELSE m.epoch = own.epoch END
                FOR UPDATE SKIP LOCKED
            );
        END IF;
    END LOOP;
    RETURN true;
EXCEPTION WHEN lock_not_available THEN
    RETURN false;
END
$$;

-- Locks a table for a new column. A request in the queue of that lock keeps all others out of the table,
-- so this first waits outside the queue until the table's present users have finished.
CREATE OR REPLACE FUNCTION {schema}.zctor_lock_table_1(of_table regclass) RETURNS void LANGUAGE plpgsql
SET lock_timeout = '2s' AS $$
DECLARE
    holders text[];
BEGIN
    -- This blocks no read or write, and makes autovacuum yield.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', of_table);
    FOR i IN 1..100 LOOP
        SELECT array_agg(l.virtualtransaction) INTO holders
        FROM pg_locks l JOIN pg_database d ON d.oid = l.database AND d.datname = current_database()
        WHERE l.relation = of_table AND l.granted AND l.mode <> 'SIReadLock'
            AND l.pid IS DISTINCT FROM pg_backend_pid() AND (i = 1 OR l.virtualtransaction = ANY (holders));
        IF holders IS NULL THEN
            PERFORM set_config('lock_timeout', '250ms', true);
            EXECUTE format('LOCK TABLE %s', of_table);
            RETURN;
        END IF;
        PERFORM pg_sleep(0.02);
    END LOOP;
    RAISE lock_not_available USING MESSAGE = format('a long transaction uses %s; try again when it has ended', of_table);
END
$$;

-- Runs queries in one snapshot until they have returned max_rows. They have their values in $1. Only a
-- function can give one statement a lock timeout.
CREATE OR REPLACE FUNCTION {schema}.zctor_select_1(of_table text, queries text[], arguments text[], max_rows bigint)
RETURNS SETOF record LANGUAGE plpgsql STABLE
{table_settings} AS $$
DECLARE
    next_query text;
    returned bigint;
BEGIN
    IF row_security_active(format('%I.%I', {schema_text}, of_table)) THEN
        PERFORM {schema}.zctor_check_policies_1(ARRAY[format('%I.%I', {schema_text}, of_table)]);
    END IF;
    FOREACH next_query IN ARRAY queries LOOP
        RETURN QUERY EXECUTE next_query || ' LIMIT $2' USING arguments, max_rows;
        GET DIAGNOSTICS returned = ROW_COUNT;
        max_rows := max_rows - returned;
        EXIT WHEN max_rows = 0;
    END LOOP;
END
$$;

-- Returns the shards for which a view is filled. A client may ask before any node has created the catalogue.
CREATE OR REPLACE FUNCTION {schema}.zctor_filled_1(of_view text, of_kind text, own_signature text)
RETURNS SETOF smallint LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    IF to_regclass(format('%I.zctor_view_marks', {schema_text})) IS NULL THEN
        RETURN;
    END IF;
    RETURN QUERY SELECT m.shard FROM {schema}.zctor_view_marks m
    WHERE m.name = of_view AND m.signature = own_signature AND m.is_filled
        AND m.file = pg_relation_filenode(to_regclass(format('%I.%I', {schema_text}, of_view)))
        AND m.epoch = (SELECT s.epoch FROM {schema}.zctor_shards s WHERE s.kind = of_kind AND s.shard = m.shard);
END
$$;
