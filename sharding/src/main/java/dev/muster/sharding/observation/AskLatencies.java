package dev.muster.sharding.observation;

import dev.muster.sharding.codec.PerSystem;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/** How long the latest asks of this node took. They are timed only while somebody wants to know, and for half a minute after that. Thread safe. */
public final class AskLatencies implements Extension {
    private static final PerSystem<AskLatencies> ID = new PerSystem<>(system -> new AskLatencies(Observers.of(system)));
    private static final long WANTED_NANOS = Duration.ofSeconds(30).toNanos();
    private static final long RECENT_NANOS = Duration.ofSeconds(10).toNanos();
    private static final int KEPT = 1024;

    private final Observers observers;
    private final Recorder recorder = this::record;
    private final Map<String, Latest> byType = new ConcurrentHashMap<>();
    private volatile long wantedNanos;
    private boolean isRecording;

    /** Of up to 1024 asks in the last ten seconds. */
    public record Latency(Duration median, Duration p99) {}

    AskLatencies(Observers observers) {
        this.observers = observers;
    }

    /** Those of an actor system. */
    public static AskLatencies of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** By entity type, without those that nobody has asked of late; so it is empty at first. */
    public synchronized SortedMap<String, Latency> byType() {
        long nowNanos = System.nanoTime();
        wantedNanos = nowNanos;
        if (!isRecording) {
            isRecording = true;
            observers.add(recorder);
        }
        SortedMap<String, Latency> latencies = new TreeMap<>();
        byType.forEach((type, latest) -> {
            long[] times = latest.since(nowNanos - RECENT_NANOS);
            if (times.length > 0) {
                Arrays.sort(times);
                latencies.put(type, new Latency(percentile(times, 50), percentile(times, 99)));
            }
        });
        return latencies;
    }

    private static Duration percentile(long[] sorted, int percent) {
        return Duration.ofNanos(sorted[(sorted.length * percent + 99) / 100 - 1]);
    }

    @SuppressWarnings("UnusedVariable") // what a recorder is given
    private void record(Step step, Step.Result result, long nanos, int bytes, int weight) {
        long nowNanos = System.nanoTime();
        if (nowNanos - wantedNanos > WANTED_NANOS) {
            rest();
        } else if (step.kind() == Step.Kind.ASK) {
            byType.computeIfAbsent(step.entityType(), type -> new Latest()).add(nowNanos, nanos);
        }
    }

    private synchronized void rest() {
        isRecording = false;
        observers.remove(recorder);
        byType.clear();
    }

    /** A ring of times, and when each ended. */
    private static final class Latest {
        private final long[] endedNanos = new long[KEPT];
        private final long[] tookNanos = new long[KEPT];
        private long count;

        synchronized void add(long nowNanos, long nanos) {
            int place = (int) (count++ % KEPT);
            endedNanos[place] = nowNanos;
            tookNanos[place] = nanos;
        }

        synchronized long[] since(long fromNanos) {
            long[] recent = new long[KEPT];
            int found = 0;
            for (int place = 0; place < Math.min(count, KEPT); place++) {
                if (endedNanos[place] - fromNanos >= 0) {
                    recent[found++] = tookNanos[place];
                }
            }
            return Arrays.copyOf(recent, found);
        }
    }
}
