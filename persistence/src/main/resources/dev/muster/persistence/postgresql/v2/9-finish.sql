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
