-- The statements that take a blanket right to call the functions, of PUBLIC or from default privileges,
-- from the roles that cannot open the store.
WITH known AS MATERIALIZED (
    SELECT ARRAY({users}) AS users
), own AS (
    SELECT p.oid, p.proname, p.proowner, p.pronamespace, coalesce(p.proacl, acldefault('f', p.proowner)) AS rights,
        p.proname IN ('zctor_select_1', 'zctor_check_policies_1') AS runs_text
    FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
    WHERE n.nspname = {schema_text} AND starts_with(p.proname, 'zctor_') AND pg_has_role(p.proowner, 'USAGE')
), blanket AS (
    SELECT f.oid, f.proname, a.grantee FROM known, own f, aclexplode(f.rights) a
    WHERE (f.runs_text OR NOT {is_new}) AND 0 <> ALL (known.users)
        AND a.grantor = f.proowner AND a.grantee <> f.proowner AND NOT a.is_grantable
        AND (a.grantee = 0 OR (a.grantee, true) IN (
            SELECT e.grantee, d.defaclnamespace IN (0, f.pronamespace)
            FROM pg_default_acl d, aclexplode(d.defaclacl) e WHERE d.defaclobjtype = 'f'
        ) AND NOT EXISTS (
            -- A service can have the tables from one group, and the functions from another.
            SELECT FROM pg_roles r, unnest(known.users) u
            WHERE (r.oid = a.grantee OR NOT pg_has_role(r.oid, f.proowner, 'USAGE'))
                AND pg_has_role(r.oid, a.grantee, 'USAGE') AND pg_has_role(r.oid, u, 'USAGE')
        ))
)
SELECT format('REVOKE ALL ON ROUTINE %s FROM %s', b.oid::regprocedure,
    coalesce(nullif(b.grantee, 0)::regrole::text, 'PUBLIC'))
FROM blanket b
UNION ALL
SELECT format('GRANT EXECUTE ON ROUTINE %s TO %s', f.oid::regprocedure, u::regrole)
FROM known, unnest(known.users) u, own f
WHERE NOT pg_has_role(u, f.proowner, 'USAGE') AND EXISTS (
    -- Those that run text were closed before the service's role was known.
    SELECT FROM blanket b WHERE b.grantee = 0 AND (b.oid = f.oid OR f.runs_text AND b.proname = 'zctor_commit_1')
)
