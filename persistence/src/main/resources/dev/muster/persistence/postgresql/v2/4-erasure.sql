-- Deletions that have more rows left than one transaction removes. The entity's rows up to removed_to are gone, and
-- those up to its deleted_to are due. erased_to is the end of the erased generation, or 0 for a deletion after a
-- snapshot. Any node finishes an erasure; the entity's next deletion finishes the others.
CREATE TABLE muster.deletion (
    key bigint PRIMARY KEY,
    removed_to bigint NOT NULL,
    erased_to bigint NOT NULL,
    started_at timestamptz NOT NULL DEFAULT now());

-- A bound above the last entry that is a multiple of 2^20 erases the entity. The same transaction then deletes the
-- snapshots of both slots and announces the erasure, as an entry with the negated bound. The bound 0 only removes rows.
CREATE OR REPLACE FUNCTION muster.delete_events(
    writer_id bigint, write_nr bigint, entity_keys bigint[], owners bigint[], befores bigint[], tos bigint[],
    max_rows int)
RETURNS TABLE (item int, removed int, epoch bigint, owner bigint, last_nr bigint, deleted_to bigint)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_sort = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
DECLARE
    held muster.entity;
    unfinished muster.deletion;
    is_erasure boolean;
    low bigint;
    high bigint;
    type_end int;
BEGIN
    PERFORM muster.count_write(writer_id, write_nr);
    FOR i IN 1 .. cardinality(entity_keys) LOOP
        is_erasure := tos[i] > 0 AND tos[i] % 1048576 = 0;
        IF is_erasure THEN
            -- Unlike the weaker lock, this one excludes a transaction that is saving a snapshot.
            SELECT * INTO held FROM muster.entity e
            WHERE e.ctid = (SELECT f.location FROM muster.entity_with_key(entity_keys[i]) f) FOR UPDATE SKIP LOCKED;
        ELSE
            SELECT * INTO held FROM muster.entity e
            WHERE e.ctid = (SELECT f.location FROM muster.entity_with_key(entity_keys[i]) f)
            FOR NO KEY UPDATE SKIP LOCKED;
        END IF;
        IF NOT FOUND THEN
            CONTINUE WHEN EXISTS (SELECT FROM muster.entity_with_key(entity_keys[i]));
        END IF;
        SELECT * INTO unfinished FROM muster.deletion d WHERE d.key = held.key;
        -- Starting above the rows that are gone avoids their dead versions, which an old snapshot keeps in the index.
        low := coalesce(unfinished.removed_to, CASE WHEN is_erasure OR tos[i] = 0 THEN 0 ELSE held.deleted_to END);
        high := held.deleted_to;
        IF held.owner = owners[i] AND held.last_nr >= befores[i] AND tos[i] > held.deleted_to THEN
            high := tos[i];
            is_erasure := is_erasure AND high > held.last_nr;
            UPDATE muster.entity e
            SET deleted_to = high,
                last_nr = greatest(e.last_nr, high),
                last_deleted_event = coalesce(
                    (SELECT v.nr FROM muster.event v
                     WHERE v.key = held.key AND v.nr > held.deleted_to AND v.nr <= high AND v.is_event
                     ORDER BY v.nr DESC LIMIT 1),
                    e.last_deleted_event)
            WHERE e.ctid = (SELECT f.location FROM muster.entity_with_key(held.key) f);
        ELSE
            is_erasure := false;
        END IF;
        IF is_erasure THEN
            low := 0;
            DELETE FROM muster.snapshot s WHERE s.id = held.id AND s.nr < high;
            type_end := position('|'::bytea IN held.id);
            IF type_end > 0 THEN
                DELETE FROM muster.snapshot s
                WHERE s.id = overlay(held.id PLACING '#2'::bytea FROM type_end FOR 0) AND s.nr < high;
            END IF;
            IF held.type IS NOT NULL THEN
                INSERT INTO muster.pending (type, keys, nrs, slices)
                VALUES (held.type, ARRAY[held.key], ARRAY[-high], ARRAY[held.slice]);
                INSERT INTO muster.announced_erasure VALUES (held.key, high)
                ON CONFLICT (key) DO UPDATE SET erased_to = excluded.erased_to;
            END IF;
        END IF;
        WITH gone AS (
            DELETE FROM muster.event WHERE ctid = ANY (ARRAY(
                SELECT v.ctid FROM muster.event v WHERE v.key = held.key AND v.nr > low AND v.nr <= high
                ORDER BY v.nr LIMIT max_rows))
            RETURNING nr)
        SELECT count(*), max(gone.nr) INTO removed, low FROM gone;
        IF removed = max_rows THEN
            INSERT INTO muster.deletion AS d (key, removed_to, erased_to)
            VALUES (held.key, low, CASE WHEN is_erasure THEN high ELSE 0 END)
            ON CONFLICT (key) DO UPDATE
            SET removed_to = excluded.removed_to, erased_to = greatest(d.erased_to, excluded.erased_to),
                started_at = CASE WHEN d.erased_to = 0 THEN excluded.started_at ELSE d.started_at END;
        ELSIF unfinished.key IS NOT NULL THEN
            DELETE FROM muster.deletion d WHERE d.key = held.key;
        END IF;
        item := i;
        epoch := held.epoch;
        owner := held.owner;
        last_nr := held.last_nr;
        deleted_to := held.deleted_to;
        RETURN NEXT;
    END LOOP;
END $$;

-- Drops a snapshot of an erased generation instead of saving it. The lock on the entity does not delay its writes.
CREATE OR REPLACE FUNCTION muster.change_snapshots(
    writer_id bigint, write_nr bigint, ids bytea[], min_nrs bigint[], max_nrs bigint[], min_millis bigint[],
    max_millis bigint[], bodies bytea[]) RETURNS void
LANGUAGE plpgsql SET enable_seqscan = off SET jit = off SET plan_cache_mode = force_generic_plan
SET lock_timeout = '100ms' AS $$
DECLARE
    journal_id bytea;
    type_end int;
BEGIN
    PERFORM muster.count_write(writer_id, write_nr);
    FOR i IN 1 .. cardinality(ids) LOOP
        IF bodies[i] = '' THEN
            DELETE FROM muster.snapshot WHERE id = ids[i] AND nr BETWEEN min_nrs[i] AND max_nrs[i]
                AND stored_millis BETWEEN min_millis[i] AND max_millis[i];
            CONTINUE;
        END IF;
        journal_id := ids[i];
        type_end := position('|'::bytea IN journal_id);
        IF type_end > 2 AND substring(journal_id FROM type_end - 2 FOR 2) = '#2' THEN
            journal_id := overlay(journal_id PLACING ''::bytea FROM type_end - 2 FOR 2);
        END IF;
        -- Scans as entity_with_id does. Selecting by ctid could miss a row that is being updated.
        PERFORM FROM muster.entity WHERE id >= journal_id AND id <= journal_id ORDER BY id DESC LIMIT 1 FOR KEY SHARE;
        -- A second statement sees an erasure that committed while the first one waited.
        CONTINUE WHEN min_nrs[i] < (SELECT deleted_to - deleted_to % 1048576 FROM muster.entity_with_id(journal_id));
        INSERT INTO muster.snapshot VALUES (ids[i], min_nrs[i], min_millis[i], bodies[i])
        ON CONFLICT (id, nr) DO UPDATE SET stored_millis = excluded.stored_millis, body = excluded.body;
    END LOOP;
END $$;
