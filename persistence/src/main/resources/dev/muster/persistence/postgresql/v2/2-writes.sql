-- Beside an old snapshot, an update that has to leave its page checks the unique indexes against each earlier version
-- that did so. More room in new pages makes both rarer. Existing pages stay as they are.
ALTER TABLE muster.entity SET (fillfactor = 30);

-- The next three functions look up one row. The planner inlines them, so call them in FROM, with enable_seqscan off.
-- Their LIMIT keeps it from joining a whole table that was small when the plan was made. They read the index backward,
-- where a row's newest version usually comes first, because an old snapshot keeps all earlier versions. An equality
-- would make the planner drop that order. To lock or change the row, select it by ctid = location.
CREATE FUNCTION muster.entity_with_key(wanted bigint)
RETURNS TABLE (location tid, key bigint, epoch bigint, owner bigint, last_nr bigint, deleted_to bigint,
    last_deleted_event bigint, slice smallint, id bytea, type bytea)
LANGUAGE sql STABLE AS $$
    SELECT e.ctid, e.key, e.epoch, e.owner, e.last_nr, e.deleted_to, e.last_deleted_event, e.slice, e.id, e.type
    FROM muster.entity e WHERE e.key >= wanted AND e.key <= wanted ORDER BY e.key DESC LIMIT 1
$$;

CREATE FUNCTION muster.entity_with_id(wanted bytea)
RETURNS TABLE (location tid, key bigint, epoch bigint, owner bigint, last_nr bigint, deleted_to bigint,
    last_deleted_event bigint, slice smallint, id bytea, type bytea)
LANGUAGE sql STABLE AS $$
    SELECT e.ctid, e.key, e.epoch, e.owner, e.last_nr, e.deleted_to, e.last_deleted_event, e.slice, e.id, e.type
    FROM muster.entity e WHERE e.id >= wanted AND e.id <= wanted ORDER BY e.id DESC LIMIT 1
$$;

CREATE FUNCTION muster.state_with_id(wanted bytea)
RETURNS TABLE (location tid, epoch bigint, owner bigint, revision bigint, write_id bigint, stored_millis bigint,
    body bytea)
LANGUAGE sql STABLE AS $$
    SELECT s.ctid, s.epoch, s.owner, s.revision, s.write_id, s.stored_millis, s.body
    FROM muster.state s WHERE s.id >= wanted AND s.id <= wanted ORDER BY s.id DESC LIMIT 1
$$;

-- Returns the entity type of a persistence id, or no bytes if it has none.
CREATE FUNCTION muster.type_of(id bytea) RETURNS bytea LANGUAGE sql IMMUTABLE AS $$
    SELECT substring(id FOR greatest(position('|'::bytea IN id) - 1, 0))
$$;

-- Returns the other transactions that may be writing to a table. A writer is listed from before its first change until
-- after its commit has become visible.
CREATE FUNCTION muster.writers_of(target regclass) RETURNS text[] LANGUAGE sql AS $$
    SELECT ARRAY(
        SELECT l.virtualtransaction FROM pg_catalog.pg_locks l
        WHERE l.relation = target AND l.mode = 'RowExclusiveLock' AND l.pid IS DISTINCT FROM pg_backend_pid()
            AND l.database = (SELECT d.oid FROM pg_catalog.pg_database d WHERE d.datname = current_database()))
$$;

-- The entity types whose state changes are logged. After inserting a type and committing, wait until the transactions
-- that writers_of('muster.state') then returns have ended; every later change is logged. The type's entries up to
-- pruned_to have been deleted.
CREATE TABLE muster.logged_state_type (type bytea PRIMARY KEY, pruned_to bigint NOT NULL DEFAULT 0);

-- The changes of states. They get their positions together with the events, so both tables have gaps. Until then, a
-- change is a row of pending that has no keys, the state's id as its type, and the revision, negated for a deletion.
CREATE TABLE muster.state_log (
    position bigint,
    mark bigint NOT NULL DEFAULT 1 + (random() * 1e15)::bigint,
    stored_at timestamptz NOT NULL,
    revision bigint NOT NULL,
    is_deleted boolean NOT NULL,
    type bytea,
    id bytea NOT NULL,
    PRIMARY KEY (type, position));

