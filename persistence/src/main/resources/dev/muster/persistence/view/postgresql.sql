-- Creates the schema that holds the rows of Muster's views, format version 1. It does nothing if that has happened
-- already, and several sessions may run it at once. The rows are derived data: if the schema is dropped and created
-- again, nodes rebuild the views.
--
-- Every function that writes locks the row of view_table first, so writers cannot deadlock. The planner settings leave
-- only one plan for each query, which follows the index whatever the statistics say.

DO $views$
DECLARE
    key_column text;
    direction text;
BEGIN
PERFORM pg_advisory_xact_lock(x'4d757374657256'::bigint);
-- IF NOT EXISTS would require the right to create objects even if they exist.
IF EXISTS (SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE n.nspname = 'muster_views' AND c.relname = 'view_schema') THEN
    RETURN;
END IF;
IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'muster_views') THEN
    CREATE SCHEMA muster_views;
END IF;

CREATE TABLE muster_views.view_schema (
    is_only_row boolean PRIMARY KEY DEFAULT true CHECK (is_only_row),
    version int NOT NULL,
    last_table_id bigint NOT NULL DEFAULT 0);
INSERT INTO muster_views.view_schema (version) VALUES (1);

-- One row for each definition of a view. It is retired if its name is null. Texts are bytea (UTF-8), so that they do not
-- depend on the database's encoding. commit_id identifies the last commit, which a node repeats if it gets no response.
CREATE TABLE muster_views.view_table (
    id bigint PRIMARY KEY,
    step bigint NOT NULL DEFAULT 0,
    commit_id bigint NOT NULL DEFAULT 0,
    change_count bigint NOT NULL DEFAULT 0,
    problem_count bigint NOT NULL DEFAULT 0,
    is_ready boolean NOT NULL DEFAULT false,
    name bytea UNIQUE,
    log_offset bytea NOT NULL DEFAULT '',
    scan_position bytea NOT NULL DEFAULT '') WITH (fillfactor = 10);

-- A row without a body only keeps its version. k1 to k8 are the keys in the view's indexes, and k0 is the id of a row
-- that has a body.
CREATE TABLE muster_views.view_row (
    table_id bigint,
    version bigint NOT NULL,
    id bytea,
    body bytea,
    k0 bytea, k1 bytea, k2 bytea, k3 bytea, k4 bytea, k5 bytea, k6 bytea, k7 bytea, k8 bytea,
    PRIMARY KEY (table_id, id)) WITH (fillfactor = 85, autovacuum_vacuum_scale_factor = 0.05);

CREATE TABLE muster_views.view_problem (
    table_id bigint,
    since_millis bigint NOT NULL,
    id bytea,
    body bytea NOT NULL,
    PRIMARY KEY (table_id, id));

-- ANALYZE would copy values into the planner's statistics, where they would outlive an erasure.
ALTER TABLE muster_views.view_table ALTER log_offset SET STATISTICS 0, ALTER scan_position SET STATISTICS 0;
ALTER TABLE muster_views.view_row ALTER id SET STATISTICS 0, ALTER body SET STATISTICS 0;
ALTER TABLE muster_views.view_problem ALTER id SET STATISTICS 0, ALTER body SET STATISTICS 0;

