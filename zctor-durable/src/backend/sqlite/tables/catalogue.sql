-- The tables of `#[derive(Row)]`. SQLite has few types, so `layout` stores the column types as JSON.
CREATE TABLE IF NOT EXISTS zctor_tables (
    name TEXT PRIMARY KEY,
    kind TEXT NOT NULL,
    is_view INTEGER NOT NULL,
    layout TEXT NOT NULL
) STRICT;

-- See backend/tables.rs. The epoch is the ID of a row in zctor_nodes.
CREATE TABLE IF NOT EXISTS zctor_view_marks (
    name TEXT NOT NULL,
    shard INTEGER NOT NULL,
    epoch INTEGER NOT NULL,
    signature TEXT NOT NULL,
    is_filled INTEGER NOT NULL,
    PRIMARY KEY (name, shard)
) STRICT, WITHOUT ROWID;

CREATE VIEW IF NOT EXISTS zctor_views AS
SELECT t.name, count(m.shard) = 256 AND count(DISTINCT m.signature) = 1 AS is_complete, count(m.shard) AS filled_shards
FROM zctor_tables t
LEFT JOIN zctor_view_marks m ON m.name = t.name AND m.is_filled AND m.epoch = (SELECT max(id) FROM zctor_nodes)
    AND m.name IN (SELECT name FROM sqlite_master)
WHERE t.is_view GROUP BY t.name;
