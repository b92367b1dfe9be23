package dev.muster.membership.log;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/**
 * Ends the MDC entries that user code leaves on a shared thread, where they would label the logs of other users. With
 * Logback, neither method allocates on a thread that has no entries.
 */
public final class MdcSnapshots {
    private MdcSnapshots() {}

    public static @Nullable Map<String, String> take() {
        return MDC.getCopyOfContextMap();
    }

    public static void restore(@Nullable Map<String, String> snapshot) {
        if (snapshot != null && !snapshot.isEmpty()) {
            MDC.setContextMap(snapshot);
        } else if (take() != null) { // Clearing removes thread-locals, which the next call would allocate again.
            MDC.clear();
        }
    }
}
