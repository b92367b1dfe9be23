package dev.muster.crdt.replication;

import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.HiddenKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * States that the values of a top-level key have been unchanged since some time.
 *
 * @param hash the sum of the {@linkplain #hashOf hashes} of those values and of the key's time to live
 */
record ExpiryStamp(long millis, long hash) {
    /** Returns the hash of the dots of a value. A deleted counter counts as absent. */
    static long hashOf(Shard shard, DotStore value) {
        return value.isEmpty() || (value.key().type().isCounter() && new PNCounter(shard, value).isEmpty())
                ? 0
                : value.hash();
    }

    /**
     * Returns the stamps of a key. There are several if nodes have written them concurrently, or a clock was set back.
     */
    static List<ExpiryStamp> readAll(Shard shard, String name) {
        List<ExpiryStamp> stamps = new ArrayList<>(1);
        shard.key(HiddenKeys.expiryStamp(name)).forEachContent(content -> {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            stamps.add(new ExpiryStamp(bytes.getLong(), bytes.getLong()));
        });
        return stamps;
    }

    /** Returns the delta that replaces the stamps of a key with this one. */
    Delta written(Shard shard, long replica, String name) {
        Key key = HiddenKeys.expiryStamp(name);
        return shard.written(replica, key, encode(), shard.key(key).dots());
    }

    /** Returns the delta that adds this stamp to those of a key. */
    Delta added(Shard shard, long replica, String name) {
        return shard.written(replica, HiddenKeys.expiryStamp(name), encode(), CausalContext.EMPTY);
    }

    private byte[] encode() {
        return ByteBuffer.allocate(2 * Long.BYTES).putLong(millis).putLong(hash).array();
    }

    /**
     * Returns the delta of a garbage collection of a counter, together with an update of the key's stamp, so that it
     * does not count as a write.
     */
    static Delta keptDuring(Shard shard, long replica, Key counter, Function<Shard, Delta> collection) {
        String name = counter.topLevelName();
        List<ExpiryStamp> stamps = counter.type().isCounter() ? readAll(shard, name) : List.of();
        if (stamps.isEmpty()) {
            return collection.apply(shard);
        }
        ExpiryStamp latest = stamps.get(stamps.size() - 1);
        return shard.together(List.of(collection, after -> {
            long change = hashOf(after, after.key(counter)) - hashOf(shard, shard.key(counter));
            return change == 0
                    ? Delta.EMPTY
                    : new ExpiryStamp(latest.millis, latest.hash + change).written(after, replica, name);
        }));
    }
}
