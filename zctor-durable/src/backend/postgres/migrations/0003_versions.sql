DECLARE
    nodes pg_class := (SELECT c FROM pg_class c WHERE c.oid = format('%I.zctor_nodes', {schema_text})::regclass);
    added pg_class;
    statement text;
BEGIN
    -- The version of each state that a node runs. A kind has no row until some node has another
    -- version than 1.
    CREATE TABLE IF NOT EXISTS {schema}.zctor_node_versions (
        kind text COLLATE "C" NOT NULL,
        node bigint NOT NULL,
        version bigint NOT NULL CHECK (version BETWEEN 0 AND 4294967295),
        PRIMARY KEY (kind, node)
    );

    -- The highest version of the nodes that have claimed each shard.
    CREATE TABLE IF NOT EXISTS {schema}.zctor_shard_versions (
        kind text COLLATE "C" NOT NULL,
        shard smallint NOT NULL CHECK (shard BETWEEN 0 AND 255),
        version bigint NOT NULL CHECK (version BETWEEN 0 AND 4294967295),
        PRIMARY KEY (kind, shard)
    );

    -- The tables later get the grants of zctor_nodes, and must be open to no further role. So they lose their
    -- default privileges, and get its row-level security. A condition about its rows becomes false.
    FOR added IN
        SELECT * FROM pg_class c WHERE c.relnamespace = nodes.relnamespace AND c.oid <> ALL (earlier)
            AND c.relname IN ('zctor_node_versions', 'zctor_shard_versions')
    LOOP
        FOR statement IN
            SELECT format('REVOKE ALL ON %s FROM %s', added.oid::regclass,
                coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC'))
            FROM aclexplode(added.relacl) a WHERE a.grantee <> added.relowner
            UNION
            SELECT format('ALTER TABLE %s %s ROW LEVEL SECURITY, %s ROW LEVEL SECURITY', added.oid::regclass,
                CASE WHEN nodes.relrowsecurity THEN 'ENABLE' ELSE 'DISABLE' END,
                CASE WHEN nodes.relforcerowsecurity THEN 'FORCE' ELSE 'NO FORCE' END)
            UNION
            SELECT format('CREATE POLICY %I ON %s AS %s FOR %s TO %s %s %s',
                p.policyname, added.oid::regclass, p.permissive, p.cmd,
                (SELECT string_agg(quote_ident(r), ', ') FROM unnest(p.roles) r),
                'USING (' || (p.qual = 'true') || ')', 'WITH CHECK (' || (p.with_check = 'true') || ')')
            FROM pg_policies p WHERE p.schemaname = {schema_text} AND p.tablename = nodes.relname
        LOOP
            EXECUTE statement;
        END LOOP;
    END LOOP;
END;

-- Precedes each call. Fails if the server could answer with outdated rows, or with too few: see
-- backend/seen.rs. It is volatile, so that a pooler which knows that chooses the primary.
CREATE OR REPLACE FUNCTION {schema}.zctor_check_1(seen_node bigint, seen_number bigint) RETURNS boolean
LANGUAGE plpgsql AS $$
DECLARE
    setting text;
BEGIN
    IF pg_is_in_recovery() THEN
        RAISE 'the server is a standby' USING ERRCODE = 'ZC002';
    END IF;
    IF {has_row_security}
        OR row_security_active({node_versions}::regclass)
        OR row_security_active({shard_versions}::regclass)
    THEN
        PERFORM {schema}.zctor_check_policies_1({tables} || ARRAY[{node_versions}, {shard_versions}]);
    ELSE
        setting := set_config('row_security', 'off', true);
    END IF;
    IF seen_node IS NOT NULL THEN
        RETURN {schema}.zctor_check_seen_1(seen_node, seen_number);
    END IF;
    RETURN true;
END
$$;

-- Commits wait behind this call, so it must not wait long for a locked row.
CREATE OR REPLACE FUNCTION {schema}.zctor_record_version_1(
    self bigint, own_kind text, own_version bigint, own_shards smallint[]
) RETURNS void LANGUAGE plpgsql SET jit = off SET lock_timeout = '50ms' AS $$
BEGIN
    PERFORM {schema}.zctor_begin_write_1();
    IF NOT EXISTS (SELECT FROM {schema}.zctor_nodes n WHERE n.id = self AND NOT n.revoked) THEN
        RETURN;
    END IF;
    DELETE FROM {schema}.zctor_node_versions WHERE (kind, node) IN (
        SELECT v.kind, v.node FROM {schema}.zctor_node_versions v
        WHERE v.node NOT IN (SELECT n.id FROM {schema}.zctor_nodes n WHERE NOT n.revoked)
        FOR UPDATE SKIP LOCKED
    );
    INSERT INTO {schema}.zctor_node_versions (kind, node, version) VALUES (own_kind, self, own_version)
    ON CONFLICT DO NOTHING;
    INSERT INTO {schema}.zctor_shard_versions AS v (kind, shard, version)
    SELECT own_kind, unnest(own_shards), own_version
    ON CONFLICT (kind, shard) DO UPDATE SET version = own_version WHERE v.version < own_version;
END
$$;

-- Returns the versions with the shards, from the same moment.
CREATE OR REPLACE FUNCTION {schema}.zctor_roster_3(with_shards boolean) RETURNS TABLE (
    part text, node bigint, number bigint, moved_at bigint, clock bigint, process bigint,
    name text, address text, host text, kinds text[],
    shards smallint[], holders bigint[], epochs bigint[], server_time bigint, timeline bigint, version bigint
) LANGUAGE plpgsql STABLE SET jit = off SET lock_timeout = '3s' AS $$
BEGIN
    RETURN QUERY SELECT r.*, NULL::bigint FROM {schema}.zctor_roster_2(with_shards) r;
    IF with_shards THEN
        FOR part, name, version, node, shards IN
            SELECT 'version', v.kind, v.version, v.node, '{}' FROM {schema}.zctor_node_versions v
            UNION ALL
            SELECT 'version', v.kind, v.version, NULL, array_agg(v.shard) FROM {schema}.zctor_shard_versions v
            GROUP BY v.kind, v.version
        LOOP
            RETURN NEXT;
        END LOOP;
    END IF;
END
$$;
