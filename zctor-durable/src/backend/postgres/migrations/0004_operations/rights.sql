-- The functions for tables of rows, without the catalogue's tables. A node of 0.1.3 would create them with
-- its first table, and let every role call them.
{catalogue_functions}

-- A client may ask before any node has created the catalogue. 0.1.3 expects only a missing function then.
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
