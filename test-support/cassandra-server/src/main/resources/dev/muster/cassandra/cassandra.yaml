# Configures a small Cassandra server for tests and development that starts quickly and listens only on loopback.
cluster_name: Muster
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
endpoint_snitch: SimpleSnitch
num_tokens: 1
listen_address: ${host}
rpc_address: ${host}
storage_port: ${storage-port}
native_transport_port: ${port}
# With the default limits and a small heap, the server stops reading from a client that retries one large request.
native_transport_max_request_data_in_flight: 64MiB
native_transport_max_request_data_in_flight_per_ip: 64MiB
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters:
      - seeds: "${seeds}"

data_file_directories: ["${folder}/data"]
commitlog_directory: "${folder}/commitlog"
saved_caches_directory: "${folder}/caches"
hints_directory: "${folder}/hints"
cdc_raw_directory: "${folder}/cdc"
${commit-log}
commitlog_total_space: 512MiB
memtable_heap_space: 64MiB
memtable_offheap_space: 64MiB
key_cache_size: 0MiB
counter_cache_size: 0MiB
file_cache_size: 32MiB
concurrent_reads: 8
concurrent_writes: 8
concurrent_counter_writes: 2
concurrent_compactors: 1
auto_snapshot: false
incremental_backups: false
snapshot_before_compaction: false
