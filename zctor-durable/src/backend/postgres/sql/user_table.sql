IF NOT {has_table} THEN
    CREATE TABLE {table} ({definitions}, PRIMARY KEY (key, seq));
    DELETE FROM {schema}.zctor_tables WHERE name = '{name}';
    INSERT INTO {schema}.zctor_tables VALUES ('{name}', {kind}, {is_view});
    created := created || '{name}'::name;{gaps}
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
