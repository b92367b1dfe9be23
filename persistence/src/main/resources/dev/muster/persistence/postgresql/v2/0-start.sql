-- Upgrades Muster's PostgreSQL store to schema version 2. Run it in one transaction, after the script of version 1.

-- store.version stays 1, because it names the oldest release that can use the schema.
CREATE FUNCTION muster.schema_version() RETURNS int LANGUAGE sql IMMUTABLE RETURN 2;
