package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import java.util.function.Consumer;

/**
 * An immutable view of a grow-only set (Shapiro et al. 2011, specification 11).
 *
 * @param shard the shard that contains the set
 * @param writes the live writes of the set's key
 */
public record GSet(Shard shard, DotStore writes) implements ElementSet {
    /** Returns a view of the set that the shard holds under this key. */
    public static GSet in(Shard shard, Key key) {
        return new GSet(shard, shard.key(key));
    }

    /**
     * Returns the delta with which {@code replica} adds the element. An existing element is written again, so that it
     * survives a concurrent deletion of the set.
     */
    @Override
    public Delta added(long replica, byte[] element) {
        return new AWSet(shard, writes).added(replica, element);
    }

    /** Returns an empty delta, because a grow-only set does not support removal. */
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
