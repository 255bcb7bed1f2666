SELECT {schema}.zctor_check_1({seen}), {schema}.zctor_begin_write_1();

-- Replaces the states that still have their old versions and texts. A subquery with a limit is run for each
-- row, and the conflict finds its row by the primary key, so no plan reads the whole table.
WITH wanted AS MATERIALIZED (
    SELECT u.*, (
        SELECT true FROM {schema}.zctor_states s
        WHERE s.kind = {kind} AND s.key = u.key AND s.version = u.old_version AND s.state = u.old_state
        LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED
    ) AS is_held
    FROM unnest(
        (SELECT current_setting('zctor.keys')::text[]),
        (SELECT current_setting('zctor.old_versions')::bigint[]),
        (SELECT current_setting('zctor.old_states')::text[]),
        (SELECT current_setting('zctor.new_versions')::bigint[]),
        (SELECT current_setting('zctor.new_states')::text[])
    ) WITH ORDINALITY u(key, old_version, old_state, new_version, new_state, place)
), written AS (
    -- Each of these rows is locked, so none is inserted.
    INSERT INTO {schema}.zctor_states (kind, key, version, state)
    SELECT {kind}, w.key, w.new_version, w.new_state FROM wanted w WHERE w.is_held
    ON CONFLICT (kind, key) DO UPDATE SET version = excluded.version, state = excluded.state
)
-- One letter for each state: written, locked or changed. With a long answer, the server would wait for the
-- client before the commit.
SELECT string_agg(CASE
    WHEN w.is_held THEN 'w'
    WHEN (
        SELECT s.version = w.old_version AND s.state = w.old_state FROM {schema}.zctor_states s
        WHERE s.kind = {kind} AND s.key = w.key LIMIT 1
    ) THEN 'l'
    ELSE 'c'
END, '' ORDER BY w.place) FROM wanted w;

COMMIT
