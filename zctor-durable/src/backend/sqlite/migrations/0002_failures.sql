-- The attempts of a waiting tell or timer, by its ID. Earlier releases ignore this table, so a row may
-- be missing, or may outlast its message.
CREATE TABLE IF NOT EXISTS zctor_failures (
    id INTEGER PRIMARY KEY,
    kind TEXT NOT NULL,
    timer INTEGER NOT NULL,
    key TEXT NOT NULL,
    lane TEXT NOT NULL,
    shard INTEGER NOT NULL,
    due INTEGER NOT NULL,
    scheduled INTEGER NOT NULL,
    first_attempt INTEGER NOT NULL,
    crashes INTEGER NOT NULL,
    running_on INTEGER NOT NULL,
    uptime INTEGER NOT NULL,
    error TEXT NOT NULL
) STRICT;

CREATE INDEX IF NOT EXISTS zctor_retries ON zctor_failures (kind, due);
