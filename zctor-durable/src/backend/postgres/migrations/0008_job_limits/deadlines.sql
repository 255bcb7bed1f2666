-- See `Jobs::deadlines`. It returns one row of nulls while the index of deadlines is missing.
CREATE OR REPLACE FUNCTION {schema}.zctor_deadlines_1(
    of_kind text, after_deadline bytea, after_id bigint, due_by bytea, max_rows bigint
) RETURNS TABLE (deadline bytea, key text, lane text, id bigint) LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    -- The index is recognized by its columns, because it has another name in a partitioned table.
    PERFORM FROM pg_index i WHERE i.indrelid = {messages}::regclass AND i.indisvalid AND i.indpred IS NOT NULL
        AND i.indkey[0] = 1 AND i.indkey[1] = 0 AND i.indkey[2] = 5;
    IF NOT FOUND THEN
        RETURN NEXT;
        RETURN;
    END IF;
    FOR deadline, key, lane, id IN
        SELECT substr(body, position(decode('a7616e7377657273c0', 'hex') IN substr(body, 1, 2048)) - 8, 8),
            m.key, m.lane, m.position
        FROM {schema}.zctor_messages m
        WHERE m.kind = of_kind AND NOT m.timer AND m.key LIKE '_____________-________________'
            AND substr(body, 1, 2) = decode('0bff', 'hex')
            AND substr(body, position(decode('a7616e7377657273c0', 'hex') IN substr(body, 1, 2048)) - 9, 3) = decode('cf0000', 'hex')
            AND (substr(body, position(decode('a7616e7377657273c0', 'hex') IN substr(body, 1, 2048)) - 8, 8), m.position)
                > (after_deadline, after_id)
            AND (
                SELECT f.due = {claimed} AND f.running_on > 0 FROM {schema}.zctor_failures f WHERE f.id = m.id
            ) IS NOT TRUE
        ORDER BY 1, m.position
    LOOP
        RETURN NEXT;
        max_rows := max_rows - 1;
        EXIT WHEN max_rows <= 0 OR deadline > due_by;
    END LOOP;
END
$$;

-- Only jobs with a deadline have an entry. backend/jobs/deadline.rs explains the expression.
CREATE INDEX CONCURRENTLY zctor_deadlines ON {schema}.zctor_messages
    ("kind", (substr(body, position(decode('a7616e7377657273c0', 'hex') IN substr(body, 1, 2048)) - 8, 8)), "position")
    WHERE NOT timer AND key LIKE '_____________-________________'
    AND substr(body, 1, 2) = decode('0bff', 'hex')
    AND substr(body, position(decode('a7616e7377657273c0', 'hex') IN substr(body, 1, 2048)) - 9, 3) = decode('cf0000', 'hex');
