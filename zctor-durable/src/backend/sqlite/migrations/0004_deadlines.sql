-- Only jobs with a deadline have an entry. backend/jobs/deadline.rs explains the expression.
-- SQLite maintains it for earlier releases too. A query must repeat the condition to use it.
CREATE INDEX IF NOT EXISTS zctor_deadlines
ON zctor_messages (kind, substr(body, instr(body, x'a7616e7377657273c0') - 8, 8), position)
WHERE timer = 0 AND length(key) = 30 AND substr(key, 14, 1) = '-' AND substr(body, 1, 2) = x'0bff'
    AND substr(body, instr(body, x'a7616e7377657273c0') - 9, 3) = x'cf0000';
