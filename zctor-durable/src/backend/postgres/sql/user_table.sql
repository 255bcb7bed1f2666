IF NOT {has_table} THEN
    CREATE TABLE {table} ({definitions}, PRIMARY KEY (key, seq));
    DELETE FROM {schema}.zctor_tables WHERE name = '{name}';
    INSERT INTO {schema}.zctor_tables VALUES ('{name}', {kind}, {is_view});
    created := created || '{name}'::name;
ELSIF NOT EXISTS (SELECT FROM {schema}.zctor_tables WHERE name = '{name}')
    AND EXISTS (SELECT FROM pg_class t WHERE t.oid = to_regclass({table_text}) AND {is_table_of_rows})
THEN
    -- A copy of the schema has the table without its entry. Rows in it might belong to another enum.
    IF row_security_active({table_text}) THEN
        PERFORM {schema}.zctor_check_policies_1(ARRAY[{table_text}]);
    END IF;
    IF EXISTS (SELECT FROM {table}) THEN
        RAISE 'the table `{name}` has rows, but no entry in `zctor_tables`; choose another name in '
            '`#[row(table = ...)]`, which leaves them behind, or if the rows belong to this enum, run '
            '`INSERT INTO %.zctor_tables VALUES (''{name}'', %, {is_view}) ON CONFLICT DO NOTHING`',
            quote_ident({schema_text}), quote_literal({kind}) USING ERRCODE = 'ZC006';
    END IF;
    INSERT INTO {schema}.zctor_tables VALUES ('{name}', {kind}, {is_view});
ELSIF NOT EXISTS (SELECT FROM {schema}.zctor_tables WHERE name = '{name}' AND kind = {kind} AND is_view = {is_view}) THEN
    RAISE 'the name `{name}` is taken. If the enum was renamed, keep its states and rows with `#[tag("%")]`. '
        'Otherwise choose another name in `#[row(table = ...)]`, which leaves the existing rows behind',
        coalesce((SELECT kind FROM {schema}.zctor_tables WHERE name = '{name}' AND kind <> {kind}), 'OldName');
END IF;
{additions}
-- The arguments are the ranges to delete, and then the columns of the rows to write.
IF NOT {has_function} THEN
CREATE OR REPLACE FUNCTION {schema}.{function}({key_type}[], bigint[], bigint[], {arrays})
RETURNS boolean LANGUAGE plpgsql
{table_settings} AS $$
#variable_conflict use_column
BEGIN
    LOCK TABLE {table} IN ROW EXCLUSIVE MODE NOWAIT;
    IF row_security_active({table_text}) THEN
        PERFORM {schema}.zctor_check_policies_1(ARRAY[{table_text}]);
    END IF;
    IF $1 IS NOT NULL THEN
        -- The order leaves the planner only the primary key, even while the table is empty.
        DELETE FROM ONLY {table} WHERE ctid = ANY (ARRAY(
            SELECT r.ctid FROM unnest($1, $2, $3) u(key, low, high), LATERAL (
                SELECT t.ctid FROM ONLY {table} t WHERE t.key = u.key AND t.seq BETWEEN u.low AND u.high ORDER BY t.seq
            ) r
        ));
    END IF;
    IF $4 IS NOT NULL THEN
        INSERT INTO {table} AS t ({columns}) SELECT {unnested}
        {on_conflict};
    END IF;
    RETURN true;
END
$$;
END IF;