FOR key_column IN SELECT 'k' || n FROM generate_series(0, 8) n LOOP
    EXECUTE format('ALTER TABLE muster_views.view_row ALTER %s SET STATISTICS 0', key_column);
    EXECUTE format('CREATE INDEX view_row_%1$s ON muster_views.view_row (table_id, %1$s) WHERE %1$s IS NOT NULL',
        key_column);

    -- scan_k0_asc to scan_k8_desc. The first row has only the number of problems, and is missing unless the table is
    -- ready. A stable function reads a single snapshot.
    FOREACH direction IN ARRAY ARRAY['asc', 'desc'] LOOP
        EXECUTE format($scan$
CREATE FUNCTION muster_views.scan_%1$s_%2$s(
    target bigint, lows bytea[], highs bytea[], prefix_lengths int[], max_rows int)
RETURNS TABLE (problems bigint, hit_position bytea, hit_body bytea)
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
SET plan_cache_mode = force_generic_plan SET max_parallel_workers_per_gather = 0 AS $$
BEGIN
    SELECT problem_count INTO problems FROM muster_views.view_table WHERE id = target AND name IS NOT NULL AND is_ready;
    IF NOT FOUND THEN
        RETURN;
    END IF;
    RETURN NEXT;
    IF cardinality(lows) = 1 THEN
        RETURN QUERY SELECT NULL::bigint, substr(%1$s, prefix_lengths[1] + 1), body FROM muster_views.view_row
            WHERE table_id = target AND %1$s >= lows[1] AND %1$s < highs[1] ORDER BY %1$s %2$s LIMIT max_rows;
    ELSE
        RETURN QUERY SELECT NULL::bigint, substr(hit.%1$s, r.prefix_length + 1), hit.body
            FROM unnest(lows, highs, prefix_lengths) WITH ORDINALITY r(low, high, prefix_length, n), LATERAL (
                SELECT %1$s, body FROM muster_views.view_row
                WHERE table_id = target AND %1$s >= r.low AND %1$s < r.high ORDER BY %1$s %2$s LIMIT max_rows) hit
            ORDER BY 2 %2$s, r.n LIMIT max_rows;
    END IF;
END $$ $scan$, key_column, direction);
    END LOOP;

    -- count_k0 to count_k8. The order rules out the primary key, which would read the whole table.
    EXECUTE format($count$
CREATE FUNCTION muster_views.count_%1$s(target bigint, lows bytea[], highs bytea[])
RETURNS TABLE (problems bigint, total bigint)
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
SET plan_cache_mode = force_generic_plan SET max_parallel_workers_per_gather = 0 AS $$
BEGIN
    RETURN QUERY SELECT problem_count, (
            SELECT count(*) FROM unnest(lows, highs) r(low, high), LATERAL (
                SELECT FROM muster_views.view_row
                WHERE table_id = target AND %1$s >= r.low AND %1$s < r.high ORDER BY %1$s) hit)
        FROM muster_views.view_table WHERE id = target AND name IS NOT NULL AND is_ready;
END $$ $count$, key_column);
END LOOP;

-- Ids follow the clock, so that a node never mistakes another table for its own after the schema was dropped or restored.
CREATE FUNCTION muster_views.open_table(table_name bytea) RETURNS SETOF muster_views.view_table
LANGUAGE plpgsql AS $$
DECLARE
    new_id bigint;
BEGIN
    RETURN QUERY SELECT * FROM muster_views.view_table WHERE name = table_name;
    IF NOT FOUND THEN
        UPDATE muster_views.view_schema
        SET last_table_id = greatest(last_table_id + 1, (extract(epoch FROM clock_timestamp()) * 1000000)::bigint)
        WHERE is_only_row RETURNING last_table_id INTO new_id;
        RETURN QUERY INSERT INTO muster_views.view_table (id, name) VALUES (new_id, table_name)
            ON CONFLICT (name) DO UPDATE SET name = excluded.name RETURNING *;
    END IF;
END $$;

-- Returns how many rows were not older than the stored ones. An array of keys may be shorter than the others.
CREATE FUNCTION muster_views.put_rows(
    target bigint, ids bytea[], versions bigint[], bodies bytea[], keys1 bytea[], keys2 bytea[], keys3 bytea[],
    keys4 bytea[], keys5 bytea[], keys6 bytea[], keys7 bytea[], keys8 bytea[]) RETURNS bigint
LANGUAGE plpgsql AS $$
DECLARE
    accepted bigint;
BEGIN
    INSERT INTO muster_views.view_row AS stored (table_id, id, version, body, k1, k2, k3, k4, k5, k6, k7, k8, k0)
    SELECT target, r.*, CASE WHEN r.body IS NOT NULL THEN r.id END
    FROM unnest(ids, versions, bodies, keys1, keys2, keys3, keys4, keys5, keys6, keys7, keys8)
        r(id, version, body, k1, k2, k3, k4, k5, k6, k7, k8)
    ON CONFLICT (table_id, id) DO UPDATE SET version = excluded.version, body = excluded.body,
        k0 = excluded.k0, k1 = excluded.k1, k2 = excluded.k2, k3 = excluded.k3, k4 = excluded.k4,
        k5 = excluded.k5, k6 = excluded.k6, k7 = excluded.k7, k8 = excluded.k8
    WHERE stored.version <= excluded.version;
    GET DIAGNOSTICS accepted = ROW_COUNT;
    RETURN accepted;
END $$;

-- Returns false if the table is retired.
CREATE FUNCTION muster_views.write_rows(
    target bigint, ids bytea[], versions bigint[], bodies bytea[], keys1 bytea[], keys2 bytea[], keys3 bytea[],
    keys4 bytea[], keys5 bytea[], keys6 bytea[], keys7 bytea[], keys8 bytea[]) RETURNS boolean
