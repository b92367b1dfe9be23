package dev.muster.runtime.memory;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the reply of a call until it has become a response. A small request can have a huge reply, and by the
 * time that arrives, the call can no longer be refused. So each call first reserves room for the smaller of its
 * operation's last two replies; a single large one changes nothing. Large replies that nobody expected are dropped if
 * too many of them wait for their conversion. Thread safe.
 */
public final class ExpectedResponses {
    /** The limit on the number of calls bounds smaller replies. */
    private static final int MAX_UNCHARGED_BYTES = 32 << 10;

    /** A reply exists in two forms at once. */
    private static final int COPIES = 2;

    private final MemoryBudget budget;
    private final long ceilingBytes;
    private final AtomicLong arrivedBytes = new AtomicLong();

    /** Has only the operations whose last reply was large. */
    private final Map<Object, Sizes> sizesByOperation = new ConcurrentHashMap<>();

    /** Each entity is a holder, so that a slow one cannot reserve all the room. */
    private final Map<String, Long> bytesByEntity = new ConcurrentHashMap<>();

    private record Sizes(int previous, int last) {}

    ExpectedResponses(MemoryBudget budget) {
        this.budget = budget;
        this.ceilingBytes = Math.max(UnsentResponses.MIN_CEILING_BYTES, budget.limitBytes() / 2);
    }

    /**
     * Returns the reservation for one call, or null if there is no room for it.
     *
     * @param operation one of a fixed set of keys
     */
    public @Nullable Reservation tryReserve(Object operation, String entityId) {
        Sizes sizes = sizesByOperation.isEmpty() ? null : sizesByOperation.get(operation);
        long bytes = sizes == null ? 0 : (long) COPIES * Math.min(sizes.previous(), sizes.last());
        if (bytes > 0 && !budget.tryCharge(MemoryUse.UNSENT_REPLIES, bytes, bytesByEntity.getOrDefault(entityId, 0L))) {
            budget.recordRefusal(MemoryUse.UNSENT_REPLIES);
            return null;
        }
        addHeld(entityId, bytes);
        return new Reservation(operation, entityId, bytes);
    }

    private void addHeld(String entityId, long bytes) {
        if (bytes != 0) {
            bytesByEntity.merge(entityId, bytes, (held, more) -> held + more == 0 ? null : held + more);
        }
    }

    /** The memory of one call's reply. Its methods must be called one after the other. */
    public final class Reservation {
        private final Object operation;
        private final String entityId;
        private long chargedBytes;
        private int replyBytes;

        private Reservation(Object operation, String entityId, long chargedBytes) {
            this.entityId = entityId;
            this.operation = operation;
            this.chargedBytes = chargedBytes;
        }

        /** Charges for the reply that has arrived. Returns false if it has to be dropped. */
        public boolean tryKeepReply(int bytes) {
            if (bytes <= MAX_UNCHARGED_BYTES) {
                if (!sizesByOperation.isEmpty()) {
                    sizesByOperation.remove(operation);
                }
                return true;
            }
            sizesByOperation.merge(operation, new Sizes(0, bytes), (known, added) -> new Sizes(known.last(), bytes));
            budget.charge(MemoryUse.UNSENT_REPLIES, (long) COPIES * bytes - chargedBytes);
            addHeld(entityId, (long) COPIES * bytes - chargedBytes);
            chargedBytes = (long) COPIES * bytes;
            replyBytes = bytes;
            boolean fits = arrivedBytes.addAndGet(bytes) <= ceilingBytes;
            if (!fits) {
                budget.recordRefusal(MemoryUse.UNSENT_REPLIES);
            }
            return fits;
        }

        public void release() {
            if (chargedBytes > 0) {
                budget.release(MemoryUse.UNSENT_REPLIES, chargedBytes);
                addHeld(entityId, -chargedBytes);
                arrivedBytes.addAndGet(-replyBytes);
                chargedBytes = 0;
            }
        }
    }
}
