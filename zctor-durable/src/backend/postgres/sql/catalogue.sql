IF NOT {has_catalogue} THEN

-- The tables of `#[derive(Row)]`, and the enums that write them.
CREATE TABLE {schema}.zctor_tables (
    name text PRIMARY KEY,
    kind text COLLATE "C" NOT NULL,
    is_view boolean NOT NULL
);

-- A view agrees with the states of a shard if its mark is filled, and has the shard's epoch and the
-- table's file. TRUNCATE gives a table another file.
CREATE TABLE {schema}.zctor_view_marks (
    name text NOT NULL,
    shard smallint NOT NULL,
    epoch bigint NOT NULL,
    signature text NOT NULL,
    is_filled boolean NOT NULL,
    file oid,
    PRIMARY KEY (name, shard)
);

CREATE VIEW {schema}.zctor_views AS
SELECT t.name, count(m.shard) = 256 AND count(DISTINCT m.signature) = 1 AS is_complete, count(m.shard) AS filled_shards
FROM {schema}.zctor_tables t
LEFT JOIN {schema}.zctor_shards s ON s.kind = t.kind
LEFT JOIN {schema}.zctor_view_marks m ON m.name = t.name AND m.shard = s.shard AND m.epoch = s.epoch AND m.is_filled
    AND m.file = (
        SELECT c.relfilenode FROM pg_class c JOIN pg_class own ON own.relnamespace = c.relnamespace
        WHERE own.oid = t.tableoid AND c.relname = t.name::name
    )
WHERE t.is_view GROUP BY t.name;

created := created || '{zctor_tables, zctor_view_marks, zctor_views}'::name[];
END IF;