LANGUAGE plpgsql SET enable_seqscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    changes bigint;
BEGIN
    PERFORM FROM muster_views.view_table WHERE id = target AND name IS NOT NULL FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    changes := muster_views.put_rows(
        target, ids, versions, bodies, keys1, keys2, keys3, keys4, keys5, keys6, keys7, keys8);
    UPDATE muster_views.view_table SET change_count = change_count + changes WHERE id = target;
    RETURN true;
END $$;

-- Returns the table afterward, or no row if it is retired or at another step.
CREATE FUNCTION muster_views.commit_step(
    target bigint, ids bytea[], versions bigint[], bodies bytea[], keys1 bytea[], keys2 bytea[], keys3 bytea[],
    keys4 bytea[], keys5 bytea[], keys6 bytea[], keys7 bytea[], keys8 bytea[],
    expected_step bigint, new_commit_id bigint, new_offset bytea, new_scan_position bytea, becomes_ready boolean,
    problem_ids bytea[], problem_millis bigint[], problem_bodies bytea[], solved_ids bytea[])
RETURNS SETOF muster_views.view_table
LANGUAGE plpgsql SET enable_seqscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    former muster_views.view_table;
    changes bigint;
    problems bigint;
    solved_id bytea;
BEGIN
    SELECT * INTO former FROM muster_views.view_table WHERE id = target AND name IS NOT NULL FOR NO KEY UPDATE;
    IF NOT FOUND OR former.step <> expected_step THEN
        -- The update makes a repeated commit wait for the standbys, which the first attempt may not have reached.
        RETURN QUERY UPDATE muster_views.view_table SET commit_id = new_commit_id
            WHERE id = former.id AND commit_id = new_commit_id RETURNING *;
        RETURN;
    END IF;
    changes := muster_views.put_rows(
        target, ids, versions, bodies, keys1, keys2, keys3, keys4, keys5, keys6, keys7, keys8);
    problems := former.problem_count;
    FOREACH solved_id IN ARRAY solved_ids LOOP
        EXIT WHEN problems = 0;
        DELETE FROM muster_views.view_problem WHERE table_id = target AND id = solved_id;
        problems := problems - FOUND::int;
    END LOOP;
    IF cardinality(problem_ids) > 0 THEN
        WITH put AS (
            INSERT INTO muster_views.view_problem (table_id, id, since_millis, body)
            SELECT target, p.* FROM unnest(problem_ids, problem_millis, problem_bodies) p
            ON CONFLICT (table_id, id) DO UPDATE SET body = excluded.body RETURNING xmax = 0 AS is_new)
        SELECT problems + count(*) INTO problems FROM put WHERE is_new;
    END IF;
    RETURN QUERY UPDATE muster_views.view_table
        SET step = step + 1, commit_id = new_commit_id, log_offset = new_offset, scan_position = new_scan_position,
            is_ready = becomes_ready, problem_count = problems,
            change_count = change_count + changes + (problems <> problem_count OR becomes_ready <> is_ready)::int
        WHERE id = target RETURNING *;
END $$;

CREATE FUNCTION muster_views.list_problems(target bigint, after_id bytea, max_rows int)
RETURNS SETOF muster_views.view_problem
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET enable_sort = off SET jit = off AS $$
BEGIN
    RETURN QUERY SELECT * FROM muster_views.view_problem
        WHERE table_id = target AND id > after_id
            AND EXISTS (SELECT FROM muster_views.view_table t WHERE t.id = target AND t.name IS NOT NULL)
        ORDER BY id LIMIT max_rows;
END $$;

-- Deletes a part of one retired table, and returns whether more may remain.
CREATE FUNCTION muster_views.purge(max_rows int) RETURNS boolean
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off AS $$
DECLARE
    target bigint;
    deleted bigint;
BEGIN
    SELECT id INTO target FROM muster_views.view_table WHERE name IS NULL ORDER BY id LIMIT 1 FOR UPDATE;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    DELETE FROM muster_views.view_row WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM muster_views.view_row WHERE table_id = target ORDER BY id LIMIT max_rows));
    GET DIAGNOSTICS deleted = ROW_COUNT;
    IF deleted < max_rows THEN
        DELETE FROM muster_views.view_problem WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM muster_views.view_problem WHERE table_id = target ORDER BY id LIMIT max_rows));
        GET DIAGNOSTICS deleted = ROW_COUNT;
    END IF;
    IF deleted < max_rows THEN
        DELETE FROM muster_views.view_table WHERE id = target;
    END IF;
    RETURN EXISTS (SELECT FROM muster_views.view_table WHERE name IS NULL);
END $$;
END $views$;
