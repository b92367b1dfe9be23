-- The head of the log is muster.log_head(); the row 'head' of log_cursor no longer moves. Entities are looked up with
-- entity_with_key, and a query of pending starts above (muster.read_log_progress()).settled.
CREATE OR REPLACE FUNCTION muster.read_log(
    entity_type bytea, after_position bigint, after_mark bigint, after_key bigint, after_nr bigint,
    first_slice int, last_slice int, stripes int, stripe int, max_rows int, max_bytes bigint)
RETURNS TABLE (log_position bigint, mark bigint, key bigint, nr bigint, stored_millis bigint, id bytea, body bytea)
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET enable_bitmapscan = off SET enable_hashjoin = off
SET enable_mergejoin = off SET jit = off SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
DECLARE
    batch muster.log;
    entries_left int := 20000;
BEGIN
    IF after_position > muster.log_head()
            OR after_mark <> 0
                AND after_mark <> (SELECT l.mark FROM muster.log l WHERE l.position = after_position) THEN
        RAISE 'the offset is not in this log' USING ERRCODE = 'MU002';
    END IF;
    -- The row comparison keeps the planner on log_by_type, even if most of the log has another type.
    FOR batch IN SELECT * FROM muster.log l
            WHERE (l.type, l.position) >= (entity_type, after_position) AND l.type <= entity_type
            ORDER BY l.type, l.position LIMIT 2000 LOOP
        log_position := batch.position;
        mark := batch.mark;
        stored_millis := extract(epoch FROM batch.stored_at) * 1000;
        FOR key, nr, id, body IN
                SELECT u.key, u.nr, e.id,
                    (SELECT v.body FROM muster.event v WHERE v.key = u.key AND v.nr = u.nr AND u.nr > e.deleted_to)
                FROM (SELECT * FROM unnest(batch.keys, batch.nrs, batch.slices) a(key, nr, slice)
                      WHERE a.slice BETWEEN first_slice AND last_slice AND a.slice % stripes = stripe
                          AND (batch.position > after_position OR (a.key, a.nr) > (after_key, after_nr))
                      ORDER BY a.key, a.nr OFFSET 0) u
                CROSS JOIN muster.entity_with_key(u.key) e
                WHERE u.nr >= e.last_deleted_event ORDER BY u.key, u.nr LOOP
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

CREATE OR REPLACE FUNCTION muster.log_position_before(millis bigint) RETURNS bigint
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET lock_timeout = '100ms' AS $$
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
