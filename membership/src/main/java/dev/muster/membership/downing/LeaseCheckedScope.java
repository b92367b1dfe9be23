package dev.muster.membership.downing;

import java.util.function.Supplier;

/**
 * Marks a read of Pekko's removal margin as made for code that checks the node lease, and so needs no margin. Pekko
 * reads the margin in constructors, with no argument that would identify the caller.
 */
public final class LeaseCheckedScope {
    private static final ThreadLocal<Boolean> IS_ACTIVE = ThreadLocal.withInitial(() -> false);

    private LeaseCheckedScope() {}

    /** Runs {@code reader}, which must read the margin on this thread. */
    public static <T> T call(Supplier<T> reader) {
        IS_ACTIVE.set(true);
        try {
            return reader.get();
        } finally {
            IS_ACTIVE.remove();
        }
    }

    public static boolean isActive() {
        return IS_ACTIVE.get();
    }
}
