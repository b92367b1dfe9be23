package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import java.util.function.Consumer;

/** A set that only grows (Shapiro et al. 2011, specification 11). A view of one key of a shard. */
public record GSet(Shard shard, DotStore writes) implements ElementSet {
    /** The set with this key. */
    public static GSet in(Shard shard, Key key) {
        return new GSet(shard, shard.key(key));
    }

    /** The delta that adds an element at {@code replica}, also one that is there: somebody may be deleting the set. */
    @Override
    public Delta added(long replica, byte[] element) {
        return new AWSet(shard, writes).added(replica, element);
    }

    /** Empty. */
    @Override
    public Delta removed(long replica, byte[] element) {
        return Delta.EMPTY;
    }

    @Override
    public boolean contains(byte[] element) {
        return writes.contains(element);
    }

    @Override
    public int size() {
        return writes.contents();
    }

    @Override
    public void forEach(Consumer<byte[]> visitor) {
        writes.forEachContent(visitor);
    }
}
