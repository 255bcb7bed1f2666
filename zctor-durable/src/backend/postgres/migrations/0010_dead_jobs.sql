-- The dead letters of each sender's jobs, which each cancellation looks for.
CREATE INDEX CONCURRENTLY zctor_dead_jobs ON {schema}.zctor_dead_letters ("kind", "lane", "key")
    WHERE NOT timer AND key LIKE '_____________-________________';
