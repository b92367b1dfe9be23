package dev.muster.runtime.memory;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.membership.marker.GuardedBy;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Charges responses and events that wait for their client to {@link MemoryUse#UNSENT_REPLIES}. Thread safe.
 *
 * <p>A response cannot be refused, because its request has already run. Room is made instead by disconnecting the
 * client that has not read for longest, so that clients which do not read cannot displace those that do. All HTTP clients
 * together are one holder of the budget, which leaves room for replies to other nodes. Beyond that share, a client has
 * one second to read. Beyond the ceiling, it has no time at all, unless it is one of the {@linkplain
 * #chargeSparingReader spared readers}.
 */
public final class UnsentResponses {
    static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);
    static final long MIN_CEILING_BYTES = 32 << 20;

    private final MemoryBudget budget;
    private final LongSupplier nanoClock;
    private final long ceilingBytes;

    /** The responses whose client is connected, by its last progress. */
    @GuardedBy("this")
    private final Set<Entry> waiting = new LinkedHashSet<>();

    @GuardedBy("this")
    private final Map<InetAddress, Integer> countByAddress = new HashMap<>();

    private volatile long waitingBytes;

    /** The part of the waiting bytes that does not count toward the ceiling. */
    @GuardedBy("this")
    private long sparedBytes;

    /** Includes responses whose server has not yet let go of a disconnected client. */
    private volatile long chargedBytes;

    /** The memory of one response or event. */
    public interface Charge {
        Charge NONE = () -> {};

        /** Releases the memory. Further calls have no effect. */
        void release();

        /** Reports that the client has read a part. The grace period then starts again. */
        default void onProgress() {}
    }

    UnsentResponses(MemoryBudget budget, LongSupplier nanoClock) {
        this.budget = budget;
        this.nanoClock = nanoClock;
        this.ceilingBytes = Math.max(MIN_CEILING_BYTES, budget.limitBytes() / 2);
    }

    /**
     * Charges a response until it has been written or its connection has closed.
     *
     * @param address the client's address, or null if {@link #admits} need not consider this response
     * @param disconnect drops the client. It runs at most once and never after the release, on any thread and under a
     *     lock, so it must neither block nor throw
     */
    public Charge charge(@Nullable InetAddress address, long bytes, Runnable disconnect) {
        if (bytes <= HttpMemory.FREE_BYTES) {
            return Charge.NONE;
        }
        return add(new Entry(address, bytes, disconnect, nanoClock.getAsLong()), false);
    }

    /**
     * Like {@link #charge}, for a response that one of a limited number of threads waits for. Those bound such
     * responses, so the ceiling does not apply to them.
     */
    public Charge chargeSparingReader(long bytes, Runnable disconnect) {
        if (bytes <= HttpMemory.FREE_BYTES) {
            return Charge.NONE;
        }
        return add(new Entry(null, bytes, disconnect, nanoClock.getAsLong()), true);
    }

    /**
     * Returns whether a new call may start, and counts a refusal if not. A server that is blocked in a write may be
     * unable to disconnect its client, so this is what bounds its responses.
     */
    public boolean admits(@Nullable InetAddress address) {
        if (chargedBytes <= ceilingBytes || address == null || !isWaitingFor(address)) {
            return true;
        }
        budget.recordRefusal(MemoryUse.UNSENT_REPLIES);
        return false;
    }

    /** Disconnects stalled clients if their room is needed. Servers call this periodically while a write waits. */
    public void reclaim() {
        if (waitingBytes > 0) {
            disconnectOldest();
        }
    }

    private synchronized boolean isWaitingFor(InetAddress address) {
        return countByAddress.containsKey(address);
    }

    private synchronized Entry add(Entry entry, boolean sparesReader) {
        entry.isSpared = sparesReader;
        sparedBytes += sparesReader ? entry.bytes : 0;
        budget.charge(MemoryUse.UNSENT_REPLIES, entry.bytes);
        chargedBytes += entry.bytes;
        waitingBytes += entry.bytes;
        waiting.add(entry);
        if (entry.address != null) {
            countByAddress.merge(entry.address, 1, Integer::sum);
        }
        disconnectOldest();
        return entry;
    }

    private synchronized void recordProgress(Entry entry) {
        entry.sinceNanos = nanoClock.getAsLong();
        if (waiting.remove(entry)) {
            waiting.add(entry);
        }
    }

    /** Spares the last response, so that one of any size can be sent. */
    private synchronized void disconnectOldest() {
        while (waiting.size() > 1) {
            Entry oldest = waiting.stream()
                    .filter(entry -> !entry.isAdvancing())
                    .findFirst()
                    .orElse(null);
            if (oldest == null) {
                return;
            }
            long roomBytes = budget.room(MemoryUse.UNSENT_REPLIES) + chargedBytes - waitingBytes;
            boolean isStalled = nanoClock.getAsLong() - oldest.sinceNanos >= GRACE_NANOS;
            if (waitingBytes - sparedBytes <= ceilingBytes && (waitingBytes <= roomBytes || !isStalled)) {
                return;
            }
            stopWaitingFor(oldest);
            budget.recordRefusal(MemoryUse.UNSENT_REPLIES);
            oldest.disconnect.run();
        }
    }

    private synchronized void stopWaitingFor(Entry entry) {
        if (waiting.remove(entry)) {
            waitingBytes -= entry.bytes;
            sparedBytes -= entry.isSpared ? entry.bytes : 0;
        }
    }

    private synchronized void remove(Entry entry) {
        if (entry.isReleased) {
            return;
        }
        entry.isReleased = true;
        budget.release(MemoryUse.UNSENT_REPLIES, entry.bytes);
        chargedBytes -= entry.bytes;
        stopWaitingFor(entry);
        if (entry.address != null) {
            countByAddress.computeIfPresent(entry.address, (address, count) -> count == 1 ? null : count - 1);
        }
    }

    private final class Entry implements Charge {
        final @Nullable InetAddress address;
        final long bytes;
        final Runnable disconnect;
        long sinceNanos;
        boolean isSpared;
        boolean isReleased;

        Entry(@Nullable InetAddress address, long bytes, Runnable disconnect, long sinceNanos) {
            this.address = address;
            this.bytes = bytes;
            this.disconnect = disconnect;
            this.sinceNanos = sinceNanos;
        }

        boolean isAdvancing() {
            return isSpared && nanoClock.getAsLong() - sinceNanos < GRACE_NANOS;
        }

        @Override
        public void onProgress() {
            recordProgress(this);
        }

        @Override
        public void release() {
            remove(this);
        }
    }
}
