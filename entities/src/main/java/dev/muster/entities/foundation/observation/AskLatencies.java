package dev.muster.entities.foundation.observation;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * Tracks the latency percentiles of this node's recent asks. To avoid overhead, recording starts with the first query
 * and stops 30 seconds after the last one. Thread safe.
 */
public final class AskLatencies implements Extension {
    private static final PerSystemExtensionId<AskLatencies> ID =
            new PerSystemExtensionId<>(system -> new AskLatencies(Observers.of(system)));
    private static final long IDLE_TIMEOUT_NANOS = Duration.ofSeconds(30).toNanos();
    private static final long WINDOW_NANOS = Duration.ofSeconds(10).toNanos();
    private static final int MAX_SAMPLES = 1024;

    private final Observers observers;
    private final StepRecorder recorder = this::record;
    private final Map<String, SampleRing> samplesByType = new ConcurrentHashMap<>();
    private volatile long lastQueryNanos;

    @GuardedBy("this")
    private boolean isRecording;

    /** The latency percentiles of up to 1024 asks in the last ten seconds. */
    public record LatencyPercentiles(Duration median, Duration p99) {}

    AskLatencies(Observers observers) {
        this.observers = observers;
    }

    public static AskLatencies of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /**
     * Returns the percentiles of each entity type that has had recent asks, and starts recording if necessary. The
     * first call therefore returns an empty map.
     */
    public synchronized SortedMap<String, LatencyPercentiles> latenciesByType() {
        long nowNanos = System.nanoTime();
        lastQueryNanos = nowNanos;
        if (!isRecording) {
            isRecording = true;
            observers.addRecorder(recorder);
        }
        SortedMap<String, LatencyPercentiles> latencies = new TreeMap<>();
        samplesByType.forEach((type, samples) -> {
            long[] durationsNanos = samples.durationsSince(nowNanos - WINDOW_NANOS);
            if (durationsNanos.length > 0) {
                Arrays.sort(durationsNanos);
                latencies.put(
                        type, new LatencyPercentiles(percentile(durationsNanos, 50), percentile(durationsNanos, 99)));
            }
        });
        return latencies;
    }

    private static Duration percentile(long[] sorted, int percent) {
        return Duration.ofNanos(sorted[(sorted.length * percent + 99) / 100 - 1]);
    }

    @SuppressWarnings("UnusedVariable") // The signature is dictated by the recorder interface.
    private void record(EntityStep step, EntityStep.Result result, long durationNanos, int bytes, int weight) {
        long nowNanos = System.nanoTime();
        if (nowNanos - lastQueryNanos > IDLE_TIMEOUT_NANOS) {
            stopRecording();
        } else if (step.kind() == EntityStep.Kind.ASK) {
            samplesByType
                    .computeIfAbsent(step.entityType(), type -> new SampleRing())
                    .add(nowNanos, durationNanos);
        }
    }

    private synchronized void stopRecording() {
        isRecording = false;
        observers.removeRecorder(recorder);
        samplesByType.clear();
    }

    /** A ring buffer of ask durations and their end times. */
    private static final class SampleRing {
        private final long[] endTimesNanos = new long[MAX_SAMPLES];
        private final long[] durationsNanos = new long[MAX_SAMPLES];

        @GuardedBy("this")
        private long count;

        synchronized void add(long nowNanos, long durationNanos) {
            int index = (int) (count++ % MAX_SAMPLES);
            endTimesNanos[index] = nowNanos;
            durationsNanos[index] = durationNanos;
        }

        synchronized long[] durationsSince(long fromNanos) {
            long[] recent = new long[MAX_SAMPLES];
            int foundCount = 0;
            for (int index = 0; index < Math.min(count, MAX_SAMPLES); index++) {
                if (endTimesNanos[index] - fromNanos >= 0) {
                    recent[foundCount++] = durationsNanos[index];
                }
            }
            return Arrays.copyOf(recent, foundCount);
        }
    }
}
