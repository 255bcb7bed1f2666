-- The first column says what a row is about, and `detail` has a kind's oldest error or an actor's key.
-- It leaves out the error in a claim, because the next attempt has begun, and may simply be a long one.
CREATE OR REPLACE FUNCTION {schema}.zctor_survey_2(late_by bigint, max_late bigint, crowded bigint)
RETURNS TABLE (subject text, kind text, detail text, total bigint, late_timers bigint, oldest bigint)
LANGUAGE plpgsql STABLE
{settings} AS $$
DECLARE
    of_kind text;
BEGIN
    FOREACH of_kind IN ARRAY {schema}.zctor_kinds_1() LOOP
        SELECT 'kind', of_kind, count(*), min(m.position) INTO subject, kind, total, oldest
        FROM {schema}.zctor_messages m WHERE m.kind = of_kind AND NOT m.timer;
        SELECT f.error INTO detail FROM {schema}.zctor_failures f WHERE f.id = oldest AND f.due > late_by AND f.due <> {claimed};
        SELECT count(*) INTO late_timers FROM (
            SELECT FROM {schema}.zctor_messages m
            WHERE m.kind = of_kind AND m.timer AND m.position = 0 AND m.due <= late_by
            ORDER BY m.due LIMIT max_late
        ) late;
        RETURN NEXT;
        IF total >= crowded THEN
            RETURN QUERY SELECT 'actor', of_kind, m.key, count(*), NULL::bigint, NULL::bigint
            FROM {schema}.zctor_messages m
            WHERE m.kind = of_kind AND NOT m.timer GROUP BY m.key HAVING count(*) >= crowded ORDER BY m.key;
        END IF;
    END LOOP;
    RETURN QUERY SELECT 'dead', d.kind, NULL::text, count(*), NULL::bigint, NULL::bigint
    FROM {schema}.zctor_dead_letters d GROUP BY d.kind;
    RETURN QUERY SELECT 'loss', '', NULL::text, count(*), NULL::bigint, max(l.noticed_at) FROM {schema}.zctor_losses l;
END
$$;
