package dev.muster.crdt.replication;

import dev.muster.crdt.causal.Key;
import java.util.List;

/**
 * The outcome of merging the hand-over of a stopped node.
 *
 * @param incompleteCounters the counters for which it came too late, and which may lack a reset or additions
 */
public record HandOverReport(long replica, int writeCount, List<Key> incompleteCounters) {}
