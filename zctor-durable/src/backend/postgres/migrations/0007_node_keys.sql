DECLARE
    nodes pg_class := (SELECT c FROM pg_class c WHERE c.oid = format('%I.zctor_nodes', {schema_text})::regclass);
    statement text;
BEGIN
    -- The public key by which other nodes recognize a process, and its addresses besides loopback. A node that
    -- uses only a cluster of the program has no row.
    CREATE TABLE IF NOT EXISTS {schema}.zctor_node_keys (
        process bigint PRIMARY KEY,
        name text NOT NULL,
        key bytea NOT NULL,
        addresses text[] NOT NULL,
        port integer NOT NULL CHECK (port BETWEEN 0 AND 65535),
        is_bridge boolean NOT NULL,
        store text
    );

    -- Whoever writes a key can call the actors. So the table gets the row-level security of zctor_nodes, in
    -- which a condition about rows becomes false. Its grants follow after the migrations.
    IF nodes.relrowsecurity AND {node_keys}::regclass::oid <> ALL (earlier) THEN
        ALTER TABLE {schema}.zctor_node_keys ENABLE ROW LEVEL SECURITY;
        IF nodes.relforcerowsecurity THEN
            ALTER TABLE {schema}.zctor_node_keys FORCE ROW LEVEL SECURITY;
        END IF;
        FOR statement IN
            SELECT format('CREATE POLICY %I ON %s AS %s FOR %s TO %s %s %s',
                p.policyname, {node_keys}, p.permissive, p.cmd,
                (SELECT string_agg(quote_ident(r), ', ') FROM unnest(p.roles) r),
                'USING (' || (p.qual = 'true') || ')', 'WITH CHECK (' || (p.with_check = 'true') || ')')
            FROM pg_policies p WHERE p.schemaname = {schema_text} AND p.tablename = nodes.relname
        LOOP
            EXECUTE statement;
        END LOOP;
        IF NOT FOUND THEN
            -- A table without a policy would get the policies of zctor_states.
            CREATE POLICY zctor_closed ON {schema}.zctor_node_keys USING (false);
        END IF;
    END IF;
END;

-- Stores a key, and deletes the keys of the processes that have no row in zctor_nodes, even this one.
CREATE OR REPLACE FUNCTION {schema}.zctor_publish_key_1(
    own_process bigint, own_name text, own_key bytea, own_addresses text[], own_port integer, bridges boolean
) RETURNS boolean LANGUAGE plpgsql SET jit = off SET lock_timeout = '3s' SET row_security = on AS $$
BEGIN
    INSERT INTO {schema}.zctor_node_keys (process, name, key, addresses, port, is_bridge, store)
    SELECT own_process, own_name, own_key, own_addresses, own_port, bridges, min(s.id) FROM {schema}.zctor_store s
    ON CONFLICT DO NOTHING;
    DELETE FROM {schema}.zctor_node_keys WHERE process = ANY (ARRAY(
        SELECT k.process FROM {schema}.zctor_node_keys k
        WHERE k.process NOT IN (SELECT n.process FROM {schema}.zctor_nodes n)
        FOR UPDATE SKIP LOCKED
    ));
    RETURN true;
END
$$;

-- Returns the live nodes with their keys, except for those that a copy with a new ID has inherited.
-- The caller is among them only if its key is missing.
CREATE OR REPLACE FUNCTION {schema}.zctor_peers_1(self bigint) RETURNS TABLE (
    process bigint, name text, address text, host text, key bytea, addresses text[], port integer, is_bridge boolean
) LANGUAGE plpgsql SET jit = off SET lock_timeout = '3s' SET row_security = on AS $$
BEGIN
    RETURN QUERY SELECT n.process, n.name, n.address, n.host, k.key, k.addresses, k.port, k.is_bridge
    FROM {schema}.zctor_nodes n LEFT JOIN {schema}.zctor_node_keys k ON k.process = n.process
    WHERE NOT n.revoked
        AND (k.process IS NULL OR k.process <> self AND k.store IN (SELECT s.id FROM {schema}.zctor_store s));
    -- A node whose key is hidden would be let in without it. The query's lock keeps the policies as they were.
    IF row_security_active({node_keys}) THEN
        PERFORM {schema}.zctor_check_policies_1(ARRAY[{node_keys}]);
    END IF;
END
$$;
