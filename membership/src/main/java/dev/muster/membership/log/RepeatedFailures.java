package dev.muster.membership.log;

import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.slf4j.Logger;

/**
 * Keeps a repeated failure from flooding the log. The caller logs the first occurrence. This class counts the others
 * and logs their number once a minute. After a minute without one, the failure is new again.
 *
 * <p>Two failures are the same if the same activity has thrown the same class from the same place. Messages are not
 * compared, because they usually contain an id. Thread safe.
 */
public final class RepeatedFailures {
    /** How long repetitions are counted before their number is logged. */
    public static final Duration INTERVAL = Duration.ofMinutes(1);

    static final int MAX_DISTINCT_FAILURES = 50;

    private static final Logger LOG = OneLineLogger.of(RepeatedFailures.class);
    private static final int COMPARED_FRAMES = 5;
    private static final int MAX_CAUSES = 16;

    /** Stands for all failures beyond {@link #MAX_DISTINCT_FAILURES}. */
    private static final Signature OTHERS = new Signature("", "", List.of());

    private final LongSupplier nanoTime;
    private final Executor afterInterval;

    @GuardedBy("this")
    private final Map<Signature, Repetitions> recent = new HashMap<>();

    private record Signature(String activity, String className, List<StackTraceElement> frames) {
        static Signature of(String activity, Throwable failure) {
            Throwable root = failure;
            for (int depth = 0; depth < MAX_CAUSES; depth++) {
                Throwable cause = ThrowableText.causeOf(root);
                if (cause == null) {
                    break;
                }
                root = cause;
            }
            return new Signature(
                    activity,
                    root.getClass().getName(),
                    Arrays.stream(ThrowableText.stackTraceOf(root))
                            .limit(COMPARED_FRAMES)
                            .toList());
        }
    }

    private static final class Repetitions {
        long loggedAtNanos;
        long count;
        String latest = "";

        boolean isOver(long nowNanos) {
            return count == 0 && nowNanos - loggedAtNanos >= INTERVAL.toNanos();
        }
    }

    /** Creates an instance whose counts are logged by tasks that {@code afterInterval} delays by {@link #INTERVAL}. */
    public RepeatedFailures(LongSupplier nanoTime, Executor afterInterval) {
        this.nanoTime = nanoTime;
        this.afterInterval = afterInterval;
    }

    /**
     * Returns true if the caller should log the failure, and otherwise counts it.
     *
     * @param subject what has failed, such as an entity
     * @param activity a fixed text that continues the subject, such as "could not start"
     */
    public boolean isNew(String subject, String activity, Throwable failure) {
        Signature signature = Signature.of(activity, failure);
        String description = subject + " " + activity + ": [" + ThrowableText.describe(failure) + "]";
        long nowNanos = nanoTime.getAsLong();
        Repetitions counted;
        synchronized (this) {
            recent.values().removeIf(repetitions -> repetitions.isOver(nowNanos));
            Signature key = recent.size() < MAX_DISTINCT_FAILURES || recent.containsKey(signature) ? signature : OTHERS;
            counted = recent.get(key);
            if (counted == null) {
                Repetitions first = new Repetitions();
                first.loggedAtNanos = nowNanos;
                recent.put(key, first);
                return true;
            }
            counted.latest = description;
            if (++counted.count > 1) {
                return false;
            }
        }
        afterInterval.execute(() -> logCount(counted));
        return false;
    }

    private void logCount(Repetitions repetitions) {
        long count;
        String latest;
        synchronized (this) {
            count = repetitions.count;
            latest = repetitions.latest;
            repetitions.count = 0;
            repetitions.loggedAtNanos = nanoTime.getAsLong();
        }
        LOG.warn("Repetitions of a logged failure in the last minute: {}. The latest: {}", count, latest);
    }
}
