package dev.muster.crdt.replication;

import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Write;
import dev.muster.crdt.keyspace.ExpiringPrefixes;
import dev.muster.crdt.keyspace.HiddenKeys;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.keyspace.ValueDeletion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Deletes the top-level keys that have been unchanged for their time to live. One member does this for the cluster, so
 * writers need no clock and pay nothing.
 *
 * <p>It scans each shard {@value #SCANS_PER_TIME_TO_LIVE} times per time to live. When a key differs from its
 * {@link ExpiryStamp}, it writes a new one with the key's hash and the current time, which is thus later than the last
 * write. Stamps are replicated and stored with their keys, so the next member continues from them. The deletion is an
 * ordinary one, which concurrent writes survive.
 *
 * <p>A stamp from the future is ignored, and a current one is added to it. The former is not removed, because it may be
 * this member's clock that is wrong. Correcting that clock would then make the key look older than it is.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class KeyExpiry {
    private static final int SCANS_PER_TIME_TO_LIVE = 16;
    private static final long MIN_SCAN_INTERVAL_MILLIS = 1000;
    private static final long MAX_SCAN_INTERVAL_MILLIS = 3_600_000;

    /** Keeps the time until an expiry from overflowing in nanoseconds. */
    private static final long MAX_IDLE_MILLIS = Long.MAX_VALUE / 2_000_000;

    /** No further shard is scanned in a tick once this much work is done. Visiting a key counts as one. */
    private static final int WORK_PER_TICK = 100_000;

    private static final int WORK_PER_WRITE = 50;
    private static final Key LOWEST_KEY = new Key(String.valueOf(Key.DIVIDER), Key.Type.COUNTER);

    private final long replica;
    private final Keyspace keyspace;
    private final long[] lastScanNanos = new long[Key.SHARDS];
    private final BitSet scannedShards = new BitSet();
    /** For each shard, the dots that it had when its last scan began. */
    private final CausalContext[] scannedContexts = new CausalContext[Key.SHARDS];
    /** For each shard, the wall-clock time at which its first key expires, according to that scan. */
    private final long[] firstExpiryMillis = new long[Key.SHARDS];

    private ExpiringPrefixes prefixes = ExpiringPrefixes.NONE;
    private int nextShard;
    private int work;

    KeyExpiry(long replica, Keyspace keyspace) {
        this.replica = replica;
        this.keyspace = keyspace;
        Arrays.fill(scannedContexts, CausalContext.EMPTY);
    }

    void setPrefixes(ExpiringPrefixes next) {
        if (!next.equals(prefixes)) {
            Arrays.fill(scannedContexts, CausalContext.EMPTY);
        }
        prefixes = next;
    }

    /** Scans some of the shards that are due, and returns those that it has scanned. */
    List<Integer> tick(long nowNanos) {
        List<Integer> scanned = new ArrayList<>();
        long shortestOfPrefixes = prefixes.shortestMillis();
        work = 0;
        for (int count = 0; count < Key.SHARDS && work < WORK_PER_TICK; count++) {
            int shardNumber = nextShard;
            nextShard = (nextShard + 1) % Key.SHARDS;
            if (nanosUntilScan(nowNanos, shardNumber, shortestOfPrefixes) == 0) {
                scannedShards.set(shardNumber);
                lastScanNanos[shardNumber] = nowNanos;
                scan(shardNumber);
                scanned.add(shardNumber);
            }
        }
        return scanned;
    }

    private long nanosUntilScan(long nowNanos, int shardNumber, long shortestOfPrefixes) {
        long shortestMillis = Math.min(shortestOfPrefixes, keyspace.shortestTimeToLiveMillis(shardNumber));
        if (shortestMillis == Long.MAX_VALUE) {
            return Long.MAX_VALUE;
        }
        long intervalMillis = Math.max(
                MIN_SCAN_INTERVAL_MILLIS, Math.min(shortestMillis / SCANS_PER_TIME_TO_LIVE, MAX_SCAN_INTERVAL_MILLIS));
        return scannedShards.get(shardNumber)
                ? Math.max(0, intervalMillis * 1_000_000 - (nowNanos - lastScanNanos[shardNumber]))
                : 0;
    }

    /** Returns the time until a scan can find a changed or an expired key, or {@link Long#MAX_VALUE}. */
    long idleNanos(long nowNanos) {
        long shortestOfPrefixes = prefixes.shortestMillis();
        long nowMillis = keyspace.wallClock().earliestMillis();
        long idleNanos = Long.MAX_VALUE;
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            long scanNanos = nanosUntilScan(nowNanos, shardNumber, shortestOfPrefixes);
            if (scanNanos >= idleNanos) {
                continue;
            }
            if (!keyspace.shard(shardNumber).context().equals(scannedContexts[shardNumber])) {
                idleNanos = scanNanos;
            } else if (scannedShards.get(shardNumber) && firstExpiryMillis[shardNumber] != Long.MAX_VALUE) {
                long leftMillis = Math.max(0, Math.min(firstExpiryMillis[shardNumber] - nowMillis, MAX_IDLE_MILLIS));
                idleNanos = Math.min(idleNanos, Math.max(scanNanos, leftMillis * 1_000_000));
            }
        }
        return idleNanos;
    }

    /** Visits the top-level names. The keys of one name are adjacent, including its hidden ones. */
    private void scan(int shardNumber) {
        Shard shard = keyspace.shard(shardNumber);
        long nowMillis =
                keyspace.wallClock().latestMillis(); // After the snapshot, so that it is later than every write in it.
        scannedContexts[shardNumber] = shard.context();
        firstExpiryMillis[shardNumber] = Long.MAX_VALUE;
        List<DotStore> group = new ArrayList<>();
        shard.forEachKeyFrom(LOWEST_KEY, writes -> {
            work++;
            if (!group.isEmpty()
                    && !group.get(0).key().topLevelName().equals(writes.key().topLevelName())) {
                check(nowMillis, shard, group);
                group.clear();
            }
            return group.add(writes);
        });
        if (!group.isEmpty()) {
            check(nowMillis, shard, group);
        }
    }

    private void check(long nowMillis, Shard shard, List<DotStore> group) {
        String name = group.get(0).key().topLevelName();
        long prefixMillis = prefixes.millisOf(name);
        if (prefixMillis == 0 && group.stream().noneMatch(writes -> HiddenKeys.isExpiry(writes.key()))) {
            return;
        }
        DotStore timeToLive = shard.key(HiddenKeys.timeToLive(name));
        DotStore stamps = shard.key(HiddenKeys.expiryStamp(name));
        Write ownTime = timeToLive.last();
        long millis = ownTime == null ? prefixMillis : HiddenKeys.millisIn(ownTime);
        List<DotStore> values =
                group.stream().filter(writes -> canExpire(shard, writes)).toList();
        if (millis == 0 || (values.isEmpty() && ownTime == null) || !HiddenKeys.canExpire(name)) {
            remove(stamps);
            return;
        }
        long emptyHash = ExpiryStamp.hashOf(shard, timeToLive);
        long hash = emptyHash
                + values.stream()
                        .mapToLong(value -> ExpiryStamp.hashOf(shard, value))
                        .sum();
        List<ExpiryStamp> matching = ExpiryStamp.readAll(shard, name).stream()
                .filter(stamp -> stamp.hash() == hash)
                .toList();
        OptionalLong sinceMillis = matching.stream()
                .mapToLong(ExpiryStamp::millis)
                .filter(stampMillis -> stampMillis <= nowMillis)
                .max();
        if (matching.isEmpty()) {
            writeStamp(name, new ExpiryStamp(nowMillis, hash));
        } else if (sinceMillis.isEmpty()) {
            write(stamps.key(), current -> new ExpiryStamp(nowMillis, hash).added(current, replica, name));
        } else if (keyspace.wallClock().earliestMillis() - sinceMillis.getAsLong() < millis) {
            int shardNumber = stamps.key().shard();
            firstExpiryMillis[shardNumber] = Math.min(firstExpiryMillis[shardNumber], sinceMillis.getAsLong() + millis);
        } else if (ownTime != null && !values.isEmpty()) {
            // The time to live stays for another scan, so that it still applies to a concurrent write.
            values.forEach(this::remove);
            writeStamp(name, new ExpiryStamp(sinceMillis.getAsLong(), emptyHash));
        } else {
            values.forEach(this::remove);
            remove(timeToLive);
            remove(stamps);
        }
    }

    private static boolean canExpire(Shard shard, DotStore writes) {
        return HiddenKeys.isExpiringValue(writes.key())
                && !(writes.key().type().isCounter() && new PNCounter(shard, writes).isEmpty());
    }

    /**
     * Returns the delta that writes the times to live of a hand-over again, for the keys that it has brought back after
     * they had expired or were deleted. A key that was created again meanwhile keeps its own time to live, or none.
     *
     * @param before the shard before the hand-over was merged
     * @param merged the shard after that
     */
    static Delta restoredTimesToLive(Shard before, Shard merged, long replica, List<Write> handedOver) {
        List<Function<Shard, Delta>> restorations = new ArrayList<>();
        for (Write write : handedOver) {
            String name = write.key().topLevelName();
            if (write.key().equals(HiddenKeys.timeToLive(name))
                    && merged.key(write.key()).isEmpty()
                    && !hasExpiringValue(before, name)
                    && hasExpiringValue(merged, name)) {
                restorations.add(shard -> shard.written(replica, write.key(), write.content(), CausalContext.EMPTY));
            }
        }
        return merged.together(restorations);
    }

    private static boolean hasExpiringValue(Shard shard, String name) {
        boolean[] isFound = {false};
        shard.forEachKeyFrom(new Key(name, LOWEST_KEY.type()), writes -> {
            boolean hasName = writes.key().topLevelName().equals(name);
            isFound[0] = hasName && canExpire(shard, writes);
            return hasName && !isFound[0];
        });
        return isFound[0];
    }

    private void writeStamp(String name, ExpiryStamp stamp) {
        write(HiddenKeys.expiryStamp(name), shard -> stamp.written(shard, replica, name));
    }

    /** Deleting a counter undoes its current totals, so a counter that has changed since the scan is left alone. */
    private void remove(DotStore value) {
        Key key = value.key();
        if (!value.isEmpty()) {
            for (Function<Shard, Delta> step : new ValueDeletion(List.of(value)).toSteps(replica)) {
                write(
                        key,
                        shard -> key.type().isCounter()
                                        && (shard.key(key).hash() != value.hash()
                                                || !PNCounter.in(shard, key).canReset())
                                ? Delta.EMPTY
                                : step.apply(shard));
            }
        }
    }

    private void write(Key key, Function<Shard, Delta> mutator) {
        work += WORK_PER_WRITE;
        keyspace.write(key.shard(), mutator);
    }
}
