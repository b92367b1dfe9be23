package dev.muster.micrometer;

import dev.muster.sharding.observation.Recorder;
import dev.muster.sharding.observation.Step;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.DoubleStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Histograms of what entities do, by type, request and result. Ids are no tags, so there are no more of them than classes. Thread safe. */
final class StepMeters implements Recorder {
    /** Few, as each is a series for each request: 1, 2.5 and 5 from 100 µs to 50 s. */
    private static final Duration[] TIMES = LongStream.iterate(100_000, nanos -> nanos * 10)
            .limit(6)
            .flatMap(nanos -> LongStream.of(nanos, nanos * 5 / 2, nanos * 5))
            .mapToObj(Duration::ofNanos)
            .toArray(Duration[]::new);

    /** From 64 bytes to 16 MiB, each four times the one before. */
    private static final double[] SIZES =
            DoubleStream.iterate(64, bytes -> bytes * 4).limit(10).toArray();

    private final MeterRegistry registry;
    private final Map<Series, Meters> meters = new ConcurrentHashMap<>();

    private record Series(Step.Kind kind, String entityType, String request, Step.Result result) {}

    StepMeters(MeterRegistry registry) {
        this.registry = registry;
    }

    @Override
    public void record(Step step, Step.Result result, long nanos, int bytes, int weight) {
        Series series = new Series(step.kind(), step.entityType(), step.request(), result);
        Meters known = meters.get(series);
        (known == null ? meters.computeIfAbsent(series, Meters::new) : known).record(nanos, bytes, weight);
    }

    private static String what(Step.Kind kind) {
        return switch (kind) {
            case ASK -> "asks of this node, until their answers";
            case HANDLE -> "requests that entities on this node handle, with their writes";
            case PERSIST -> "writes of entities";
            case RECOVER -> "recoveries of entities from the store";
            case HAND_OFF -> "hand-offs of shards from this node";
            case TELL, PIPE -> throw new AssertionError(kind + " is not timed");
        };
    }

    /** Those of one series. */
    private final class Meters {
        private final String name;
        private final String what;
        private final Tags tags;
        private final Counter count;
        private final Timer time;
        /** Null until something had a size; two threads that register it get the same one. */
        private volatile @Nullable DistributionSummary size;

        Meters(Series series) {
            Tags common = Tags.of(
                    "type", series.entityType(), "result", series.result().label());
            this.name = "muster." + series.kind().label();
            this.what = what(series.kind());
            this.tags = series.request().isEmpty() ? common : common.and("request", series.request());
            this.count = Counter.builder(name)
                    .description("The number of " + what + ".")
                    .tags(tags)
                    .register(registry);
            this.time = Timer.builder(name + ".duration")
                    .description("The time of " + what + ".")
                    .tags(tags)
                    .serviceLevelObjectives(TIMES)
                    .register(registry);
        }

        void record(long nanos, int bytes, int weight) {
            count.increment(weight);
            time.record(nanos, TimeUnit.NANOSECONDS);
            if (bytes != NO_SIZE) {
                size().record(bytes);
            }
        }

        private DistributionSummary size() {
            DistributionSummary present = size;
            if (present == null) {
                present = DistributionSummary.builder(name + ".size")
                        .description("What was encoded for " + what + ".")
                        .baseUnit("bytes")
                        .tags(tags)
                        .serviceLevelObjectives(SIZES)
                        .register(registry);
                size = present;
            }
            return present;
        }
    }
}
