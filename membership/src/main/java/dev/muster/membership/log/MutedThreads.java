package dev.muster.membership.log;

import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;

/** Lets a test kit discard what Muster logs on the kit's own thread, whatever the logging backend. */
public final class MutedThreads {
    /** Marks a warning that is logged only once in a JVM, and that muting would therefore hide for good. */
    public static final Marker NEVER_MUTED = MarkerFactory.getDetachedMarker("muster-never-muted");

    private static final ThreadLocal<Boolean> IS_MUTED = ThreadLocal.withInitial(() -> false);

    private MutedThreads() {}

    /** Mutes the calling thread, and returns the action with which the same thread restores its previous state. */
    public static Runnable muteCurrent() {
        boolean wasMuted = IS_MUTED.get();
        IS_MUTED.set(true);
        return () -> IS_MUTED.set(wasMuted);
    }

    static boolean discards(@Nullable Marker marker) {
        return IS_MUTED.get() && !NEVER_MUTED.equals(marker);
    }
}
