-- Times are milliseconds since 1970. A text column cannot hold the character 0, so the names of
-- lanes, the IDs of receipts and errors have the characters 1 1 for it, and 1 2 for the character 1.

IF NOT {has_store} THEN

CREATE TABLE {schema}.zctor_store (
    id text PRIMARY KEY,
    format integer NOT NULL
);

INSERT INTO {schema}.zctor_store VALUES (replace(gen_random_uuid()::text, '-', ''), 1);

-- One row for each live node, and for the latest revoked ones. Each commit updates a row, so only
-- the ID is indexed, and the pages have room for new versions.
CREATE TABLE {schema}.zctor_nodes (
    id bigint PRIMARY KEY,
    commit_number bigint NOT NULL DEFAULT 0,
    clock bigint NOT NULL,
    moved_at bigint NOT NULL DEFAULT 0,
    process bigint NOT NULL,
    slot integer NOT NULL,
    revoked boolean NOT NULL DEFAULT false,
    revoked_at timestamptz,
    name text NOT NULL,
    address text NOT NULL,
    host text NOT NULL,
    kinds text[] COLLATE "C" NOT NULL DEFAULT '{}'
) WITH (fillfactor = 20, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 500);

-- A shard is free if its node is 0, revoked or missing. The epoch counts its claims.
CREATE TABLE {schema}.zctor_shards (
    kind text COLLATE "C" NOT NULL,
    shard smallint NOT NULL CHECK (shard BETWEEN 0 AND 255),
    node bigint NOT NULL,
    epoch bigint NOT NULL,
    PRIMARY KEY (kind, shard)
) WITH (fillfactor = 50);

-- An index on a column that changes, or on a part of the state, makes each update slower.
CREATE TABLE {schema}.zctor_states (
    kind text COLLATE "C" NOT NULL,
    key text COLLATE "C" NOT NULL,
    version bigint NOT NULL,
    state text NOT NULL,
    PRIMARY KEY (kind, key)
) WITH (fillfactor = 70, autovacuum_vacuum_scale_factor = 0.05);

-- Tells and timers. The lane is the sender of a tell, or the name of a timer.
CREATE TABLE {schema}.zctor_messages (
    kind text COLLATE "C" NOT NULL,
    timer boolean NOT NULL,
    key text COLLATE "C" NOT NULL,
    lane text COLLATE "C" NOT NULL,
    position bigint NOT NULL,
    shard smallint NOT NULL,
    id bigint NOT NULL,
    due bigint NOT NULL,
    period bigint,
    attempts bigint NOT NULL,
    body bytea NOT NULL,
    PRIMARY KEY (kind, timer, key, lane, position),
    -- No node would find or delete a row that an edit by hand has given a wrong position or shard.
    CONSTRAINT zctor_messages_place
        CHECK (position = CASE WHEN timer THEN 0 ELSE id END AND shard BETWEEN 0 AND 255)
) WITH (
    autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 1000,
    autovacuum_vacuum_cost_delay = 1, autovacuum_vacuum_cost_limit = 1000, vacuum_index_cleanup = true
);

-- Each timer has the position 0. Only queries that say so can use this index, so the planner cannot
-- prefer it to the primary key while the table is empty.
CREATE INDEX zctor_timers ON {schema}.zctor_messages (kind, due, key, lane)
    WHERE timer AND position = 0;

-- The replies to calls with an ID.
CREATE TABLE {schema}.zctor_receipts (
    kind text COLLATE "C" NOT NULL,
    key text COLLATE "C" NOT NULL,
    id text COLLATE "C" NOT NULL,
    digest bigint NOT NULL,
    expires bigint NOT NULL,
    reply bytea NOT NULL,
    PRIMARY KEY (kind, key, id)
) WITH (
    autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 1000,
    autovacuum_vacuum_cost_delay = 1, autovacuum_vacuum_cost_limit = 1000, vacuum_index_cleanup = true
);

CREATE INDEX zctor_expiries ON {schema}.zctor_receipts (expires);

CREATE TABLE {schema}.zctor_dead_letters (
    id bigint PRIMARY KEY,
    kind text COLLATE "C" NOT NULL,
    timer boolean NOT NULL,
    key text COLLATE "C" NOT NULL,
    lane text COLLATE "C" NOT NULL,
    attempts bigint NOT NULL,
    failed_at bigint NOT NULL,
    error text NOT NULL,
    body bytea NOT NULL
);

END IF;
