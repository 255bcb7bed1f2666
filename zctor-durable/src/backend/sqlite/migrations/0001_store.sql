-- Format 1. Times are milliseconds since 1970.
--
-- Older files of this format have the states, messages and receipts in tables WITHOUT ROWID, so no
-- statement may use a rowid. In such a table, a row of more than 1,000 bytes takes an extra page,
-- and a search reads all of each large row that it passes.

CREATE TABLE zctor_store (
    id TEXT NOT NULL
) STRICT;

-- One row for each recent start of a process. A commit raises its number.
CREATE TABLE zctor_nodes (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    commit_number INTEGER NOT NULL,
    clock INTEGER NOT NULL,
    revoked INTEGER NOT NULL
) STRICT;

CREATE TABLE zctor_states (
    kind TEXT NOT NULL,
    key TEXT NOT NULL,
    version INTEGER NOT NULL,
    state TEXT NOT NULL,
    PRIMARY KEY (kind, key)
) STRICT;

-- Tells and timers. The lane is the sender of a tell, or the name of a timer.
CREATE TABLE zctor_messages (
    kind TEXT NOT NULL,
    timer INTEGER NOT NULL,
    key TEXT NOT NULL,
    lane TEXT NOT NULL,
    position INTEGER NOT NULL,
    shard INTEGER NOT NULL,
    id INTEGER NOT NULL,
    due INTEGER NOT NULL,
    period INTEGER,
    attempts INTEGER NOT NULL,
    body BLOB NOT NULL,
    PRIMARY KEY (kind, timer, key, lane, position)
) STRICT;

CREATE INDEX zctor_timers ON zctor_messages (kind, due, key, lane) WHERE timer = 1;

-- The replies to calls with an ID.
CREATE TABLE zctor_receipts (
    kind TEXT NOT NULL,
    key TEXT NOT NULL,
    id TEXT NOT NULL,
    digest INTEGER NOT NULL,
    expires INTEGER NOT NULL,
    reply BLOB NOT NULL,
    PRIMARY KEY (kind, key, id)
) STRICT;

CREATE INDEX zctor_expiries ON zctor_receipts (expires);

CREATE TABLE zctor_dead_letters (
    id INTEGER PRIMARY KEY,
    kind TEXT NOT NULL,
    timer INTEGER NOT NULL,
    key TEXT NOT NULL,
    lane TEXT NOT NULL,
    attempts INTEGER NOT NULL,
    failed_at INTEGER NOT NULL,
    error TEXT NOT NULL,
    body BLOB NOT NULL
) STRICT;
