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
