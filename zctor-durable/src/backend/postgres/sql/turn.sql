DO $turn$
DECLARE
    patience text := current_setting('lock_timeout');
BEGIN
    PERFORM set_config('lock_timeout', '{milliseconds}', true);
    PERFORM pg_advisory_xact_lock(525654585202);
    PERFORM set_config('lock_timeout', patience, true);
EXCEPTION WHEN lock_not_available THEN
    RAISE 'another session holds the advisory lock for changes to a store''s schema' USING ERRCODE = 'ZC007';
END
$turn$;
