package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.membership.wire.Pure;
import java.util.function.Consumer;

/**
 * An immutable view of a multi-value register, which keeps all concurrently written values until a replica that has
 * observed them overwrites them (Almeida et al. 2018, figure 10).
 *
 * @param shard the shard that contains the register
 * @param writes the live writes of the register's key
 */
@Pure
public record MVRegister(Shard shard, DotStore writes) {
    /** Returns a view of the register that the shard holds under this key. */
    public static MVRegister in(Shard shard, Key key) {
        return new MVRegister(shard, shard.key(key));
    }

    /** Returns the delta with which {@code replica} replaces all current values with this one. */
    public Delta written(long replica, byte[] value) {
        return shard.written(replica, writes.key(), value, writes.dots());
    }

    /** Passes each distinct value to the visitor, ordered by its bytes. */
    public void forEach(Consumer<byte[]> visitor) {
        writes.forEachContent(visitor);
    }
}
