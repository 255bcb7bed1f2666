-- The jobs of each sender. Only a job has a key of this form, so other tells do not pay for the index.
-- SQLite maintains it for earlier releases too. A query must repeat the condition to use it.
CREATE INDEX IF NOT EXISTS zctor_senders ON zctor_messages (kind, lane, key)
WHERE timer = 0 AND length(key) = 30 AND substr(key, 14, 1) = '-';
