-- Fails unless the policies of row-level security show the role each row of these tables.
CREATE OR REPLACE FUNCTION {schema}.zctor_check_policies_1(tables text[]) RETURNS void
LANGUAGE plpgsql SET lock_timeout = '3s' AS $$
DECLARE
    name text;
BEGIN
    -- No policy can change until the transaction ends.
    EXECUTE 'LOCK TABLE ' || array_to_string(tables, ', ') || ' IN ACCESS SHARE MODE';
    FOREACH name IN ARRAY tables LOOP
        CONTINUE WHEN NOT row_security_active(name);
        IF EXISTS (
            -- The commands SELECT, UPDATE and DELETE. A refused INSERT is an error anyway.
            SELECT FROM unnest('{r,w,d}'::"char"[]) command, LATERAL (
                SELECT bool_or(p.polpermissive AND pg_get_expr(p.polqual, p.polrelid) = 'true')
                    AND bool_and(p.polpermissive OR pg_get_expr(p.polqual, p.polrelid) = 'true') AS shows_all
                FROM pg_policy p
                WHERE p.polrelid = name::regclass AND p.polcmd IN ('*', command) AND EXISTS (
                    SELECT FROM unnest(p.polroles) r
                    WHERE CASE WHEN r = 0 THEN true ELSE pg_has_role(r, 'USAGE') END
                )
            ) policies WHERE policies.shows_all IS NOT TRUE
        ) THEN
            RAISE 'row-level security can hide rows of %', name USING ERRCODE = 'ZC003';
        END IF;
    END LOOP;
END
$$;

-- This is a separate function, because the settings would cost each commit time.
CREATE OR REPLACE FUNCTION {schema}.zctor_check_seen_1(seen_node bigint, seen_number bigint) RETURNS boolean
LANGUAGE plpgsql
{settings} AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM {schema}.zctor_nodes n WHERE n.id = seen_node AND n.commit_number >= seen_number) THEN
        RAISE 'the server lacks the last commit of this node' USING ERRCODE = 'ZC002';
    END IF;
    RETURN true;
END
$$;

-- Returns the number of a fence and 1 if it is revoked, or null if the fence is missing.
CREATE OR REPLACE FUNCTION {schema}.zctor_fence_2(self bigint) RETURNS bigint[] LANGUAGE plpgsql
SET enable_seqscan = off SET plan_cache_mode = force_generic_plan SET lock_timeout = '3s' AS $$
DECLARE
    is_checked boolean := {schema}.zctor_check_1(NULL, NULL);
    fence bigint[];
BEGIN
    SELECT ARRAY[n.commit_number, n.revoked::integer] INTO fence FROM {schema}.zctor_nodes n WHERE n.id = self;
    RETURN fence;
END
$$;

CREATE OR REPLACE FUNCTION {schema}.zctor_dead_letters_1(first_id bigint, max_rows bigint) RETURNS TABLE (
    id bigint, kind text, timer boolean, key text, lane text, attempts bigint, failed_at bigint,
    error text, body bytea
) LANGUAGE plpgsql STABLE
{settings} AS $$
BEGIN
    RETURN QUERY SELECT d.id, d.kind, d.timer, d.key, d.lane, d.attempts, d.failed_at, d.error, d.body
    FROM {schema}.zctor_dead_letters d WHERE d.id >= first_id ORDER BY d.id LIMIT max_rows;
END
$$;
