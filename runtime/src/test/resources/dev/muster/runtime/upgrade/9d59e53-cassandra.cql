CREATE KEYSPACE IF NOT EXISTS ${keyspace} WITH replication = ${replication};
CREATE TABLE IF NOT EXISTS ${keyspace}.store (
    name text PRIMARY KEY,
    version int,
    identity uuid,
    partition_events bigint,
    made_second bigint);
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
CREATE TABLE IF NOT EXISTS ${keyspace}.news_closed (
    entity_type text PRIMARY KEY,
    second bigint);
INSERT INTO ${keyspace}.event (partition_nr, persistence_id, deleted_to, highest, opened_at, owner_epoch) VALUES (0, '$roster|Beacon|68', 0, 1, 0, 1) USING TIMESTAMP 1799143113114000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, '$roster|Beacon|68', 1, '', 0x0106426561636f6e0105736f75746800, 1771001, 'L', 1799143113109, '0b1405dc-27b2-4e0b-ade7-3e3948016ece') USING TIMESTAMP 1799143113114000;
INSERT INTO ${keyspace}.event (partition_nr, persistence_id, deleted_to, highest, opened_at, owner_epoch) VALUES (0, 'Ledger|main', 0, 20, 0, 1) USING TIMESTAMP 1799143112622000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 1, '', 0x01064c65646765720541646465640abf66616d6f756e7401ff, 1771001, 'E', 1799143112229, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112254000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 2, '', 0x01064c65646765720541646465640abf66616d6f756e7402ff, 1771001, 'E', 1799143112276, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112283000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 3, '', 0x01064c65646765720541646465640abf66616d6f756e7403ff, 1771001, 'E', 1799143112299, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112304000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 4, '', 0x01064c65646765720541646465640abf66616d6f756e7404ff, 1771001, 'E', 1799143112319, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112322000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 5, '', 0x01064c65646765720541646465640abf66616d6f756e7405ff, 1771001, 'E', 1799143112342, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112345000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 6, '', 0x01064c65646765720541646465640abf66616d6f756e7406ff, 1771001, 'E', 1799143112361, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112364000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 7, '', 0x01064c65646765720541646465640abf66616d6f756e7407ff, 1771001, 'E', 1799143112377, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112384000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 8, '', 0x01064c65646765720541646465640abf66616d6f756e7408ff, 1771001, 'E', 1799143112397, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112401000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 9, '', 0x01064c65646765720541646465640abf66616d6f756e7409ff, 1771001, 'E', 1799143112422, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112428000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 10, '', 0x01064c65646765720541646465640abf66616d6f756e740aff, 1771001, 'E', 1799143112445, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112450000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 11, '', 0x01064c65646765720541646465640abf66616d6f756e740bff, 1771001, 'E', 1799143112468, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112472000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 12, '', 0x01064c65646765720541646465640abf66616d6f756e740cff, 1771001, 'E', 1799143112496, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112499001;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 13, '', 0x01064c65646765720541646465640abf66616d6f756e740dff, 1771001, 'E', 1799143112514, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112520000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 14, '', 0x01064c65646765720541646465640abf66616d6f756e740eff, 1771001, 'E', 1799143112535, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112542000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 15, '', 0x01064c65646765720541646465640abf66616d6f756e740fff, 1771001, 'E', 1799143112550, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112553000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 16, '', 0x01064c65646765720541646465640abf66616d6f756e7410ff, 1771001, 'E', 1799143112563, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112568000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 17, '', 0x01064c65646765720541646465640abf66616d6f756e7411ff, 1771001, 'E', 1799143112579, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112584000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 18, '', 0x01064c65646765720541646465640abf66616d6f756e7412ff, 1771001, 'E', 1799143112591, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112594000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 19, '', 0x01064c65646765720541646465640abf66616d6f756e7413ff, 1771001, 'E', 1799143112606, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112611000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, 'Ledger|main', 20, '', 0x01064c65646765720541646465640abf66616d6f756e7414ff, 1771001, 'E', 1799143112619, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112622000;
INSERT INTO ${keyspace}.event (partition_nr, persistence_id, deleted_to, highest, opened_at, owner_epoch) VALUES (0, '$roster|Beacon|157', 0, 1, 0, 1) USING TIMESTAMP 1799143113015000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, '$roster|Beacon|157', 1, '', 0x0106426561636f6e01056e6f72746800, 1771001, 'L', 1799143113010, '8a6b7fcb-59d1-4e8e-83fc-f4827dc80ba8') USING TIMESTAMP 1799143113015000;
INSERT INTO ${keyspace}.event (partition_nr, persistence_id, deleted_to, highest, opened_at, owner_epoch) VALUES (0, '/sharding/BeaconShard/68', 0, 1, 0, 1) USING TIMESTAMP 1799143113073000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, '/sharding/BeaconShard/68', 1, '', 0x0a023638, 13, 'CE', 0, 'c468c1be-6502-44a4-941d-27b11058a706') USING TIMESTAMP 1799143113073000;
INSERT INTO ${keyspace}.event (partition_nr, persistence_id, deleted_to, highest, opened_at, owner_epoch) VALUES (0, '/sharding/BeaconShard/157', 0, 1, 0, 1) USING TIMESTAMP 1799143112962000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, '/sharding/BeaconShard/157', 1, '', 0x0a03313537, 13, 'CE', 0, '3dec0f01-4791-415d-be14-85b1819e3ee4') USING TIMESTAMP 1799143112962000;
INSERT INTO ${keyspace}.event (partition_nr, persistence_id, deleted_to, highest, opened_at, owner_epoch) VALUES (1, 'Ledger|main', 0, 25, 20, 1) USING TIMESTAMP 1799143112693000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 1, 'Ledger|main', 21, '', 0x01064c65646765720541646465640abf66616d6f756e7415ff, 1771001, 'E', 1799143112633, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112638000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 1, 'Ledger|main', 22, '', 0x01064c65646765720541646465640abf66616d6f756e7416ff, 1771001, 'E', 1799143112654, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112660000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 1, 'Ledger|main', 23, '', 0x01064c65646765720541646465640abf66616d6f756e7417ff, 1771001, 'E', 1799143112668, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112671000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 1, 'Ledger|main', 24, '', 0x01064c65646765720541646465640bbf66616d6f756e741818ff, 1771001, 'E', 1799143112678, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112681000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 1, 'Ledger|main', 25, '', 0x01064c65646765720541646465640bbf66616d6f756e741819ff, 1771001, 'E', 1799143112691, '7f358072-088c-4ce7-b7af-61ac785a285f') USING TIMESTAMP 1799143112693000;
INSERT INTO ${keyspace}.event (partition_nr, persistence_id, deleted_to, highest, opened_at, owner_epoch) VALUES (0, '/sharding/BeaconCoordinator', 0, 3, 0, 1) USING TIMESTAMP 1799143113034000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, '/sharding/BeaconCoordinator', 1, '', 0x, 13, 'SM', 0, '30516ec7-73a2-44bf-87a1-eb40b536c29a') USING TIMESTAMP 1799143112251000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, '/sharding/BeaconCoordinator', 2, '', 0x313537, 20, '', 0, '30516ec7-73a2-44bf-87a1-eb40b536c29a') USING TIMESTAMP 1799143112898000;
INSERT INTO ${keyspace}.event (epoch, partition_nr, persistence_id, sequence_nr, adapter_manifest, payload, serializer_id, serializer_manifest, timestamp, writer_uuid) VALUES (1, 0, '/sharding/BeaconCoordinator', 3, '', 0x3638, 20, '', 0, '30516ec7-73a2-44bf-87a1-eb40b536c29a') USING TIMESTAMP 1799143113034000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('$roster', 1, '$roster|Beacon|157', 1799143113, 10, 1) USING TIMESTAMP 1799143113012001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('$roster', 1, '$roster|Beacon|68', 1799143113, 10, 1) USING TIMESTAMP 1799143113112001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 1, 'Ledger|main', 1799143112, 14, 1) USING TIMESTAMP 1799143112248000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 2, 'Ledger|main', 1799143112, 14, 2) USING TIMESTAMP 1799143112278001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 3, 'Ledger|main', 1799143112, 14, 3) USING TIMESTAMP 1799143112300001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 4, 'Ledger|main', 1799143112, 14, 4) USING TIMESTAMP 1799143112320000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 5, 'Ledger|main', 1799143112, 14, 5) USING TIMESTAMP 1799143112343001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 6, 'Ledger|main', 1799143112, 14, 6) USING TIMESTAMP 1799143112362001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 7, 'Ledger|main', 1799143112, 14, 7) USING TIMESTAMP 1799143112378000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 8, 'Ledger|main', 1799143112, 14, 8) USING TIMESTAMP 1799143112399000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 9, 'Ledger|main', 1799143112, 14, 9) USING TIMESTAMP 1799143112423001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 10, 'Ledger|main', 1799143112, 14, 10) USING TIMESTAMP 1799143112446001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 11, 'Ledger|main', 1799143112, 14, 11) USING TIMESTAMP 1799143112469001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 12, 'Ledger|main', 1799143112, 14, 12) USING TIMESTAMP 1799143112497001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 13, 'Ledger|main', 1799143112, 14, 13) USING TIMESTAMP 1799143112514001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 14, 'Ledger|main', 1799143112, 14, 14) USING TIMESTAMP 1799143112538000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 15, 'Ledger|main', 1799143112, 14, 15) USING TIMESTAMP 1799143112552000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 16, 'Ledger|main', 1799143112, 14, 16) USING TIMESTAMP 1799143112565000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 17, 'Ledger|main', 1799143112, 14, 17) USING TIMESTAMP 1799143112580001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 18, 'Ledger|main', 1799143112, 14, 18) USING TIMESTAMP 1799143112592001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 19, 'Ledger|main', 1799143112, 14, 19) USING TIMESTAMP 1799143112609001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 20, 'Ledger|main', 1799143112, 14, 20) USING TIMESTAMP 1799143112620000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 21, 'Ledger|main', 1799143112, 14, 21) USING TIMESTAMP 1799143112635000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 22, 'Ledger|main', 1799143112, 14, 22) USING TIMESTAMP 1799143112657000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 23, 'Ledger|main', 1799143112, 14, 23) USING TIMESTAMP 1799143112669000;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 24, 'Ledger|main', 1799143112, 14, 24) USING TIMESTAMP 1799143112679001;
INSERT INTO ${keyspace}.news (entity_type, first_nr, persistence_id, second, slice_group, last_nr) VALUES ('Ledger', 25, 'Ledger|main', 1799143112, 14, 25) USING TIMESTAMP 1799143112691001;
INSERT INTO ${keyspace}.news_second (day, entity_type, second) VALUES (20823, 'Ledger', 1799143112);
INSERT INTO ${keyspace}.news_second (day, entity_type, second) VALUES (20823, '$roster', 1799143113);
INSERT INTO ${keyspace}.snapshot (persistence_id, sequence_nr, payload, serializer_id, serializer_manifest, timestamp) VALUES ('Ledger|main', 20, 0x01064c656467657208bf6373756d18d2ff, 1771001, 'S', 1799143112632) USING TIMESTAMP 1799143112632000;
INSERT INTO ${keyspace}.state (persistence_id, owner_epoch, payload, revision, serializer_id, serializer_manifest, timestamp) VALUES ('Profile|zoë/1', 1, 0x010750726f66696c651fbf646e616d65645a6fc3ab65726f6c6573826561646d696e656275796572ff, 2, 1771001, 'S', 1799143112879) USING TIMESTAMP 1799143112883000;
INSERT INTO ${keyspace}.store (name, identity, made_second, version) VALUES ('muster', 1fd794f0-e46a-4d35-a9dc-e2ac136562af, 1799143101, 2) USING TIMESTAMP 1799143109842000;
INSERT INTO ${keyspace}.store (name, partition_events) VALUES ('muster', 20) USING TIMESTAMP 1799143109892000;
