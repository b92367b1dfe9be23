-- The schema of Muster's Cassandra store. ${keyspace} and ${replication} stand for what you choose.
CREATE KEYSPACE IF NOT EXISTS ${keyspace} WITH replication = ${replication};

-- Metadata of the store. identity distinguishes it from another store with the same name. partition_events is the
-- number of events of one persistence id per partition. Neither may change once events are stored.
CREATE TABLE IF NOT EXISTS ${keyspace}.store (
    name text PRIMARY KEY,
    version int,
    identity uuid,
    partition_events bigint,
    made_second bigint);

-- The journal. The static columns are the partition header, which each write updates by compare-and-set.
CREATE TABLE IF NOT EXISTS ${keyspace}.event (
    persistence_id text,
    partition_nr bigint,
    sequence_nr bigint,
    epoch bigint,
    owner_epoch bigint STATIC,
    highest bigint STATIC,
    opened_at bigint STATIC,
    deleted_to bigint STATIC,
    writer_uuid text,
    adapter_manifest text,
    timestamp bigint,
    serializer_id int,
    serializer_manifest text,
    payload blob,
    metadata_serializer_id int,
    metadata_manifest text,
    metadata blob,
    PRIMARY KEY ((persistence_id, partition_nr), sequence_nr, epoch));

CREATE TABLE IF NOT EXISTS ${keyspace}.snapshot (
    persistence_id text,
    sequence_nr bigint,
    timestamp bigint,
    serializer_id int,
    serializer_manifest text,
    payload blob,
    metadata_serializer_id int,
    metadata_manifest text,
    metadata blob,
    PRIMARY KEY (persistence_id, sequence_nr)) WITH CLUSTERING ORDER BY (sequence_nr DESC);

CREATE TABLE IF NOT EXISTS ${keyspace}.state (
    persistence_id text PRIMARY KEY,
    owner_epoch bigint,
    revision bigint,
    timestamp bigint,
    serializer_id int,
    serializer_manifest text,
    payload blob);

-- An index of the entities that stored events in each second, for reading the events of a whole entity type.
CREATE TABLE IF NOT EXISTS ${keyspace}.news (
    entity_type text,
    second bigint,
    slice_group int,
    persistence_id text,
    first_nr bigint,
    last_nr bigint,
    PRIMARY KEY ((entity_type, second, slice_group), persistence_id, first_nr));

CREATE TABLE IF NOT EXISTS ${keyspace}.news_second (
    entity_type text,
    day bigint,
    second bigint,
    PRIMARY KEY ((entity_type, day), second));

-- The second up to which readers have closed the index of each entity type. No entries are added to closed seconds.
CREATE TABLE IF NOT EXISTS ${keyspace}.news_closed (
    entity_type text PRIMARY KEY,
    second bigint);

-- The current cluster for each cluster name, with its voting and removed nodes. Earlier releases ignore this table.
CREATE TABLE IF NOT EXISTS ${keyspace}.cluster_record (
    name text PRIMARY KEY,
    revision bigint,
    cluster_id bigint,
    voters text,
    removed text);

INSERT INTO ${keyspace}.store (name, version, identity, partition_events, made_second)
VALUES ('muster', 2, uuid(), 10000, ${second}) IF NOT EXISTS;

-- Upgrades schema version 1, which lacked only news_closed.
UPDATE ${keyspace}.store SET version = 2 WHERE name = 'muster' IF version = 1;
