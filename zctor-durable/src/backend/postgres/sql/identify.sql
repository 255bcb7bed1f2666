-- Gives a store its one row if only its schema was copied, or all of its tables were truncated.
DO $identify$
DECLARE
    patience text := current_setting('lock_timeout');
    store regclass := format('%I.zctor_store', {schema_text});
    tables regclass[];
    next_table regclass;
    has_rows boolean;
    objection text;
BEGIN

PERFORM pg_advisory_xact_lock(525654585202);
IF EXISTS (SELECT FROM {schema}.zctor_store) THEN
    RETURN;
END IF;

tables := ARRAY(
    SELECT t.oid FROM pg_class t JOIN pg_namespace n ON n.oid = t.relnamespace
    WHERE n.nspname = {schema_text} AND t.relkind IN ('r', 'p') AND (starts_with(t.relname, 'zctor_') OR {is_table_of_rows})
        -- A node that runs during a TRUNCATE records the loss there.
        AND t.relname <> 'zctor_losses'
    ORDER BY t.relname
);

-- Long enough for autovacuum to yield.
PERFORM set_config('lock_timeout', '2s', true);
BEGIN
    IF EXISTS (SELECT FROM unnest(tables) t WHERE row_security_active(t)) THEN
        PERFORM {schema}.zctor_check_policies_1(tables::text[]);
    END IF;
    IF EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = ANY (tables::oid[])) THEN
        objection := 'a subscription fills it';
    -- A dump has the primary keys after the data.
    ELSIF NOT EXISTS (SELECT FROM pg_index WHERE indrelid = store AND indisprimary) THEN
        objection := 'its restore is unfinished';
    END IF;
    FOREACH next_table IN ARRAY tables LOOP
        EXIT WHEN objection IS NOT NULL;
        -- This waits for rows that are not yet committed.
        EXECUTE format('LOCK TABLE %s IN SHARE MODE', next_table);
        EXECUTE format('SELECT EXISTS (SELECT FROM %s)', next_table) INTO has_rows;
        IF has_rows THEN
            objection := format('%s has rows', next_table);
        END IF;
    END LOOP;
EXCEPTION
    WHEN lock_not_available THEN
        objection := 'another session is writing to it';
    WHEN undefined_function THEN
        -- The schema of the first release cannot check policies.
        RAISE 'row-level security can hide its rows' USING ERRCODE = 'ZC003';
END;

IF objection IS NULL THEN
    INSERT INTO {schema}.zctor_store VALUES (replace(gen_random_uuid()::text, '-', ''), 1);
ELSIF NOT EXISTS (SELECT FROM {schema}.zctor_store) THEN
    RAISE 'its table `zctor_store` has no row, and the store might have data, because %; complete the restore '
        'of its data, or to start with the present rows as a new store, run '
        '`INSERT INTO %.zctor_store SELECT md5(random()::text), 1 WHERE NOT EXISTS (SELECT FROM %.zctor_store)`',
        objection, quote_ident({schema_text}), quote_ident({schema_text}) USING ERRCODE = 'ZC006';
END IF;
PERFORM set_config('lock_timeout', patience, true);

END
$identify$;
