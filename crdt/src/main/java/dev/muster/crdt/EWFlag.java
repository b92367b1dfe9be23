package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.membership.wire.Pure;

/**
 * An immutable view of an enable-wins flag. The flag is enabled as long as at least one write that enabled it is live.
 *
 * @param shard the shard that contains the flag
 * @param writes the live writes of the flag's key
 */
@Pure
public record EWFlag(Shard shard, DotStore writes) implements Flag {
    private static final byte[] ENABLED = {};

    /** Returns a view of the flag that the shard holds under this key. */
    public static EWFlag in(Shard shard, Key key) {
        return new EWFlag(shard, shard.key(key));
    }

    @Override
    public Delta enabled(long replica) {
        return shard.written(replica, writes.key(), ENABLED, writes.dots());
    }

    @Override
    public Delta disabled(long replica) {
        return shard.removed(replica, writes.dots());
    }

    @Override
    public boolean isEnabled() {
        return !writes.isEmpty();
    }
}
