-- Upgrades Muster's PostgreSQL store to schema version 2. Nodes may keep running, including those of earlier releases.
--
-- The script is one statement, so it takes effect completely or not at all, and it does nothing if the schema has been
-- upgraded already. It neither scans nor rewrites a table. It needs some tables to itself for a moment; if another
-- transaction keeps using one, as pg_dump does, it fails with a lock timeout. Run it again later in that case.
--
-- store.version stays 1, because it tells the nodes of earlier releases whether they can use the schema.

DO $upgrade$
DECLARE
    former_lock_timeout CONSTANT text := current_setting('lock_timeout');
    this_schema CONSTANT oid := 'muster'::regnamespace;
    former_relations oid[];
    former_functions oid[];
    target record;
    privilege record;
BEGIN
IF to_regprocedure('muster.schema_version()') IS NOT NULL THEN
    RETURN;
END IF;

-- These locks keep out other upgrades and ANALYZE, but no reader or writer. Autovacuum gives way after one second.
SET LOCAL lock_timeout = '1500ms';
LOCK TABLE muster.store, muster.entity, muster.event, muster.snapshot, muster.state IN SHARE UPDATE EXCLUSIVE MODE;
IF to_regprocedure('muster.schema_version()') IS NOT NULL THEN
    PERFORM set_config('lock_timeout', former_lock_timeout, true);
    RETURN;
END IF;
IF (SELECT to_regnamespace(quote_ident(substring(prosrc FROM '([[:alnum:]_]+)"?[.]state'))) IS DISTINCT FROM this_schema
    FROM pg_proc WHERE pronamespace = this_schema AND proname = 'load_states') THEN
    RAISE 'the schema % has been renamed, but its functions still use the former name', this_schema::regnamespace;
END IF;
former_relations := ARRAY(SELECT oid FROM pg_class WHERE relnamespace = this_schema);
former_functions := ARRAY(SELECT oid FROM pg_proc WHERE pronamespace = this_schema);

-- Writers queue behind every further lock. The store's functions give up sooner, so the upgrade wins a deadlock.
SET LOCAL lock_timeout = '250ms';

EXECUTE $changes$

CREATE FUNCTION muster.schema_version() RETURNS int LANGUAGE sql IMMUTABLE RETURN 2;

-- Fails with MU001 unless every writer has at least the given count, and no other node has recorded a loss. Only a
-- primary can show a loss, because a standby may have received commits that it has not replayed yet. A transaction that
-- began on a standby stays read-only even if the promotion ends meanwhile.
CREATE OR REPLACE FUNCTION muster.check_writes(writer_ids bigint[], write_counts bigint[]) RETURNS void
LANGUAGE plpgsql SET enable_seqscan = off SET jit = off SET plan_cache_mode = force_generic_plan
SET lock_timeout = '100ms' AS $$
BEGIN
    IF EXISTS (SELECT FROM unnest(writer_ids, write_counts) known(id, writes)
               WHERE coalesce((SELECT w.writes FROM muster.writer w WHERE w.id = known.id), 0) < known.writes)
            OR EXISTS (SELECT FROM muster.detected_loss) THEN
        IF current_setting('transaction_read_only')::boolean THEN
            RAISE 'the server is a standby or read-only' USING ERRCODE = 'read_only_sql_transaction';
        END IF;
        RAISE 'acknowledged writes are missing' USING ERRCODE = 'MU001';
    END IF;
END $$;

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

CREATE FUNCTION muster.may_list_writers() RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT has_table_privilege('pg_catalog.pg_locks', 'SELECT')
        AND has_table_privilege('pg_catalog.pg_database', 'SELECT')
        AND has_function_privilege('pg_catalog.pg_lock_status()', 'EXECUTE')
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
-- The bound passes batches that follow it without a gap. A gap is a write that has failed or has yet to commit. A
-- writer locks pending before it draws its batch, so a gap below a batch that an earlier call has seen belongs to a
-- transaction that has ended or that writers_of lists now. Once those have ended too, the next scan sees all that they
-- committed, and the bound can pass the gap. Transactions that do not write to pending never hold the bound back.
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
    -- A role that may not read pg_locks cannot pass a gap either, which only makes its scans longer.
    IF progress.origin IS NOT NULL AND progress.highest - progress.settled > max_unsettled
            AND muster.may_list_writers()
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
    IF has_backlog OR progress.highest > progress.settled AND muster.may_list_writers() THEN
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

