package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.membership.wire.Pure;

/**
 * An immutable view of a disable-wins flag. The flag is enabled if it has at least one live write and all its live
 * writes enabled it.
 *
 * @param shard the shard that contains the flag
 * @param writes the live writes of the flag's key
 */
@Pure
public record DWFlag(Shard shard, DotStore writes) implements Flag {
    private static final byte[] DISABLED = {0};
    private static final byte[] ENABLED = {1};

    /** Returns a view of the flag that the shard holds under this key. */
    public static DWFlag in(Shard shard, Key key) {
        return new DWFlag(shard, shard.key(key));
    }

    @Override
    public Delta enabled(long replica) {
        return shard.written(replica, writes.key(), ENABLED, writes.dots());
    }

    @Override
    public Delta disabled(long replica) {
        return shard.written(replica, writes.key(), DISABLED, writes.dots());
    }

    @Override
    public boolean isEnabled() {
        return !writes.isEmpty() && !writes.contains(DISABLED);
    }
}
