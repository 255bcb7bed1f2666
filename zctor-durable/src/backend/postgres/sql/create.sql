-- The tables and functions of a zctor-durable store, format 1, for PostgreSQL 13 or later.
-- This is one statement. It changes nothing if the schema has a store already.
--
-- A service that connects with another role than the one that runs this needs these rights:
--
--   GRANT USAGE ON SCHEMA {schema} TO service;
--   GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {schema} TO service;
--   GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA {schema} TO service;

DO $create$
BEGIN

IF current_setting('server_encoding') <> 'UTF8' THEN
    RAISE 'a store needs a database with the encoding UTF8';
END IF;

-- Nodes that start together take turns. The number is "zctor" in ASCII.
PERFORM pg_advisory_xact_lock(525654585202);

IF EXISTS (
    SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE n.nspname = {schema_text} AND c.relname = 'zctor_store'
) THEN
    RETURN;
END IF;

-- IF NOT EXISTS would need the right to create schemas, even if this one is there.
IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = {schema_text}) THEN
    CREATE SCHEMA {schema};
END IF;

{objects}
END
$create$;
