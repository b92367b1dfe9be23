package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.membership.wire.Pure;

/**
 * A flag in which disabling wins: it is enabled while only writes that enabled it are in force, and some is. A view of one key of
 * a shard.
 */
@Pure
public record DWFlag(Shard shard, DotStore writes) implements Flag {
    private static final byte[] DISABLED = {0};
    private static final byte[] ENABLED = {1};

    /** The flag with this key. */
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