-- One row, which says how far pending has been numbered. Every update raises its key, so the last index entry leads to
-- the current version, however many earlier ones an old snapshot keeps.
--
-- head is the highest log position assigned; read it with log_head(). The row 'head' of log_cursor no longer changes.
-- It is the lock for numbering, and holds the position that version 1 or a copy from SQLite has reached.
--
-- The other columns are about pending.batch. No batch up to settled exists or can still commit, so a query of pending
-- starts above it. highest is the highest batch numbered. Only the transactions in awaited can still commit a batch up
-- to candidate. All of this holds only while the sequence keeps rising, and origin identifies that sequence.
CREATE TABLE muster.log_progress (
    step bigint PRIMARY KEY,
    head bigint NOT NULL,
    settled bigint NOT NULL,
    candidate bigint NOT NULL,
    highest bigint NOT NULL,
    awaited text[] NOT NULL,
    origin text)
    WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, vacuum_truncate = off);
INSERT INTO muster.log_progress VALUES (0, 0, 0, 0, 0, '{}', NULL);

-- Returns the highest log position assigned.
CREATE FUNCTION muster.log_head() RETURNS bigint
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET enable_sort = off AS $$
BEGIN
    RETURN greatest(
        (SELECT c.position FROM muster.log_cursor c WHERE c.name = 'head'),
        (SELECT p.head FROM muster.log_progress p ORDER BY p.step DESC LIMIT 1));
END $$;

-- Changes whenever the batch sequence may have started again, as it does after logical replication.
CREATE FUNCTION muster.pending_origin() RETURNS text LANGUAGE sql STABLE AS $$
    SELECT extract(epoch FROM pg_postmaster_start_time())::text || '/'
        || pg_relation_filenode('muster.pending_batch_seq')::text
$$;

-- Returns the row of log_progress. If its bounds cannot be trusted, settled is 0 and origin is null. The caller must
-- have turned enable_seqscan and jit off.
CREATE FUNCTION muster.read_log_progress(OUT progress muster.log_progress) LANGUAGE plpgsql STABLE AS $$
BEGIN
    SELECT * INTO STRICT progress FROM muster.log_progress p ORDER BY p.step DESC LIMIT 1;
    -- setval leaves the origin as it is.
    IF has_sequence_privilege('muster.pending_batch_seq'::regclass, 'SELECT') THEN
        IF (SELECT last_value FROM muster.pending_batch_seq) < progress.highest THEN
            progress.origin := NULL;
        END IF;
    END IF;
    IF progress.origin IS DISTINCT FROM muster.pending_origin() THEN
        progress.origin := NULL;
        progress.settled := 0;
    END IF;
END $$;

-- Part of advance_log, which holds the lock. Numbers committed batches, and returns whether more may be left.
--
-- The bound passes batches that follow it without a gap. A gap is a write that has failed or has yet to commit. A writer
-- locks pending before it draws its batch, so a gap below a batch that an earlier call has seen belongs to a transaction
-- that has ended or that writers_of lists now. Once those have ended too, the next scan sees all that they committed,
-- and the bound can pass the gap. Transactions that do not write to pending never hold the bound back.
CREATE FUNCTION muster.number_pending(max_unsettled int) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    max_batches CONSTANT int := 5000;
    progress muster.log_progress := muster.read_log_progress();
    former_head CONSTANT bigint := muster.log_head();
    log_mark CONSTANT bigint := muster.next_log_mark();
    next_settled bigint := progress.settled;
    writers text[];
    numbered int;
    last_batch bigint;