-- The end of each entity's last erasure that the log announces. Erasures from before schema version 2 have no row.
CREATE TABLE muster.announced_erasure (key bigint PRIMARY KEY, erased_to bigint NOT NULL);

-- Returns the mark for the rows that are numbered next: about the time in microseconds, and above all earlier marks
-- even if the clock has gone back. The caller must hold the lock for numbering.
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

$changes$;

-- Whoever runs this script, new objects get the owner and the privileges of the existing ones. The nodes' role needs
-- them at once, because the replaced functions use the new objects.
FOR target IN
        SELECT CASE c.relkind WHEN 'S' THEN 'SEQUENCE ' ELSE 'TABLE ' END || c.oid::regclass AS name,
            c.relkind = 'S' AS is_sequence, model.relowner AS owner,
            coalesce(model.relacl, acldefault('r', model.relowner)) AS acl
        FROM pg_class c, pg_class model
        WHERE c.relnamespace = this_schema AND c.relkind IN ('r', 'S') AND c.oid <> ALL (former_relations)
            AND model.oid = 'muster.entity'::regclass
        UNION ALL
        SELECT 'FUNCTION ' || p.oid::regprocedure, false, model.proowner,
            coalesce(model.proacl, acldefault('f', model.proowner))
        FROM pg_proc p, pg_proc model
        WHERE p.pronamespace = this_schema AND p.oid <> ALL (former_functions)
            AND model.oid = 'muster.load_states(bytea[], bigint)'::regprocedure
        ORDER BY is_sequence LOOP
    EXECUTE format('ALTER %s OWNER TO %s', target.name, target.owner::regrole);
    EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', target.name);
    FOR privilege IN SELECT * FROM aclexplode(target.acl) WHERE NOT target.is_sequence OR privilege_type = 'INSERT' LOOP
        EXECUTE format('GRANT %s ON %s TO %s %s',
            CASE WHEN target.is_sequence THEN 'USAGE' ELSE privilege.privilege_type END, target.name,
            CASE privilege.grantee WHEN 0 THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END,
            CASE WHEN privilege.is_grantable THEN 'WITH GRANT OPTION' END);
    END LOOP;
END LOOP;

-- ANALYZE copies whole bodies into the planner's statistics, where they would outlive an erasure.
ALTER TABLE muster.event ALTER body SET STATISTICS 0;
ALTER TABLE muster.snapshot ALTER body SET STATISTICS 0;
ALTER TABLE muster.state ALTER body SET STATISTICS 0;

-- The statistics that exist would now stay forever. Setting a column's type is the only way for an owner to drop them.
-- The type is the same, so no row is read, but the column's storage options are reset.
FOR target IN
        SELECT c.oid::regclass AS name,
            CASE a.attstorage WHEN 'p' THEN 'PLAIN' WHEN 'e' THEN 'EXTERNAL' WHEN 'm' THEN 'MAIN' ELSE 'EXTENDED' END
                AS storage,
            CASE a.attcompression WHEN 'p' THEN 'pglz' WHEN 'l' THEN 'lz4' ELSE 'DEFAULT' END AS compression
        FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        JOIN pg_attribute a ON a.attrelid = c.oid AND a.attname = 'body'
        WHERE n.oid = this_schema AND c.relname IN ('event', 'snapshot', 'state') AND (
            EXISTS (SELECT FROM pg_stats s
                    WHERE (s.schemaname, s.tablename, s.attname) = (n.nspname, c.relname, a.attname))
            -- An older snapshot misses an ANALYZE that has ended while this script was waiting for it.
            OR current_setting('transaction_isolation') <> 'read committed')
        ORDER BY c.relname LOOP
    BEGIN
        EXECUTE format('ALTER TABLE %s ALTER body TYPE bytea, ALTER body SET STORAGE %s, ALTER body SET COMPRESSION %s',
            target.name, target.storage, target.compression);
    EXCEPTION WHEN feature_not_supported THEN
        RAISE WARNING 'pg_stats keeps samples of %.body, because a view or another object depends on that column. '
            'Have a superuser run: DELETE FROM pg_statistic WHERE starelid = %::regclass',
            target.name, quote_literal(target.name);
    END;
END LOOP;

PERFORM set_config('lock_timeout', former_lock_timeout, true);
END $upgrade$;
