package dev.muster.entities.foundation.memory;

import com.typesafe.config.Config;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.concurrent.atomic.AtomicLongArray;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * Bounds the memory that one node holds on behalf of traffic. New work asks for room and is refused if there is none.
 * Work that was already accepted, or that frees memory, is charged unconditionally.
 *
 * <p>Nothing is reserved in advance. The limits are dynamic thresholds (Choudhury and Hahne, "Dynamic Queue Length
 * Thresholds for Shared-Memory Packet Switches", 1998), applied on two levels:
 *
 * <ul>
 *   <li>A {@link MemoryUse} can grow to three quarters of what the other uses have left, and to 1/32 of the
 *       budget even if they have overdrawn it.
 *   <li>A <em>holder</em>, such as an entity, a caller or a stream, can grow only while it holds less than the
 *       {@linkplain #room room} that is left for its use. So one holder gets at most half, and {@code n} greedy ones
 *       leave a newcomer as much as each of them has.
 * </ul>
 *
 * <p>A use that holds nothing has room for one charge of any size. Every use can therefore make progress, whatever the
 * others hold and however small the budget is.
 *
 * <p>Thread safe. A check and its charge are not atomic, so concurrent callers can exceed a limit by one charge each.
 */
@SuppressWarnings("EnumOrdinal") // The ordinals only index arrays in memory.
public final class MemoryBudget implements Extension {
    private static final String CONFIG_KEY = "muster.memory-budget";
    private static final long MIN_LIMIT_BYTES = 1 << 10;
    private static final long MAX_LIMIT_BYTES = 1L << 50;
    private static final int HEAP_DIVISOR = 4;
    private static final int MIN_SHARE_DIVISOR = 32;
    private static final int USES = MemoryUse.values().length;

    private static final PerSystemExtensionId<MemoryBudget> ID =
            new PerSystemExtensionId<>(system -> fromConfig(system.settings().config()));

    private final long limitBytes;
    private final AtomicLongArray usedBytes = new AtomicLongArray(USES);
    private final AtomicLongArray refusals = new AtomicLongArray(USES);

    public MemoryBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Returns the budget of a real node. Simulated nodes share an actor system, so each creates its own. */
    public static MemoryBudget of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /**
     * Creates a budget of the size that {@code muster.memory-budget} gives.
     *
     * @throws IllegalArgumentException if the setting is out of range
     */
    public static MemoryBudget fromConfig(Config config) {
        if (config.getString(CONFIG_KEY).equals("auto")) {
            return new MemoryBudget(
                    Math.min(MAX_LIMIT_BYTES, Runtime.getRuntime().maxMemory() / HEAP_DIVISOR));
        }
        long bytes = config.getBytes(CONFIG_KEY);
        if (bytes < MIN_LIMIT_BYTES || bytes > MAX_LIMIT_BYTES) {
            throw new IllegalArgumentException(CONFIG_KEY + " must be auto or a size between 1 KiB and 1 PiB, was "
                    + config.getString(CONFIG_KEY) + " (" + bytes + " bytes)");
        }
        return new MemoryBudget(bytes);
    }

    public long limitBytes() {
        return limitBytes;
    }

    public long usedBytes() {
        long sum = 0;
        for (int index = 0; index < USES; index++) {
            sum += usedBytes.get(index);
        }
        return sum;
    }

    public long usedBytes(MemoryUse use) {
        return Math.max(0, usedBytes.get(use.ordinal())); // A release can overtake its charge on another thread.
    }

    /** Returns how many more bytes a use may hold. The result is negative if it already holds too many. */
    public long room(MemoryUse use) {
        long own = usedBytes.get(use.ordinal());
        return Math.max(limitBytes / MIN_SHARE_DIVISOR, (limitBytes - (usedBytes() - own)) / 4 * 3) - own;
    }

    /**
     * Returns whether new work fits.
     *
     * @param heldBytes what the same holder already has, or 0 if the work has no holder
     */
    public boolean hasRoom(MemoryUse use, long bytes, long heldBytes) {
        return heldBytes + bytes <= room(use) || (heldBytes == 0 && usedBytes(use) == 0);
    }

    /** Charges new work if it {@linkplain #hasRoom fits}. The caller records a refusal, if that is the consequence. */
    public boolean tryCharge(MemoryUse use, long bytes, long heldBytes) {
        boolean fits = hasRoom(use, bytes, heldBytes);
        if (fits) {
            charge(use, bytes);
        }
        return fits;
    }

    /** Returns whether work that would be lost if it were refused may exceed the budget, by up to half. */
    public boolean mayOverdraw(long bytes) {
        return usedBytes() + bytes <= limitBytes + limitBytes / 2;
    }

    /** Charges work that cannot be refused. A negative amount is a release. */
    public void charge(MemoryUse use, long bytes) {
        usedBytes.addAndGet(use.ordinal(), bytes);
    }

    public void release(MemoryUse use, long bytes) {
        usedBytes.addAndGet(use.ordinal(), -bytes);
    }

    /** Counts a request, a poll or a connection that was refused for lack of room. */
    public void recordRefusal(MemoryUse use) {
        refusals.incrementAndGet(use.ordinal());
    }

    public long refusals(MemoryUse use) {
        return refusals.get(use.ordinal());
    }
}