BEGIN
    -- At a higher isolation level, the scan would not see what has committed since the transaction began.
    IF progress.origin IS NOT NULL AND progress.highest - progress.settled > max_unsettled
            AND current_setting('transaction_isolation') = 'read committed' THEN
        writers := muster.writers_of('muster.pending');
        IF NOT writers && progress.awaited THEN
            next_settled := greatest(
                next_settled, CASE WHEN writers = '{}' THEN progress.highest ELSE progress.candidate END);
            progress.candidate := progress.highest;
            progress.awaited := writers;
        END IF;
    END IF;
    WITH taken AS (
        DELETE FROM muster.pending WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM muster.pending WHERE batch > progress.settled ORDER BY batch LIMIT max_batches))
        RETURNING *
    ), placed AS (
        SELECT former_head + row_number() OVER (ORDER BY batch) AS position, * FROM taken
    ), events AS (
        INSERT INTO muster.log (position, mark, stored_at, type, keys, nrs, slices)
        SELECT p.position, log_mark, p.stored_at, p.type, p.keys, p.nrs, p.slices
        FROM placed p WHERE cardinality(p.keys) > 0
    ), states AS (
        INSERT INTO muster.state_log (position, stored_at, revision, is_deleted, type, id)
        SELECT p.position, p.stored_at, abs(p.nrs[1]), p.nrs[1] < 0, muster.type_of(p.type), p.type
        FROM placed p WHERE cardinality(p.keys) = 0
    )
    SELECT count(*), max(batch) INTO numbered, last_batch FROM taken;
    IF progress.origin IS NULL THEN
        -- These batches may come from another sequence, so they prove nothing about this one.
        progress.candidate := 0;
        progress.highest := 0;
        progress.awaited := '{}';
        progress.origin := CASE WHEN numbered < max_batches THEN muster.pending_origin() END;
    ELSE
        IF last_batch = progress.settled + numbered THEN
            next_settled := greatest(next_settled, last_batch);
        END IF;
        progress.settled := CASE WHEN numbered < max_batches THEN next_settled ELSE least(next_settled, last_batch) END;
        progress.highest := greatest(progress.highest, last_batch);
    END IF;
    UPDATE muster.log_progress
    SET step = step + 1, head = former_head + numbered, settled = progress.settled, candidate = progress.candidate,
        highest = progress.highest, awaited = progress.awaited, origin = progress.origin
    WHERE step = progress.step;
    RETURN numbered = max_batches;
END $$;

CREATE OR REPLACE FUNCTION muster.advance_log(
    writer_ids bigint[], write_counts bigint[], types bytea[], OUT has_backlog boolean, OUT last_positions bigint[])
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
DECLARE
    progress muster.log_progress;
BEGIN
    PERFORM muster.check_writes(writer_ids, write_counts);
    progress := muster.read_log_progress();
    has_backlog := (SELECT batch FROM muster.pending WHERE batch > progress.settled ORDER BY batch LIMIT 1) IS NOT NULL;
    IF has_backlog OR progress.highest > progress.settled THEN
        PERFORM FROM muster.log_cursor WHERE name = 'head' FOR UPDATE SKIP LOCKED;
        IF FOUND THEN
            -- A busy poll passes over some deleted rows rather than read pg_locks every time.
            has_backlog := muster.number_pending(max_unsettled => CASE WHEN has_backlog THEN 32 ELSE 0 END);
        END IF;
    END IF;
    last_positions := ARRAY(
        SELECT coalesce(
            (SELECT l.position FROM muster.log l WHERE l.type >= t.type AND l.type <= t.type
             ORDER BY l.type DESC, l.position DESC LIMIT 1), 0)
        FROM unnest(types) WITH ORDINALITY t(type, item) ORDER BY t.item);
END $$;

-- Deletes up to max_rows of a type's oldest state changes that were stored before a time, and returns their number.
CREATE FUNCTION muster.prune_state_log(state_type bytea, before timestamptz, max_rows int) RETURNS int
LANGUAGE plpgsql SET enable_seqscan = off SET enable_sort = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
DECLARE
    low bigint;
    high bigint;
    entry record;
    removed int := 0;
