-- Fails if the transaction would not see what others commit while it waits for a lock. Makes its commit wait
-- for the disk, even if the server, the database or the role has turned that off. Lets the client see the
-- warning about a cancelled wait for a standby, which is the only sign of that.
-- The settings end with the transaction, so they work behind a pooler, and reach none of its other clients.
CREATE OR REPLACE FUNCTION {schema}.zctor_begin_write_1() RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    setting text;
BEGIN
    IF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') THEN
        RAISE 'the isolation level is %', current_setting('transaction_isolation')
            USING ERRCODE = 'ZC001';
    END IF;
    IF current_setting('synchronous_commit') = 'off' THEN
        setting := set_config('synchronous_commit', 'on', true);
    END IF;
    RETURN set_config('client_min_messages', 'warning', true) IS NOT NULL;
END
$$;
