-- Precedes a commit, and applies its admissions: see backend/intake.rs. The dead letters, and the messages that are
-- `in_page`, are stored only if this deletes all rows of the page. Unlike zctor_admit_1, it stores a fingerprint with
-- each receipt, and leaves the IDs of the messages whose receipts are new in the setting `zctor.admitted`.
CREATE OR REPLACE FUNCTION {schema}.zctor_admit_2(
    self bigint, from_number bigint, present bigint, page bytea[], in_page boolean[],
    kinds text[], timers boolean[], keys text[], lanes text[], shards smallint[], ids bigint[], dues bigint[],
    bodies bytea[], receipt_keys text[], receipt_ids text[], expiries bigint[], fingerprints bytea[],
    dead_ids bigint[], dead_kinds text[], dead_keys text[], dead_lanes text[], dead_errors text[], dead_bodies bytea[]
) RETURNS boolean LANGUAGE plpgsql
{settings} AS $$
DECLARE
    has_page boolean := false;
    winners bigint[];
BEGIN
    PERFORM FROM {schema}.zctor_nodes n WHERE n.id = self AND n.commit_number = from_number AND NOT n.revoked
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN true;
    END IF;
    IF page IS NOT NULL THEN
        -- One node at a time, or two nodes with the same page could each lock a part of it.
        IF pg_try_advisory_xact_lock(hashtext({schema_text}), hashtext('/intake')) THEN
            SELECT count(*) = cardinality(page) INTO has_page
            FROM (SELECT FROM {schema}.zctor_intake i WHERE i.id = ANY (page) FOR UPDATE SKIP LOCKED) locked;
        END IF;
    END IF;

    -- A receipt has the ID of its message as its digest. The order keeps two nodes with the same IDs from a
    -- deadlock, and the subquery spares a known ID the lock on its row. An awaited message must not lose to a row
    -- of the page, whose receipt may be taken back below.
    WITH won AS (
        INSERT INTO {schema}.zctor_receipts AS r (kind, key, id, digest, expires, reply)
        SELECT DISTINCT ON (u.kind, u.key, u.id) u.kind, u.key, u.id, u.message, u.expires, u.fingerprint
        FROM unnest(in_page, kinds, receipt_keys, receipt_ids, ids, expiries, fingerprints)
            u(is_paged, kind, key, id, message, expires, fingerprint)
        WHERE u.id IS NOT NULL AND (has_page OR NOT u.is_paged) AND (
            SELECT k.expires > present FROM {schema}.zctor_receipts k WHERE k.kind = u.kind AND k.key = u.key AND k.id = u.id
        ) IS NOT TRUE
        ORDER BY u.kind, u.key, u.id, u.is_paged, u.message
        ON CONFLICT (kind, key, id) DO UPDATE SET digest = excluded.digest, expires = excluded.expires, reply = excluded.reply
        WHERE r.expires <= present
        RETURNING r.digest
    ) SELECT array_agg(w.digest) INTO winners FROM won w;

    -- The node has found each ID of the page unused. If one was used since, the page stays, so that the node can
    -- compare the two messages.
    IF has_page THEN
        has_page := NOT EXISTS (
            SELECT u.id FROM unnest(in_page, ids, receipt_ids) u(is_paged, id, receipt)
            WHERE u.is_paged AND u.receipt IS NOT NULL
            EXCEPT SELECT unnest(winners)
        );
        IF NOT has_page THEN
            FOR place IN 1..cardinality(ids) LOOP
                CONTINUE WHEN NOT in_page[place];
                DELETE FROM {schema}.zctor_receipts r
                WHERE r.kind = kinds[place] AND r.key = receipt_keys[place] AND r.id = receipt_ids[place]
                    AND r.digest = ids[place];
            END LOOP;
        END IF;
    END IF;
    IF has_page THEN
        DELETE FROM {schema}.zctor_intake i WHERE i.id = ANY (page);
        IF dead_ids IS NOT NULL THEN
            INSERT INTO {schema}.zctor_dead_letters (id, kind, timer, key, lane, attempts, failed_at, error, body)
            SELECT unnest(dead_ids), unnest(dead_kinds), false, unnest(dead_keys), unnest(dead_lanes), 0, present,
                unnest(dead_errors), unnest(dead_bodies);
        END IF;
    END IF;

    INSERT INTO {schema}.zctor_messages (kind, timer, key, lane, position, shard, id, due, attempts, body)
    SELECT u.kind, u.timer, u.key, u.lane, CASE WHEN u.timer THEN 0 ELSE u.id END, u.shard, u.id, u.due, 0, u.body
    FROM unnest(in_page, kinds, timers, keys, lanes, shards, ids, dues, bodies, receipt_ids)
        u(is_paged, kind, timer, key, lane, shard, id, due, body, receipt)
    WHERE (has_page OR NOT u.is_paged) AND (u.receipt IS NULL OR u.id IN (SELECT unnest(winners)));
    IF winners IS NOT NULL THEN
        PERFORM set_config('zctor.admitted', array_to_string(winners, ','), true);
    END IF;
    RETURN true;
END
$$;
