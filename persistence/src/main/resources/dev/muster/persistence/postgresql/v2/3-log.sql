-- The end of each entity's last erasure that the log announces. Erasures from before schema version 2 have no row.
CREATE TABLE muster.announced_erasure (key bigint PRIMARY KEY, erased_to bigint NOT NULL);

-- Returns the mark for the rows that are numbered next: about the time in microseconds, and above all earlier marks even
-- if the clock has gone back. The caller must hold the lock for numbering.
CREATE FUNCTION muster.next_log_mark() RETURNS bigint
LANGUAGE plpgsql SET enable_seqscan = off SET enable_sort = off AS $$
BEGIN
    RETURN 1 + (random() * 100)::bigint + greatest(
        (SELECT l.mark FROM muster.log l ORDER BY l.position DESC LIMIT 1),
        (extract(epoch FROM clock_timestamp()) * 1e6)::bigint);
END $$;

-- Like read_log, with two additions. Unless slice_bits is null, it has a bit for each slice, which selects it.
--
-- With with_erasures, a row's erased_to is what a reader that asks for erasures gets in its place: the erasure with
-- that number, or nothing if it is 0. The log's entries for erasures are included, and have the same number as nr.
CREATE FUNCTION muster.read_log_entries(
    entity_type bytea, after_position bigint, after_mark bigint, after_key bigint, after_nr bigint,
    first_slice int, last_slice int, stripes int, stripe int, max_rows int, max_bytes bigint,
    slice_bits bytea, with_erasures boolean)
RETURNS TABLE (
    log_position bigint, mark bigint, key bigint, nr bigint, stored_millis bigint, id bytea, body bytea,
    erased_to bigint)
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
DECLARE
    max_random_mark CONSTANT bigint := 1e15 + 1;
    batch muster.log;
    entry record;
    entries_left int := 20000;
BEGIN
    SELECT l.position, l.mark INTO batch.position, batch.mark FROM muster.log l
    WHERE l.position <= after_position ORDER BY l.position DESC LIMIT 1;
    IF batch.position = after_position THEN
        IF after_mark NOT IN (0, batch.mark) THEN
            RAISE 'the offset is not in this log' USING ERRCODE = 'MU002';
        END IF;
    -- The offset's row is gone. Marks rise with time, except for the random ones of schema version 1, so an earlier
    -- row with a higher mark was numbered after the offset had been issued, and the reader would skip it.
    ELSIF after_mark > max_random_mark AND batch.mark > after_mark OR after_position > muster.log_head() THEN
        RAISE 'the offset is not in this log' USING ERRCODE = 'MU002';
    END IF;
    -- The row comparison keeps the planner on log_by_type, even if most of the log has another type.
    FOR batch IN SELECT * FROM muster.log l
            WHERE (l.type, l.position) >= (entity_type, after_position) AND l.type <= entity_type
            ORDER BY l.type, l.position LIMIT 2000 LOOP
        log_position := batch.position;
        mark := batch.mark;
        stored_millis := extract(epoch FROM batch.stored_at) * 1000;
        FOR entry IN
                SELECT u.key, u.nr, u.is_erasure, e.id, e.deleted_to,
                    (SELECT v.body FROM muster.event v WHERE v.key = u.key AND v.nr = u.nr AND u.nr > e.deleted_to)
                FROM (SELECT a.key, abs(a.nr) AS nr, a.nr < 0 AS is_erasure
                      FROM unnest(batch.keys, batch.nrs, batch.slices) a(key, nr, slice)
                      WHERE a.slice BETWEEN first_slice AND last_slice AND a.slice % stripes = stripe
                          AND (slice_bits IS NULL OR get_bit(slice_bits, a.slice) = 1)
                          AND (a.nr > 0 OR with_erasures)
                          AND (batch.position > after_position OR (a.key, abs(a.nr)) > (after_key, after_nr))
                      ORDER BY 1, 2 OFFSET 0) u
                CROSS JOIN muster.entity_with_key(u.key) e
                WHERE u.is_erasure OR u.nr >= e.last_deleted_event ORDER BY u.key, u.nr LOOP
            key := entry.key;
            nr := entry.nr;
            id := entry.id;
            body := entry.body;
            erased_to := NULL;
            IF entry.is_erasure THEN
                erased_to := nr;
            ELSIF with_erasures AND nr < entry.deleted_to THEN
                IF nr < (SELECT a.erased_to FROM muster.announced_erasure a WHERE a.key = entry.key) THEN
                    erased_to := 0;
                ELSIF entry.deleted_to % 1048576 = 0 THEN
                    erased_to := entry.deleted_to;
                END IF;
            END IF;
            RETURN NEXT;
            max_rows := max_rows - 1;
            max_bytes := max_bytes - coalesce(octet_length(body), 0);
            IF max_rows <= 0 OR max_bytes <= 0 THEN
                RETURN;
            END IF;
        END LOOP;
        entries_left := entries_left - cardinality(batch.keys);
        EXIT WHEN entries_left <= 0 AND batch.position > after_position;
    END LOOP;
    IF log_position IS NOT NULL THEN
        id := NULL;
        body := NULL;
        RETURN NEXT;
    END IF;
