-- The tables and functions of a zctor-durable store, format 1, for PostgreSQL 13 or later.
-- This is one statement. If the schema has a store, it only adds what that store lacks, with the
-- rights of the existing tables. Nodes can keep running meanwhile, and earlier releases still start.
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

-- IF NOT EXISTS would need the right to create schemas, even if this one is there.
IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = {schema_text}) THEN
    CREATE SCHEMA {schema};
END IF;

IF NOT EXISTS (
    SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE n.nspname = {schema_text} AND c.relname = 'zctor_store'
) THEN

{first_tables}
ELSIF EXISTS (SELECT FROM {schema}.zctor_store WHERE format <> 1) THEN
    RETURN;
END IF;

-- The functions of a schema that was renamed or copied would still use the tables of the old name.
IF NOT {has_first_functions} THEN

{first_functions}
END IF;

IF NOT {has_additions} THEN

{additions}
END IF;

END
$create$;