BEGIN
    SELECT pruned_to INTO low FROM muster.logged_state_type WHERE type = state_type FOR UPDATE SKIP LOCKED;
    FOR entry IN SELECT l.position, l.stored_at FROM muster.state_log l
            WHERE l.type = state_type AND l.position > low ORDER BY l.position LIMIT max_rows LOOP
        EXIT WHEN entry.stored_at >= before;
        high := entry.position;
        removed := removed + 1;
    END LOOP;
    IF removed > 0 THEN
        DELETE FROM muster.state_log l WHERE l.type = state_type AND l.position > low AND l.position <= high;
        UPDATE muster.logged_state_type SET pruned_to = high WHERE type = state_type;
    END IF;
    RETURN removed;
END $$;

CREATE OR REPLACE FUNCTION muster.fence_entities(
    writer_id bigint, write_nr bigint, writer_ids bigint[], write_counts bigint[],
    ids bytea[], other_ids bytea[], types bytea[], id_slices smallint[], owners bigint[])
RETURNS TABLE (owner bigint, key bigint, epoch bigint, last_nr bigint, has_snapshots boolean)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
#variable_conflict use_column
BEGIN
    PERFORM muster.check_writes(writer_ids, write_counts), muster.count_write(writer_id, write_nr);
    RETURN QUERY
    WITH wanted AS MATERIALIZED (
        SELECT w.*, (SELECT f.location FROM muster.entity_with_id(w.id) f) AS location
        FROM unnest(ids, types, id_slices, owners) w(id, type, slice, owner)
    ), locked AS MATERIALIZED (
        SELECT l.ctid AS location, w.owner FROM wanted w, LATERAL (
            SELECT e.ctid FROM muster.entity e WHERE e.ctid = w.location FOR NO KEY UPDATE SKIP LOCKED) l
    ), raised AS (
        UPDATE muster.entity e SET epoch = e.epoch + 1, owner = l.owner FROM locked l WHERE e.ctid = l.location
        RETURNING e.owner, e.key, e.epoch, e.last_nr, e.id
    ), created AS (
        INSERT INTO muster.entity AS e (id, type, slice, epoch, owner)
        SELECT w.id, nullif(w.type, ''), w.slice, 1, w.owner FROM wanted w WHERE w.location IS NULL ORDER BY w.id
        ON CONFLICT (id) DO NOTHING
        RETURNING e.owner, e.key, e.epoch, e.last_nr, e.id
    )
    SELECT a.owner, a.key, a.epoch, a.last_nr,
        coalesce(
            (SELECT s.nr FROM muster.snapshot s WHERE s.id = a.id ORDER BY s.nr DESC LIMIT 1),
            (SELECT s.nr FROM muster.snapshot s WHERE s.id = other_ids[array_position(owners, a.owner)]
             ORDER BY s.nr DESC LIMIT 1)) IS NOT NULL
    FROM (SELECT * FROM raised UNION ALL SELECT * FROM created) a;
END $$;

CREATE OR REPLACE FUNCTION muster.append_events(
    writer_id bigint, write_nr bigint, entity_keys bigint[], owners bigint[], befores bigint[], firsts int[],
    lasts int[], entry_nrs bigint[], are_events boolean[], bodies bytea[])
RETURNS TABLE (item bigint, is_stored boolean, epoch bigint, owner bigint, last_nr bigint, deleted_to bigint)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
#variable_conflict use_column
DECLARE
    accepted bigint[];