END $$;

CREATE OR REPLACE FUNCTION muster.read_log(
    entity_type bytea, after_position bigint, after_mark bigint, after_key bigint, after_nr bigint,
    first_slice int, last_slice int, stripes int, stripe int, max_rows int, max_bytes bigint)
RETURNS TABLE (log_position bigint, mark bigint, key bigint, nr bigint, stored_millis bigint, id bytea, body bytea)
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN QUERY
    SELECT e.log_position, e.mark, e.key, e.nr, e.stored_millis, e.id, e.body
    FROM muster.read_log_entries(
        entity_type, after_position, after_mark, after_key, after_nr, first_slice, last_slice, stripes, stripe,
        max_rows, max_bytes, NULL, false) e;
END $$;

CREATE OR REPLACE FUNCTION muster.log_position_before(millis bigint) RETURNS bigint
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
DECLARE
    low bigint := 0;
    high bigint := muster.log_head();
    middle bigint;
BEGIN
    WHILE low < high LOOP
        middle := low + (high - low + 1) / 2;
        IF (SELECT extract(epoch FROM stored_at) * 1000 >= millis FROM muster.log
            WHERE position <= middle ORDER BY position DESC LIMIT 1) THEN
            high := middle - 1;
        ELSE
            low := middle;
        END IF;
    END LOOP;
    RETURN low;
END $$;

-- Keeps the entries for erasures, and the last row, so that the log's last position and mark never go back.
CREATE OR REPLACE FUNCTION muster.sweep_log(max_entries int) RETURNS void
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
DECLARE
    swept_to bigint;
    last_position bigint := (SELECT position FROM muster.log ORDER BY position DESC LIMIT 1);
    batch muster.log;
    kept record;
BEGIN
    SELECT position INTO swept_to FROM muster.log_cursor WHERE name = 'sweep' FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        RETURN;
    END IF;
    FOR batch IN SELECT * FROM muster.log WHERE position > swept_to AND position < last_position
            ORDER BY position LIMIT max_entries LOOP
        SELECT array_agg(u.key) AS keys, array_agg(u.nr) AS nrs, array_agg(u.slice) AS slices INTO kept
        FROM unnest(batch.keys, batch.nrs, batch.slices) u(key, nr, slice)
        WHERE u.nr < 0 OR u.nr >= (SELECT e.last_deleted_event FROM muster.entity_with_key(u.key) e);
        IF kept.keys IS NULL THEN
            DELETE FROM muster.log WHERE position = batch.position;
        ELSIF cardinality(kept.keys) < cardinality(batch.keys) THEN
            UPDATE muster.log SET keys = kept.keys, nrs = kept.nrs, slices = kept.slices
            WHERE position = batch.position;
        END IF;
        swept_to := batch.position;
        max_entries := max_entries - cardinality(batch.keys);
        EXIT WHEN max_entries <= 0;
    END LOOP;
    UPDATE muster.log_cursor SET position = CASE WHEN max_entries > 0 THEN 0 ELSE swept_to END WHERE name = 'sweep';
END $$;
