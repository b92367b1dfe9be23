package dev.muster.crdt.keyspace;

import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The departed replicas of which all members have observed the same writes, so no further writes from them can arrive.
 * Any node that was a member at that point, or has synchronized with one since, has those writes, so session tokens can
 * omit these replicas.
 *
 * @param replicas the uids of the replicas
 */
public record SettledReplicas(SortedSet<Long> replicas) {
    public SettledReplicas {
        replicas = Collections.unmodifiableSortedSet(new TreeSet<>(replicas));
    }
}