BEGIN
    PERFORM muster.count_write(writer_id, write_nr);
    WITH held AS MATERIALIZED (
        SELECT l.ctid AS location, w.lo, w.hi, w.item
        FROM unnest(entity_keys, owners, befores, firsts, lasts) WITH ORDINALITY w(key, owner, before, lo, hi, item),
            muster.entity_with_key(w.key) f, LATERAL (
                SELECT e.ctid FROM muster.entity e
                WHERE e.ctid = f.location AND (e.owner, e.last_nr) = (w.owner, w.before)
                FOR NO KEY UPDATE SKIP LOCKED) l
    ), moved AS (
        UPDATE muster.entity e SET last_nr = entry_nrs[h.hi] FROM held h WHERE e.ctid = h.location
        RETURNING e.key, e.type, e.slice, h.lo, h.hi, h.item
    ), stored AS (
        INSERT INTO muster.event (key, nr, is_event, body)
        SELECT key, entry_nrs[i], are_events[i], bodies[i] FROM moved, generate_series(lo, hi) i
    ), announced AS (
        INSERT INTO muster.pending (type, keys, nrs, slices)
        SELECT type, array_agg(key), array_agg(entry_nrs[i]), array_agg(slice)
        FROM moved, generate_series(lo, hi) i WHERE type IS NOT NULL AND are_events[i] GROUP BY type
    )
    SELECT coalesce(array_agg(item), '{}') INTO accepted FROM moved;
    IF cardinality(accepted) < cardinality(entity_keys) THEN
        RETURN QUERY
        SELECT w.item,
               coalesce((SELECT v.body = bodies[w.hi] FROM muster.event v
                         WHERE v.key = w.key AND v.nr = entry_nrs[w.hi]), false),
               e.epoch, e.owner, e.last_nr, e.deleted_to
        FROM unnest(entity_keys, lasts) WITH ORDINALITY w(key, hi, item)
        LEFT JOIN muster.entity_with_key(w.key) e ON true
        WHERE w.item <> ALL (accepted);
    END IF;
END $$;

CREATE OR REPLACE FUNCTION muster.append_event(
    writer_id bigint, write_nr bigint, entity_key bigint, held_owner bigint, before bigint, entry_nr bigint,
    is_logged boolean, entry_body bytea) RETURNS boolean
LANGUAGE plpgsql SET enable_seqscan = off SET plan_cache_mode = force_generic_plan SET lock_timeout = '10ms' AS $$
DECLARE
    entity_type bytea;
    entity_slice smallint;
BEGIN
    PERFORM muster.count_write(writer_id, write_nr);
    UPDATE muster.entity SET last_nr = entry_nr
    WHERE ctid = (SELECT f.location FROM muster.entity_with_key(entity_key) f)
        AND owner = held_owner AND last_nr = before
    RETURNING type, slice INTO entity_type, entity_slice;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    INSERT INTO muster.event (key, nr, is_event, body) VALUES (entity_key, entry_nr, is_logged, entry_body);
    IF is_logged AND entity_type IS NOT NULL THEN
        INSERT INTO muster.pending (type, keys, nrs, slices)
        VALUES (entity_type, ARRAY[entity_key], ARRAY[entry_nr], ARRAY[entity_slice]);
    END IF;
    RETURN true;
END $$;

-- Part of the functions that write to one journal. Returns whether the entries were accepted.
CREATE FUNCTION muster.store_entries(
    entity_key bigint, held_owner bigint, before bigint, entry_nrs bigint[], are_events boolean[], bodies bytea[])
RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    entity_type bytea;
    entity_slice smallint;
    event_nrs bigint[];
BEGIN
    UPDATE muster.entity SET last_nr = entry_nrs[cardinality(entry_nrs)]
    WHERE ctid = (SELECT f.location FROM muster.entity_with_key(entity_key) f)
        AND owner = held_owner AND last_nr = before
    RETURNING type, slice INTO entity_type, entity_slice;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    INSERT INTO muster.event (key, nr, is_event, body)
    SELECT entity_key, unnest(entry_nrs), unnest(are_events), unnest(bodies);
    IF entity_type IS NOT NULL AND true = ANY (are_events) THEN
        FOR i IN 1 .. cardinality(entry_nrs) LOOP
            IF are_events[i] THEN
                event_nrs := array_append(event_nrs, entry_nrs[i]);
            END IF;
        END LOOP;
        INSERT INTO muster.pending (type, keys, nrs, slices)
        VALUES (entity_type, array_fill(entity_key, ARRAY[cardinality(event_nrs)]), event_nrs,
            array_fill(entity_slice, ARRAY[cardinality(event_nrs)]));
    END IF;
    RETURN true;
