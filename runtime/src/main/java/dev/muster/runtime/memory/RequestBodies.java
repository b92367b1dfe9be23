package dev.muster.runtime.memory;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.membership.marker.GuardedBy;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Charges request bodies to {@link MemoryUse#BODIES}. Thread safe.
 *
 * <p>The budget would give one holder half of the room. Behind a proxy, all callers have the same address, so an
 * address may take four fifths. A body that is alone always fits, however small the budget is.
 */
public final class RequestBodies {
    /** An address can grow until it holds this many times the room that is left. */
    private static final int ADDRESS_WEIGHT = 4;

    private static final int FIRST_READ_BYTES = 512;

    private final MemoryBudget budget;

    /** Guarded by this. Callers whose address is not known share the null key. */
    @GuardedBy("this")
    private final Map<@Nullable InetAddress, Long> bytesByAddress = new HashMap<>();

    RequestBodies(MemoryBudget budget) {
        this.budget = budget;
    }

    /** Returns an empty charge for one request, which must be closed. */
    public Charge open(@Nullable InetAddress address) {
        return new Charge(address);
    }

    /** The memory of one request, which changes as its body is read, parsed and decoded. Thread safe. */
    public final class Charge implements AutoCloseable {
        private final @Nullable InetAddress address;

        @GuardedBy("this")
        private long chargedBytes;

        @GuardedBy("this")
        private boolean isClosed;

        private Charge(@Nullable InetAddress address) {
            this.address = address;
        }

        /**
         * Sets how much the request holds. Shrinking always succeeds.
         *
         * @return false if there is no room, which is counted as a refusal, or if the charge is closed
         */
        public synchronized boolean tryResize(long bytes) {
            long change = Math.max(0, bytes - HttpMemory.FREE_BYTES) - chargedBytes;
            if (isClosed || (change != 0 && !tryChange(address, chargedBytes, change))) {
                return false;
            }
            chargedBytes += change;
            return true;
        }

        /** Reads up to {@code limit} bytes, and charges them as they arrive. Returns null if there is no room. */
        public byte @Nullable [] read(InputStream in, int limit) throws IOException {
            byte[] body = new byte[0];
            int length = 0;
            while (length == body.length && length < limit) {
                int capacity = Math.min(limit, Math.max(FIRST_READ_BYTES, 2 * length));
                if (!tryResize(capacity)) {
                    return null;
                }
                body = Arrays.copyOf(body, capacity);
                length += in.readNBytes(body, length, capacity - length);
            }
            return length == body.length ? body : Arrays.copyOf(body, length);
        }

        /** Releases the memory. Further calls have no effect. */
        @Override
        public synchronized void close() {
            tryResize(0);
            isClosed = true;
        }
    }

    private synchronized boolean tryChange(@Nullable InetAddress address, long ownBytes, long change) {
        long addressBytes = bytesByAddress.getOrDefault(address, 0L);
        if (change > 0
                && budget.usedBytes(MemoryUse.BODIES) != ownBytes
                && !budget.hasRoom(MemoryUse.BODIES, change, addressBytes / ADDRESS_WEIGHT)) {
            budget.recordRefusal(MemoryUse.BODIES);
            return false;
        }
        budget.charge(MemoryUse.BODIES, change);
        if (addressBytes + change == 0) {
            bytesByAddress.remove(address);
        } else {
            bytesByAddress.put(address, addressBytes + change);
        }
        return true;
    }
}
