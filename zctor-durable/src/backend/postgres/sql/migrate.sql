-- The tables and functions of a zctor-durable store, format 1, for PostgreSQL 13 or later.
-- This is one statement. If the schema has a store, it only applies the missing migrations, with the
-- rights of the existing tables. Nodes can keep running meanwhile, and the previous release still starts.
--
-- A service that connects with another role than the one that runs this needs these rights:
--
--   GRANT USAGE ON SCHEMA {schema} TO service;
--   GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {schema} TO service;
--   GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA {schema} TO service;
--
-- Then run this again, so that no other role may call the functions.

DO $create$
DECLARE
    patience text := current_setting('lock_timeout');
    applied integer := 0;
    earlier oid[];
    is_new boolean;
BEGIN

IF current_setting('server_encoding') <> 'UTF8' THEN
    RAISE 'a store needs a database with the encoding UTF8';
END IF;

-- Nodes that start together take turns. The number is "zctor" in ASCII.
PERFORM pg_advisory_xact_lock(525654585202);

-- IF NOT EXISTS would need the right to create schemas, even if this one is there.
IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = {schema_text}) THEN
    CREATE SCHEMA {schema};
END IF;

is_new := NOT {has_store};
IF NOT is_new THEN
    IF EXISTS (SELECT FROM {schema}.zctor_store WHERE format <> 1) THEN
        RETURN;
    END IF;
    -- A statement that waits for a table keeps the running nodes out of it.
    PERFORM set_config('lock_timeout', '500ms', true);
END IF;

-- A store without the list gets all migrations, each of which can be repeated.
IF NOT is_new AND {has_list} THEN
    applied := ({recorded});
END IF;

IF applied < {latest} THEN
earlier := {objects};

{migrations}
-- A view, so that the list is copied with the schema, and is not truncated or replicated with the data.
-- It depends on zctor_store, so that it cannot outlive the tables in the restore of an earlier dump.
CREATE OR REPLACE VIEW {schema}.zctor_migrations AS
SELECT m.number, m.name, {schema_text}::text AS applied_in FROM ({values}) m(number, name)
WHERE {store_text}::regclass IS NOT NULL;

{rights}
END IF;

-- A new store does not know its service yet, which may get only the tables and rely on PUBLIC for the rest.
{callers}
PERFORM set_config('lock_timeout', patience, true);
END
$create$;