END $$;

-- A cheaper append_events for the entries of a single entity. Returns whether they were accepted.
CREATE FUNCTION muster.append_event_list(
    writer_id bigint, write_nr bigint, entity_key bigint, held_owner bigint, before bigint, entry_nrs bigint[],
    are_events boolean[], bodies bytea[]) RETURNS boolean
LANGUAGE plpgsql SET enable_seqscan = off SET plan_cache_mode = force_generic_plan SET lock_timeout = '10ms' AS $$
BEGIN
    PERFORM muster.count_write(writer_id, write_nr);
    RETURN muster.store_entries(entity_key, held_owner, before, entry_nrs, are_events, bodies);
END $$;

CREATE OR REPLACE FUNCTION muster.load_events(
    ids bytea[], froms bigint[], tos bigint[], max_rows int[], max_bytes bigint)
RETURNS TABLE (item int, nr bigint, is_outdated boolean, body bytea)
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET enable_sort = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
DECLARE
    entity_key bigint;
    first_nr bigint;
BEGIN
    FOR i IN 1 .. cardinality(ids) LOOP
        SELECT e.key, e.deleted_to INTO entity_key, nr FROM muster.entity_with_id(ids[i]) e;
        item := i;
        body := NULL;
        is_outdated := false;
        IF nr >= greatest(froms[i], 1) THEN
            is_outdated := (SELECT s.nr FROM muster.snapshot s WHERE s.id = ids[i] AND s.nr >= load_events.nr
                            ORDER BY s.nr DESC LIMIT 1) IS NOT NULL;
        END IF;
        RETURN NEXT;
        first_nr := greatest(froms[i], nr + 1);
        FOR nr, body IN SELECT v.nr, v.body FROM muster.event v
                WHERE v.key = entity_key AND v.nr BETWEEN first_nr AND tos[i] ORDER BY v.nr LIMIT max_rows[i] LOOP
            RETURN NEXT;
            max_bytes := max_bytes - octet_length(body);
            IF max_bytes <= 0 THEN
                RETURN;
            END IF;
        END LOOP;
    END LOOP;
END $$;

CREATE OR REPLACE FUNCTION muster.fence_states(
    writer_id bigint, write_nr bigint, writer_ids bigint[], write_counts bigint[], ids bytea[], owners bigint[],
    max_body_bytes int)
RETURNS TABLE (owner bigint, epoch bigint, revision bigint, has_body boolean, body bytea)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
#variable_conflict use_column
BEGIN
    PERFORM muster.check_writes(writer_ids, write_counts), muster.count_write(writer_id, write_nr);
    RETURN QUERY
    WITH wanted AS MATERIALIZED (
        SELECT w.*, (SELECT f.location FROM muster.state_with_id(w.id) f) AS location
        FROM unnest(ids, owners) w(id, owner)
    ), locked AS MATERIALIZED (
        SELECT l.ctid AS location, w.owner FROM wanted w, LATERAL (
            SELECT s.ctid FROM muster.state s WHERE s.ctid = w.location FOR NO KEY UPDATE SKIP LOCKED) l
    ), raised AS (
        UPDATE muster.state s SET epoch = s.epoch + 1, owner = l.owner FROM locked l WHERE s.ctid = l.location
        RETURNING s.owner, s.epoch, s.revision, s.body IS NOT NULL,
            CASE WHEN octet_length(s.body) <= max_body_bytes THEN s.body END
    ), created AS (
        INSERT INTO muster.state AS s (id, epoch, owner)
        SELECT w.id, 1, w.owner FROM wanted w WHERE w.location IS NULL ORDER BY w.id
        ON CONFLICT (id) DO NOTHING
        RETURNING s.owner, s.epoch, s.revision, false, s.body
    )
    SELECT * FROM raised UNION ALL SELECT * FROM created;
END $$;

