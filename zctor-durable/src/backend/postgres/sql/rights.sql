-- What was added gets its rights and its owner from the first tables and functions, because an earlier
-- `GRANT ... ON ALL TABLES` has covered only the tables that were there.
DECLARE
    nodes pg_class := (SELECT c FROM pg_class c WHERE c.oid = format('%I.zctor_nodes', {schema_text})::regclass);
    states pg_class := (SELECT c FROM pg_class c WHERE c.oid = format('%I.zctor_states', {schema_text})::regclass);
    model pg_proc := (SELECT p FROM pg_proc p WHERE p.oid = format('%I.zctor_commit_1', {schema_text})::regproc);
    table_rights aclitem[];
    added record;
    granted record;
    statement text;
BEGIN
    -- A role needs a privilege on both tables: monitors read only the nodes, and reports only the states.
    -- A member of a group gets no separate grant, which would outlast its membership.
    WITH listed AS (
        SELECT * FROM aclexplode(coalesce(states.relacl, acldefault('r', states.relowner)))
    ), held AS (
        SELECT r.oid, r.rolname, l.privilege_type, bool_or(l.grantee = r.oid) AS is_listed
        FROM (SELECT oid, rolname, rolsuper FROM pg_roles UNION ALL SELECT 0, 'public', false) r, listed l
        -- Thousands of roles take a second, which must not prolong the lock for a new column.
        WHERE EXISTS (
                SELECT FROM pg_class c
                WHERE c.relnamespace = nodes.relnamespace AND c.oid <> ALL (earlier) AND {is_added}
            )
            AND (l.grantee = r.oid OR NOT r.rolsuper)
            AND has_table_privilege(r.rolname, states.oid, l.privilege_type)
            AND has_table_privilege(r.rolname, nodes.oid, l.privilege_type)
        GROUP BY 1, 2, 3
    )
    SELECT array_agg(makeaclitem(h.oid, states.relowner, h.privilege_type, false) ORDER BY h.oid) INTO table_rights
    FROM held h WHERE h.is_listed OR NOT starts_with(h.rolname, 'pg_')
        AND h.privilege_type NOT IN (SELECT privilege_type FROM held WHERE oid = 0)
        AND (h.oid, h.privilege_type) NOT IN (
            SELECT m.member, g.privilege_type FROM pg_auth_members m JOIN held g ON g.oid = m.roleid
            WHERE pg_has_role(m.member, m.roleid, 'USAGE')
        );

    FOR added IN
        SELECT 'TABLE ' || c.oid::regclass AS object, c.oid, c.relname AS name, c.relkind AS kind,
            c.relowner AS creator, c.relacl AS defaults, nodes.relowner AS owner, table_rights AS rights
        FROM pg_class c
        WHERE c.relnamespace = nodes.relnamespace AND c.relkind IN ('r', 'p', 'v') AND c.oid <> ALL (earlier)
            AND {is_added} AND pg_get_userbyid(c.relowner) = current_user
        UNION ALL
        SELECT 'FUNCTION ' || p.oid::regprocedure, p.oid, p.proname, 'f',
            p.proowner, coalesce(p.proacl, acldefault('f', p.proowner)),
            model.proowner, coalesce(model.proacl, acldefault('f', model.proowner))
        FROM pg_proc p
        WHERE p.pronamespace = model.pronamespace AND p.oid <> ALL (earlier)
            AND starts_with(p.proname, 'zctor_') AND pg_get_userbyid(p.proowner) = current_user
    LOOP
        -- Default privileges would give back what an administrator has revoked from the first tables.
        FOR granted IN SELECT DISTINCT grantee FROM aclexplode(added.defaults) WHERE grantee <> added.creator LOOP
            EXECUTE format('REVOKE ALL ON %s FROM %s', added.object,
                coalesce(nullif(granted.grantee, 0)::regrole::text, 'PUBLIC'));
        END LOOP;
        FOR granted IN
            SELECT grantee, privilege_type FROM aclexplode(added.rights)
            WHERE added.kind <> 'v' OR NOT states.relrowsecurity
            -- A view has no row-level security, so only the roles that pass it may read the view.
            UNION ALL
            SELECT u, 'SELECT' FROM ({users}) users(u)
            WHERE added.kind = 'v' AND states.relrowsecurity AND has_table_privilege(u, states.oid, 'SELECT')
        LOOP
            EXECUTE format('GRANT %s ON %s TO %s', granted.privilege_type, added.object,
                coalesce(nullif(granted.grantee, 0)::regrole::text, 'PUBLIC'));
        END LOOP;

        IF added.kind IN ('r', 'p') AND states.relrowsecurity
            AND NOT EXISTS (SELECT FROM pg_policy WHERE polrelid = added.oid)
        THEN
            EXECUTE format('ALTER %s ENABLE ROW LEVEL SECURITY', added.object);
            -- The owner must still read the catalogue, for this SQL and for the view zctor_views.
            IF states.relforcerowsecurity AND added.name NOT IN ('zctor_tables', 'zctor_view_marks') THEN
                EXECUTE format('ALTER %s FORCE ROW LEVEL SECURITY', added.object);
            ELSIF added.owner <> states.relowner OR NOT pg_has_role(added.owner, 'MEMBER') THEN
                EXECUTE format('CREATE POLICY zctor_owner ON %s TO %s USING (true)',
                    added.oid::regclass, states.relowner::regrole);
            END IF;
            -- A condition about states becomes false. But a policy for all commands and all rows is the
            -- service's, which must write here even if its states are checked.
            FOR statement IN
                SELECT format('CREATE POLICY %I ON %s AS %s FOR %s TO %s %s %s',
                    p.policyname, added.oid::regclass, p.permissive, p.cmd,
                    (SELECT string_agg(quote_ident(r), ', ') FROM unnest(p.roles) r),
                    'USING (' || (p.qual = 'true') || ')',
                    'WITH CHECK (' || CASE WHEN p.cmd = 'ALL' AND p.qual = 'true'
                        THEN p.with_check <> 'false' ELSE p.with_check = 'true' END || ')')
                FROM pg_policies p WHERE p.schemaname = {schema_text} AND p.tablename = states.relname
            LOOP
                EXECUTE statement;
            END LOOP;
        END IF;

        BEGIN
            EXECUTE format('ALTER %s OWNER TO %s', added.object, added.owner::regrole);
        EXCEPTION WHEN insufficient_privilege THEN
            -- This role is no member of the owner, who has the rights from above all the same.
        END;
    END LOOP;
END;
