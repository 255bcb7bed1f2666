-- The tables and functions that were added get the rights and the owner of the first ones, because an
-- earlier `GRANT ... ON ALL TABLES` has covered only the tables that were there.
DECLARE
    added record;
    granted record;
BEGIN
    FOR added IN
        SELECT 'TABLE ' || c.oid::regclass AS object, model.relowner AS owner,
            coalesce(model.relacl, acldefault('r', model.relowner)) AS rights
        FROM pg_class model JOIN pg_class c ON c.relnamespace = model.relnamespace
        WHERE model.oid = format('%I.zctor_nodes', {schema_text})::regclass
            AND c.relkind IN ('r', 'p', 'v') AND c.oid <> ALL (earlier) AND {is_added}
            AND pg_get_userbyid(c.relowner) = current_user
        UNION ALL
        SELECT 'FUNCTION ' || p.oid::regprocedure, model.proowner,
            coalesce(model.proacl, acldefault('f', model.proowner))
        FROM pg_proc model JOIN pg_proc p ON p.pronamespace = model.pronamespace
        WHERE model.oid = format('%I.zctor_commit_1', {schema_text})::regproc
            AND p.oid <> ALL (earlier) AND starts_with(p.proname, 'zctor_')
            AND pg_get_userbyid(p.proowner) = current_user
    LOOP
        -- By default, everyone may call a new function.
        IF starts_with(added.object, 'FUNCTION') THEN
            EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', added.object);
        END IF;
        FOR granted IN SELECT * FROM aclexplode(added.rights) LOOP
            EXECUTE format('GRANT %s ON %s TO %s', granted.privilege_type, added.object,
                CASE WHEN granted.grantee = 0 THEN 'PUBLIC' ELSE granted.grantee::regrole::text END);
        END LOOP;
        BEGIN
            EXECUTE format('ALTER %s OWNER TO %s', added.object, added.owner::regrole);
        EXCEPTION WHEN insufficient_privilege THEN
            -- This role is no member of the owner, who has the rights from above all the same.
        END;
    END LOOP;
END;