CREATE OR REPLACE FUNCTION muster.load_states(ids bytea[], max_bytes bigint)
RETURNS TABLE (item int, revision bigint, stored_millis bigint, body bytea)
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET plan_cache_mode = force_generic_plan
SET lock_timeout = '100ms' AS $$
BEGIN
    FOR i IN 1 .. cardinality(ids) LOOP
        SELECT s.revision, s.stored_millis, s.body INTO revision, stored_millis, body
        FROM muster.state_with_id(ids[i]) s;
        item := i;
        RETURN NEXT;
        max_bytes := max_bytes - coalesce(octet_length(body), 0);
        EXIT WHEN max_bytes <= 0;
    END LOOP;
END $$;

-- Part of the functions that write states. Announces a change if its type is logged. The caller has changed the row.
CREATE FUNCTION muster.announce_state(state_id bytea, revision bigint, is_deleted boolean) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT FROM muster.logged_state_type t WHERE t.type = muster.type_of(state_id)) THEN
        INSERT INTO muster.pending (type, keys, nrs, slices)
        VALUES (state_id, '{}', ARRAY[CASE WHEN is_deleted THEN -revision ELSE revision END], '{}');
    END IF;
END $$;

CREATE OR REPLACE FUNCTION muster.write_states(
    writer_id bigint, write_nr bigint, ids bytea[], owners bigint[], revisions bigint[], write_ids bigint[],
    now_millis bigint, bodies bytea[])
RETURNS TABLE (item bigint, epoch bigint, owner bigint, revision bigint, write_id bigint)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
#variable_conflict use_column
DECLARE
    accepted bigint[];
    logged_types bytea[];
BEGIN
    PERFORM muster.count_write(writer_id, write_nr);
    IF 0 = ANY (owners) THEN
        INSERT INTO muster.state (id, epoch, owner)
        SELECT w.id, 0, 0 FROM unnest(ids, owners) w(id, owner)
        WHERE w.owner = 0 AND (SELECT f.location FROM muster.state_with_id(w.id) f) IS NULL ORDER BY w.id
        ON CONFLICT (id) DO NOTHING;
    END IF;
    WITH held AS MATERIALIZED (
        SELECT l.ctid AS location, w.revision, w.item
        FROM unnest(ids, owners, revisions) WITH ORDINALITY w(id, owner, revision, item),
            muster.state_with_id(w.id) f, LATERAL (
                SELECT s.ctid FROM muster.state s
                WHERE s.ctid = f.location AND (s.owner, s.revision) = (w.owner, w.revision - 1)
                FOR NO KEY UPDATE SKIP LOCKED) l
    ), written AS (
        UPDATE muster.state s
        SET revision = h.revision, write_id = write_ids[h.item], stored_millis = now_millis,
            body = nullif(bodies[h.item], '')
        FROM held h WHERE s.ctid = h.location
        RETURNING h.item
    )
    SELECT coalesce(array_agg(item), '{}') INTO accepted FROM written;
    logged_types := ARRAY(SELECT t.type FROM muster.logged_state_type t ORDER BY t.type);
    IF logged_types <> '{}' THEN
        PERFORM muster.announce_state(ids[i], revisions[i], bodies[i] = '')
        FROM unnest(accepted) i WHERE muster.type_of(ids[i]) = ANY (logged_types);
    END IF;
    IF cardinality(accepted) < cardinality(ids) THEN
        RETURN QUERY
        SELECT w.item, s.epoch, s.owner, s.revision, s.write_id
        FROM unnest(ids) WITH ORDINALITY w(id, item) LEFT JOIN muster.state_with_id(w.id) s ON true
        WHERE w.item <> ALL (accepted);
    END IF;
END $$;

-- A cheaper write_states for a single state that has a row. Returns whether the write was accepted.
CREATE FUNCTION muster.write_state(
    writer_id bigint, write_nr bigint, state_id bytea, held_owner bigint, next_revision bigint, next_write_id bigint,
    now_millis bigint, next_body bytea) RETURNS boolean
