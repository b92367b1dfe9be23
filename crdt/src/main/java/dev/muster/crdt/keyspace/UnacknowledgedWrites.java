package dev.muster.crdt.keyspace;

import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Replacement;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.ShardHandOver;
import dev.muster.crdt.causal.Write;
import dev.muster.crdt.causal.WriteHistory;
import dev.muster.crdt.causal.WriteHistory.Origin;
import dev.muster.crdt.causal.WriteHistory.Version;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Keeps what a hand-over needs beyond the state of one shard: which of this node's writes the others have acknowledged,
 * the history of its counters since then, and the removals whose records were discarded. Guarded by the shard's lock.
 */
public final class UnacknowledgedWrites {
    /** Beyond this number, a counter's new version takes the place of its latest one. */
    private static final int MAX_VERSIONS = 4096;

    private final long replica;
    private Map<Key, List<Version>> histories = new HashMap<>();
    private int versionCount;
    private CausalContext acknowledged = CausalContext.EMPTY;
    private CausalContext removedWithoutRecord = CausalContext.EMPTY;
    private CausalContext discardedRecords = CausalContext.EMPTY;

    UnacknowledgedWrites(long replica) {
        this.replica = replica;
    }

    /** Returns whether the write is a replica's running total or account, as opposed to a reset. */
    public static boolean isBalance(Write write) {
        Key.Type type = write.key().type();
        return type == Key.Type.BOUNDED_COUNTER || (type.isCounter() && !PNCounter.isReset(write.content()));
    }

    /** Notes a local write, given the shard before it. */
    void onWrite(Shard before, Delta delta) {
        for (Write write : delta.writes()) {
            if (isBalance(write)) {
                CausalContext others = delta.replaced().without(List.of(replica));
                boolean isTakeover = !others.isEmpty()
                        && !before.key(write.key()).dots().intersect(others).isEmpty();
                List<Version> versions = histories.computeIfAbsent(write.key(), key -> startHistory(before.key(key)));
                append(versions, write, isTakeover ? Origin.TAKEOVER : Origin.WRITTEN);
            }
        }
    }

    private List<Version> startHistory(DotStore writes) {
        List<Version> versions = new ArrayList<>(2);
        writes.forEach(write -> {
            if (write.replica() == replica && isBalance(write)) {
                append(versions, write, Origin.ACKNOWLEDGED);
            }
        });
        return versions;
    }

    private void append(List<Version> versions, Write write, Origin origin) {
        int last = versions.size() - 1;
        if (versionCount >= MAX_VERSIONS
                && last > 0
                && origin == Origin.WRITTEN
                && versions.get(last).origin() != Origin.TAKEOVER) {
            versions.set(last, new Version(write, Origin.AFTER_GAP));
        } else {
            versions.add(new Version(write, origin));
            versionCount++;
        }
    }

    /** Notes the shard's replacement records within these dots, before they are discarded. */
    void onDiscardingRecords(Shard shard, CausalContext dots) {
        CausalContext.Builder removed = new CausalContext.Builder().add(removedWithoutRecord);
        CausalContext.Builder records = new CausalContext.Builder().add(discardedRecords);
        shard.forEachReplacement(dots.by(replica).subtract(acknowledged), record -> {
            Write write = shard.findWrite(record.dot());
            if (write == null || !write.key().type().isOwned()) {
                removed.add(record.replaced());
                records.add(record.dot());
            }
            return true;
        });
        removedWithoutRecord = removed.build();
        discardedRecords = records.build();
    }

    void acknowledge(CausalContext dots) {
        acknowledged = acknowledged.union(dots.by(replica));
        if (discardedRecords.leq(acknowledged)) {
            discardedRecords = CausalContext.EMPTY;
            removedWithoutRecord = CausalContext.EMPTY;
        }
        // A new map, because a hash table never shrinks.
        Map<Key, List<Version>> remaining = new HashMap<>();
        versionCount = 0;
        histories.forEach((key, versions) -> {
            int base = versions.size() - 1;
            while (base >= 0
                    && !acknowledged.contains(versions.get(base).write().dot())) {
                base--;
            }
            if (base < versions.size() - 1) {
                if (base >= 0) {
                    versions.subList(0, base).clear();
                    versions.set(0, new Version(versions.get(0).write(), Origin.ACKNOWLEDGED));
                }
                remaining.put(key, versions);
                versionCount += versions.size();
            }
        });
        histories = remaining;
    }

    CausalContext dotsIn(Shard shard) {
        return shard.context().by(replica).subtract(acknowledged);
    }

    /**
     * Returns the unacknowledged writes and the times to live of their keys. It omits presence sessions, which end with
     * their node.
     */
    ShardHandOver toHandOver(Shard shard) {
        CausalContext dots = dotsIn(shard);
        Delta all = shard.delta(dots, Integer.MAX_VALUE);
        Predicate<Write> isLeftOut = write -> isBalance(write) || write.key().type() == Key.Type.PRESENCE;
        List<Replacement> records = new ArrayList<>(all.replacements());
        records.removeIf(record -> {
            Write write = shard.findWrite(record.dot());
            return write != null && isLeftOut.test(write);
        });
        List<WriteHistory> live = new TreeMap<>(histories)
                .values().stream()
                        .map(WriteHistory::new)
                        .filter(history -> shard.findWrite(history.last().dot()) != null)
                        .toList();
        SortedMap<Dot, Write> writes = new TreeMap<>();
        all.writes().stream().filter(isLeftOut.negate()).forEach(write -> writes.put(write.dot(), write));
        // A key may expire before the hand-over is merged, and then needs its time to live again.
        for (Write write : all.writes()) {
            Write timeToLive =
                    shard.key(HiddenKeys.timeToLive(write.key().topLevelName())).last();
            if (timeToLive != null && HiddenKeys.isExpiringValue(write.key())) {
                writes.put(timeToLive.dot(), timeToLive);
            }
        }
        return new ShardHandOver(
                dots,
                new Delta(List.copyOf(writes.values()), records, CausalContext.EMPTY),
                removedWithoutRecord,
                live);
    }
}
