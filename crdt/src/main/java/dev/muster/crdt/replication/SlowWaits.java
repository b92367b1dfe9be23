package dev.muster.crdt.replication;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Warns of waits that take long. It surveys the current waits at an interval, and reports those that it has seen
 * before. Not thread safe; only the replicator uses it.
 */
final class SlowWaits {
    private static final Duration SURVEY_INTERVAL = Duration.ofSeconds(5);
    /** A wait is first reported when it has been seen this many times before, and then ever more rarely. */
    private static final int SURVEYS_BEFORE_WARNING = 2;

    private final Consumer<String> warnings;
    private final SortedSet<String> messages = new TreeSet<>();
    private Map<Object, Integer> earlierCounts = new HashMap<>();
    private Map<Object, Integer> counts = new HashMap<>();
    private long nextSurveyNanos;
    private boolean hasSurveyed;

    SlowWaits(Consumer<String> warnings) {
        this.warnings = warnings;
    }

    /** Runs the survey if one is due. The survey calls {@link #add} for each current wait. */
    void tick(long nowNanos, Consumer<SlowWaits> survey) {
        if (hasSurveyed && nowNanos - nextSurveyNanos < 0) {
            return;
        }
        hasSurveyed = true;
        nextSurveyNanos = nowNanos + SURVEY_INTERVAL.toNanos();
        earlierCounts = counts;
        counts = new HashMap<>();
        survey.accept(this);
        messages.forEach(warnings);
        messages.clear();
    }

    /**
     * Notes a current wait.
     *
     * @param key identifies the wait across surveys
     * @param what completes the sentence "This node waits for"
     */
    void add(Object key, String what) {
        int count = earlierCounts.getOrDefault(key, -1) + 1;
        counts.put(key, count);
        if (count >= SURVEYS_BEFORE_WARNING && Integer.bitCount(count) == 1) {
            messages.add("This node has waited at least " + count * SURVEY_INTERVAL.toSeconds() + " s for " + what);
        }
    }
}
