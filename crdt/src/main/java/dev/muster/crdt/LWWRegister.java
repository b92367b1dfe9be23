package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.HybridTime;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Write;
import dev.muster.membership.marker.Internal;
import dev.muster.membership.wire.Pure;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * An immutable view of a last-writer-wins register. Writes are totally ordered by hybrid logical time, then by value,
 * then by replica, so all replicas pick the same winner regardless of clock skew. This follows Shapiro et al. 2011,
 * specification 8, except that the value also breaks ties.
 *
 * @param shard the shard that contains the register
 * @param writes the live writes of the register's key
 */
@Pure
public record LWWRegister(Shard shard, DotStore writes) {
    /** Returns a view of the register that the shard holds under this key. */
    public static LWWRegister in(Shard shard, Key key) {
        return new LWWRegister(shard, shard.key(key));
    }

    /**
     * Returns the delta with which {@code replica} sets the value.
     *
     * @param time the timestamp of the write, as returned by {@code HybridClock.next}
     * @throws IllegalArgumentException if {@code time} is not after {@link #time()}
     */
    public Delta written(HybridTime time, long replica, byte[] value) {
        if (time.compareTo(time()) <= 0) {
            throw new IllegalArgumentException("time must be after " + time() + ", was " + time);
        }
        byte[] content = ByteBuffer.allocate(Long.BYTES + value.length)
                .putLong(time.packed())
                .put(value)
                .array();
        return shard.written(replica, writes.key(), content, writes.dots());
    }

    /** Returns the timestamp of the current value, or {@link HybridTime#ZERO} if the register has no value. */
    public HybridTime time() {
        Write last = writes.last();
        return last == null ? HybridTime.ZERO : timeOf(last.content());
    }

    /** Returns the most recently written value, or empty if the register has none. */
    public Optional<byte[]> value() {
        return Optional.ofNullable(writes.last())
                .map(write -> Arrays.copyOfRange(write.content(), Long.BYTES, write.content().length));
    }

    /** Extracts the timestamp from the content of a register write. */
    @Internal
    public static HybridTime timeOf(byte[] content) {
        return new HybridTime(ByteBuffer.wrap(content).getLong());
    }

    /**
     * Returns whether the bytes are valid content for a register write, with a timestamp that is not after
     * {@link HybridTime#LATEST_ACCEPTED}.
     */
    @Internal
    public static boolean isContent(byte[] bytes) {
        return bytes.length >= Long.BYTES
                && ByteBuffer.wrap(bytes).getLong() >= 0
                && timeOf(bytes).compareTo(HybridTime.LATEST_ACCEPTED) <= 0;
    }
}
