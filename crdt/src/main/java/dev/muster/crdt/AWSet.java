package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.membership.wire.Pure;
import java.util.function.Consumer;

/**
 * An immutable view of an add-wins set (observed-remove set), in which an addition wins over a concurrent removal. It
 * needs no tombstones: an element is in the set as long as a write that added it is live. See Bieniusa et al., "An
 * optimized conflict-free replicated set" (2012), and for the causal delta CRDT, Almeida et al. 2018, figure 9.
 *
 * @param shard the shard that contains the set
 * @param writes the live writes of the set's key
 */
@Pure
public record AWSet(Shard shard, DotStore writes) implements ElementSet {
    /** Returns a view of the set that the shard holds under this key. */
    public static AWSet in(Shard shard, Key key) {
        return new AWSet(shard, shard.key(key));
    }

    @Override
    public Delta added(long replica, byte[] element) {
        return shard.written(replica, writes.key(), element, writes.dotsOf(element));
    }

    @Override
    public Delta removed(long replica, byte[] element) {
        return shard.removed(replica, writes.dotsOf(element));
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
