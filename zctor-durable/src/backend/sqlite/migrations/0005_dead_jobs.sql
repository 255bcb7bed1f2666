-- The dead letters of each sender's jobs, which each cancellation looks for. A query must repeat the condition.
CREATE INDEX IF NOT EXISTS zctor_dead_jobs ON zctor_dead_letters (kind, lane, key)
WHERE timer = 0 AND length(key) = 30 AND substr(key, 14, 1) = '-';
