-- The roles that can open the store: they may read zctor_store, and no policy hides its row or a state.
-- PUBLIC is 0. A group stands for its members, and superusers need no rights.
WITH able AS (
    SELECT r.oid FROM pg_class t JOIN pg_namespace n ON n.oid = t.relnamespace, (
        SELECT oid, rolname, rolbypassrls FROM pg_roles WHERE NOT rolsuper UNION ALL SELECT 0, 'public', false
    ) r
    WHERE n.nspname = {schema_text} AND t.relname IN ('zctor_store', 'zctor_states')
    GROUP BY r.oid
    HAVING bool_and((t.relname <> 'zctor_store' OR has_any_column_privilege(r.rolname, t.oid, 'SELECT')) AND (
        NOT t.relrowsecurity OR r.rolbypassrls
        OR NOT t.relforcerowsecurity AND pg_has_role(r.oid, t.relowner, 'USAGE')
        OR (
            SELECT bool_or(p.polpermissive AND pg_get_expr(p.polqual, p.polrelid) = 'true')
                AND bool_and(p.polpermissive OR pg_get_expr(p.polqual, p.polrelid) = 'true')
            FROM pg_policy p, unnest(p.polroles) g
            WHERE p.polrelid = t.oid AND p.polcmd IN ('*', 'r') AND (g = 0 OR pg_has_role(r.oid, g, 'USAGE'))
        ) IS TRUE
    ))
)
SELECT a.oid FROM able a
WHERE a.oid = 0 OR 0 NOT IN (TABLE able) AND a.oid NOT IN (
    SELECT m.member FROM pg_auth_members m JOIN able g ON g.oid = m.roleid WHERE pg_has_role(m.member, m.roleid, 'USAGE')
)
