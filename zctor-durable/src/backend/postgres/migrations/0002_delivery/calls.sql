-- Like zctor_read_1, and then returns a row for each page of the IDs of an actor's receipts.
CREATE OR REPLACE FUNCTION {schema}.zctor_read_2(
    actor_kinds text[], actor_keys text[], receipt_kinds text[], receipt_keys text[], receipt_ids text[],
    page_kinds text[], page_keys text[], page_starts text[], page_limits bigint[]
) RETURNS TABLE (
    version bigint, state text, names text[], timer_ids bigint[], digest bigint, expires bigint, reply bytea
) LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    RETURN QUERY SELECT * FROM {schema}.zctor_read_1(
        NULL, NULL, actor_kinds, actor_keys, receipt_kinds, receipt_keys, receipt_ids
    );
    IF page_kinds IS NOT NULL THEN
        RETURN QUERY SELECT NULL::bigint, NULL::text, ARRAY(
            SELECT r.id FROM {schema}.zctor_receipts r
            WHERE r.kind = u.kind AND r.key = u.key AND r.id >= u.start ORDER BY r.id LIMIT u.max_rows
        ), NULL::bigint[], NULL::bigint, NULL::bigint, NULL::bytea
        FROM unnest(page_kinds, page_keys, page_starts, page_limits) WITH ORDINALITY u(kind, key, start, max_rows, place)
        ORDER BY u.place;
    END IF;
END
$$;
