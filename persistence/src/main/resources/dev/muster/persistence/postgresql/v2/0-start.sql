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
IF (SELECT to_regnamespace(quote_ident(substring(prosrc FROM '(\w+)"?\.state'))) IS DISTINCT FROM this_schema
    FROM pg_proc WHERE pronamespace = this_schema AND proname = 'load_states') THEN
    RAISE 'the schema % has been renamed, but its functions still use the former name', this_schema::regnamespace;
END IF;
former_relations := ARRAY(SELECT oid FROM pg_class WHERE relnamespace = this_schema);
former_functions := ARRAY(SELECT oid FROM pg_proc WHERE pronamespace = this_schema);

-- Writers queue behind every further lock. The store's functions give up sooner, so the upgrade wins a deadlock.
SET LOCAL lock_timeout = '250ms';

EXECUTE $changes$

CREATE FUNCTION muster.schema_version() RETURNS int LANGUAGE sql IMMUTABLE RETURN 2;
