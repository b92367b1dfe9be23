package dev.muster.sharding.cluster.placement;

import dev.muster.membership.wire.Pure;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides which hosts a shard has to avoid, because their release cannot read one of its entities (ADR 19). Thread safe.
 *
 * <p>A report holds for as long as its release has a host. A shard therefore moves at most once for each release, and
 * stays where it is if every release has failed to read it.
 */
@Pure
final class UnreadShardTable {
    /** The releases that have failed, by type and shard. */
    private final Map<String, SortedMap<ShardId, Set<String>>> failed = new TreeMap<>();

    synchronized void onReport(String typeName, ShardId shard, String release) {
        failed.computeIfAbsent(typeName, name -> new TreeMap<>())
                .computeIfAbsent(shard, first -> new TreeSet<>())
                .add(release);
    }

    /**
     * Returns the hosts that may run each shard that not all of them can read, and forgets the releases that have left.
     *
     * @param releaseByHost the protocol hash of each host of the type, by its address
     * @param eligible the hosts that can take shards now
     */
    synchronized SortedMap<ShardId, List<String>> findReaders(
            String typeName, Map<String, String> releaseByHost, Collection<String> eligible) {
        SortedMap<ShardId, List<String>> readers = new TreeMap<>();
        SortedMap<ShardId, Set<String>> ofType = failed.getOrDefault(typeName, Collections.emptySortedMap());
        for (ShardId shard : List.copyOf(ofType.keySet())) {
            Set<String> releases = ofType.getOrDefault(shard, Set.of());
            releases.retainAll(releaseByHost.values());
            List<String> hosts = eligible.stream()
                    .filter(host -> !releases.contains(releaseByHost.getOrDefault(host, "")))
                    .toList();
            if (releases.isEmpty()) {
                ofType.remove(shard);
            } else if (!hosts.isEmpty()) {
                readers.put(shard, hosts);
            }
        }
        return readers;
    }
}