LANGUAGE plpgsql SET enable_seqscan = off SET plan_cache_mode = force_generic_plan SET lock_timeout = '10ms' AS $$
BEGIN
    PERFORM muster.count_write(writer_id, write_nr);
    UPDATE muster.state
    SET revision = next_revision, write_id = next_write_id, stored_millis = now_millis, body = nullif(next_body, '')
    WHERE ctid = (SELECT f.location FROM muster.state_with_id(state_id) f)
        AND owner = held_owner AND revision = next_revision - 1;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM muster.announce_state(state_id, next_revision, next_body = '');
    RETURN true;
END $$;

-- Creates a state with its fence and its first revision. Unless wakeup_key is null, the same transaction appends an
-- entry to that journal. Returns true if all of it is stored, also to a repeated call, and false without any effect if
-- the state has a row or the journal rejects the entry. Of two concurrent calls, one may fail with a unique violation.
CREATE FUNCTION muster.create_state(
    writer_id bigint, write_nr bigint, writer_ids bigint[], write_counts bigint[], state_id bytea, new_owner bigint,
    first_write_id bigint, now_millis bigint, first_body bytea,
    wakeup_key bigint, wakeup_owner bigint, wakeup_before bigint, wakeup_body bytea) RETURNS boolean
LANGUAGE plpgsql SET enable_seqscan = off SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
DECLARE
    is_repeated boolean;
BEGIN
    PERFORM muster.check_writes(writer_ids, write_counts), muster.count_write(writer_id, write_nr);
    SELECT s.write_id = first_write_id INTO is_repeated FROM muster.state_with_id(state_id) s;
    IF FOUND THEN
        RETURN is_repeated;
    END IF;
    IF wakeup_key IS NOT NULL AND NOT muster.store_entries(
            wakeup_key, wakeup_owner, wakeup_before, ARRAY[wakeup_before + 1], '{true}', ARRAY[wakeup_body]) THEN
        RETURN false;
    END IF;
    INSERT INTO muster.state (id, epoch, owner, revision, write_id, stored_millis, body)
    VALUES (state_id, 1, new_owner, 1, first_write_id, now_millis, nullif(first_body, ''));
    PERFORM muster.announce_state(state_id, 1, first_body = '');
    RETURN true;
END $$;

-- Like create_state, for a journal and its first entries. Returns the entity's key instead of true, and null for false.
CREATE FUNCTION muster.create_journal(
    writer_id bigint, write_nr bigint, writer_ids bigint[], write_counts bigint[], entity_id bytea, entity_type bytea,
    entity_slice int, new_owner bigint, entry_nrs bigint[], are_events boolean[], bodies bytea[],
    wakeup_key bigint, wakeup_owner bigint, wakeup_before bigint, wakeup_body bytea) RETURNS bigint
LANGUAGE plpgsql SET enable_seqscan = off SET plan_cache_mode = force_generic_plan SET lock_timeout = '100ms' AS $$
DECLARE
    entity_key bigint;
BEGIN
    PERFORM muster.check_writes(writer_ids, write_counts), muster.count_write(writer_id, write_nr);
    SELECT e.key INTO entity_key FROM muster.entity_with_id(entity_id) e;
    IF FOUND THEN
        RETURN (SELECT v.key FROM muster.event v
                WHERE v.key = entity_key AND v.nr = entry_nrs[1] AND v.body = bodies[1]);
    END IF;
    IF wakeup_key IS NOT NULL AND NOT muster.store_entries(
            wakeup_key, wakeup_owner, wakeup_before, ARRAY[wakeup_before + 1], '{true}', ARRAY[wakeup_body]) THEN
        RETURN NULL;
    END IF;
    INSERT INTO muster.entity (id, type, slice, epoch, owner)
    VALUES (entity_id, nullif(entity_type, ''), entity_slice, 1, new_owner) RETURNING key INTO entity_key;
    PERFORM muster.store_entries(entity_key, new_owner, 0, entry_nrs, are_events, bodies);
    RETURN entity_key;
END $$;
