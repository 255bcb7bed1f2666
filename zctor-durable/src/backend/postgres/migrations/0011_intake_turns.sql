-- Lets the receivers in zctor_intake take turns: see work/intake/turns.rs.

-- Returns the receiver of an entry: its header up to the ID, such as {"kind":"Mail","key":null, with that comma.
-- Long keys that begin alike are one receiver. The function has no settings, so that the planner finds the index.
CREATE OR REPLACE FUNCTION {schema}.zctor_receiver_1(entry bytea) RETURNS bytea LANGUAGE sql IMMUTABLE AS $$
    SELECT substring(entry FROM 1 FOR coalesce(nullif(position(',"id":'::bytea IN substring(entry FROM 1 FOR 256)), 0), 256))
$$;

-- Lists up to max_rows rows of each kind. A kind begins behind the receiver in `lasts`, if it is one of `kinds`.
-- The function is STABLE, so all its reads have one snapshot, and the rows of each receiver are its first ones.
CREATE OR REPLACE FUNCTION {schema}.zctor_intake_heads_1(max_rows bigint, kinds bytea[], lasts bytea[])
RETURNS TABLE (kind bytea, receiver bytea, id bytea) LANGUAGE plpgsql STABLE
{settings} AS $$
DECLARE
    step CONSTANT integer := 32;
    low bytea := '';
    high bytea;
    last bytea;
    bounds bytea[];
    room bigint;
    taken bigint;
    cut_receivers bytea[];
    cut_ids bytea[];
BEGIN
    -- Bytes that are no entries can have any number of kinds.
    FOR kind_number IN 1..1024 LOOP
        -- While an old snapshot is open, each search passes over the deleted rows. So none enters a known kind.
        SELECT k.kind, k.last INTO kind, last FROM unnest(kinds, lasts) k(kind, last)
        WHERE k.kind >= low ORDER BY k.kind LIMIT 1;
        SELECT {schema}.zctor_receiver_1(i.entry) INTO receiver FROM {schema}.zctor_intake i
        WHERE {schema}.zctor_receiver_1(i.entry) >= low
            AND {schema}.zctor_receiver_1(i.entry) < coalesce(kind, decode(repeat('ff', 257), 'hex'))
        ORDER BY {schema}.zctor_receiver_1(i.entry), i.id LIMIT 1;
        IF FOUND THEN
            kind := substring(receiver FROM 1 FOR coalesce(nullif(position(',"key":'::bytea IN receiver), 0), 256));
            last := NULL;
        END IF;
        EXIT WHEN kind IS NULL;
        -- Bytes that are no entry may be the start of real kinds, and must not cover those.
        high := kind || decode(CASE substring(kind FROM length(kind)) WHEN ',' THEN 'ff' ELSE '00' END, 'hex');

        -- A few rows of as many receivers as possible.
        room := max_rows;
        cut_receivers := '{}';
        cut_ids := '{}';
        last := coalesce(last || decode('00', 'hex'), kind);
        FOREACH bounds SLICE 1 IN ARRAY ARRAY[[last, high], [kind, last]] LOOP
            low := bounds[1];
            WHILE room > 0 LOOP
                taken := 0;
                FOR receiver, id IN
                    SELECT {schema}.zctor_receiver_1(i.entry), i.id FROM {schema}.zctor_intake i
                    WHERE {schema}.zctor_receiver_1(i.entry) >= low AND {schema}.zctor_receiver_1(i.entry) < bounds[2]
                    ORDER BY {schema}.zctor_receiver_1(i.entry), i.id LIMIT step
                LOOP
                    RETURN NEXT;
                    taken := taken + 1;
                END LOOP;
                room := room - taken;
                EXIT WHEN taken < step;
                cut_receivers := cut_receivers || receiver;
                cut_ids := cut_ids || id;
                low := receiver || decode('00', 'hex');
            END LOOP;
        END LOOP;

        -- The receivers that may have more rows share the rest.
        FOR cut IN 1..cardinality(cut_ids) LOOP
            EXIT WHEN room <= 0;
            RETURN QUERY SELECT kind, cut_receivers[cut], i.id FROM {schema}.zctor_intake i
            WHERE ({schema}.zctor_receiver_1(i.entry), i.id) > (cut_receivers[cut], cut_ids[cut])
                AND {schema}.zctor_receiver_1(i.entry) <= cut_receivers[cut]
            ORDER BY {schema}.zctor_receiver_1(i.entry), i.id LIMIT room / (cardinality(cut_ids) - cut + 1);
            GET DIAGNOSTICS taken = ROW_COUNT;
            room := room - taken;
        END LOOP;
        low := high;
    END LOOP;
END
$$;

-- Like zctor_intake_1, for the rows of `ids` in that order. Without those, for the receiver of the entry `sample`.
CREATE OR REPLACE FUNCTION {schema}.zctor_intake_2(
    max_rows bigint, max_bytes bigint, skips_locked boolean, ids bytea[], sample bytea
) RETURNS TABLE (id bytea, entry bytea, clock bigint) LANGUAGE plpgsql
{settings} AS $$
DECLARE
    receiver bytea := {schema}.zctor_receiver_1(sample);
    entries refcursor;
BEGIN
    IF row_security_active({intake}) THEN
        PERFORM {schema}.zctor_check_policies_1(ARRAY[{intake}]);
    END IF;
    IF skips_locked THEN
        PERFORM pg_advisory_xact_lock(hashtext({schema_text}), hashtext('/intake'));
    END IF;
    IF ids IS NULL THEN
        -- An equality would let the planner use the primary key, and read the rows of all receivers.
        OPEN entries NO SCROLL FOR SELECT i.id, i.entry FROM {schema}.zctor_intake i
        WHERE {schema}.zctor_receiver_1(i.entry) BETWEEN receiver AND receiver
        ORDER BY {schema}.zctor_receiver_1(i.entry), i.id LIMIT max_rows;
    ELSE
        OPEN entries NO SCROLL FOR SELECT i.id, i.entry FROM unnest(ids) WITH ORDINALITY u(id, turn),
            LATERAL (SELECT * FROM {schema}.zctor_intake r WHERE r.id = u.id LIMIT 1) i
        ORDER BY u.turn;
    END IF;
    WHILE max_rows > 0 AND max_bytes > 0 LOOP
        FETCH entries INTO id, entry;
        EXIT WHEN NOT FOUND;
        IF clock IS NULL THEN
            IF NOT (has_table_privilege({intake}, 'UPDATE') AND has_table_privilege({intake}, 'DELETE')) THEN
                RAISE insufficient_privilege USING MESSAGE = 'permission denied for table zctor_intake';
            END IF;
            SELECT coalesce(max(n.clock), 0) INTO clock FROM {schema}.zctor_nodes n;
        END IF;
        IF skips_locked THEN
            PERFORM FROM {schema}.zctor_intake i WHERE i.id = zctor_intake_2.id FOR UPDATE SKIP LOCKED;
            CONTINUE WHEN NOT FOUND;
        END IF;
        RETURN NEXT;
        max_rows := max_rows - 1;
        max_bytes := max_bytes - octet_length(entry);
    END LOOP;
    CLOSE entries;
END
$$;

-- The expression is spelled out, because a caller's role may not call the function.
CREATE INDEX CONCURRENTLY zctor_intake_receivers ON {schema}.zctor_intake
    ((substring(entry FROM 1 FOR coalesce(nullif(position(',"id":'::bytea IN substring(entry FROM 1 FOR 256)), 0), 256))), "id");
