-- The IDs of one transaction rise, even if the clock stands still or is set back. A setting of the transaction has the
-- time of its last row, in microseconds since 2000, which are the bytes of timestamptz_send.
ALTER TABLE {schema}.zctor_intake ALTER id SET DEFAULT int8send(set_config('zctor.intake_time', greatest(
    (extract(epoch FROM clock_timestamp() - timestamptz '2000-01-01 00:00+00') * 1000000)::bigint,
    nullif(current_setting('zctor.intake_time', true), '')::bigint + 1
)::text, true)::bigint) || uuid_send(gen_random_uuid());
