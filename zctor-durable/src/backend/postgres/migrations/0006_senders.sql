-- Only the keys of jobs have this form, so other tells do not pay for the index.
CREATE INDEX CONCURRENTLY zctor_senders ON {schema}.zctor_messages ("kind", "lane", "key")
    WHERE NOT timer AND key LIKE '_____________-________________';
