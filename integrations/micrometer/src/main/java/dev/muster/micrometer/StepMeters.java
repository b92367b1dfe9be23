package dev.muster.micrometer;

import dev.muster.entities.foundation.observation.EntityStep;
import dev.muster.entities.foundation.observation.StepRecorder;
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

/**
 * Records counters and histograms of entity operations by entity type, request class and result. Entity ids are never
 * used as tags, so the number of classes bounds the cardinality. Thread safe.
 */
final class StepMeters implements StepRecorder {
    /**
     * Bucket boundaries from 100 µs to 50 s, at 1, 2.5 and 5 times each power of ten. They are coarse because each
     * bucket adds a series for every request class.
     */
    private static final Duration[] DURATION_BUCKETS = LongStream.iterate(100_000, durationNanos -> durationNanos * 10)
            .limit(6)
            .flatMap(durationNanos -> LongStream.of(durationNanos, durationNanos * 5 / 2, durationNanos * 5))
            .mapToObj(Duration::ofNanos)
            .toArray(Duration[]::new);

    /** Bucket boundaries from 64 bytes to 16 MiB, growing by a factor of four. */
    private static final double[] SIZE_BUCKETS =
            DoubleStream.iterate(64, sizeBytes -> sizeBytes * 4).limit(10).toArray();

    private final MeterRegistry registry;
    private final Map<Series, SeriesMeters> meters = new ConcurrentHashMap<>();

    private record Series(EntityStep.Kind kind, String entityType, String request, EntityStep.Result result) {}

    StepMeters(MeterRegistry registry) {
        this.registry = registry;
    }

    @Override
    public void record(EntityStep step, EntityStep.Result result, long durationNanos, int sizeBytes, int sampleWeight) {
        Series series = new Series(step.kind(), step.entityType(), step.requestName(), result);
        SeriesMeters existing = meters.get(series);
        (existing == null ? meters.computeIfAbsent(series, SeriesMeters::new) : existing)
                .record(durationNanos, sizeBytes, sampleWeight);
    }

    private static String describe(EntityStep.Kind kind) {
        return switch (kind) {
            case ASK -> "asks sent from this node, measured until the reply";
            case HANDLE -> "requests handled by entities on this node, including their writes";
            case PERSIST -> "entity writes";
            case RECOVER -> "entity recoveries from the store";
            case HAND_OFF -> "shard hand-offs from this node";
            case TELL, PIPE -> throw new AssertionError(kind + " is not timed");
        };
    }

    /** The counter, timer and size histogram of one series. */
    private final class SeriesMeters {
        private final String name;
        private final String description;
        private final Tags tags;
        private final Counter count;
        private final Timer timer;
        /**
         * Null until the first size is recorded. Racing threads are harmless, because the registry returns the same
         * meter to both.
         */
        private volatile @Nullable DistributionSummary size;

        SeriesMeters(Series series) {
            Tags commonTags = Tags.of(
                    "type", series.entityType(), "result", series.result().label());
            this.name = "muster." + series.kind().label();
            this.description = describe(series.kind());
            this.tags = series.request().isEmpty() ? commonTags : commonTags.and("request", series.request());
            this.count = Counter.builder(name)
                    .description("The number of " + description + ".")
                    .tags(tags)
                    .register(registry);
            this.timer = Timer.builder(name + ".duration")
                    .description("The duration of " + description + ".")
                    .tags(tags)
                    .serviceLevelObjectives(DURATION_BUCKETS)
                    .register(registry);
        }

        void record(long durationNanos, int sizeBytes, int sampleWeight) {
            count.increment(sampleWeight);
            timer.record(durationNanos, TimeUnit.NANOSECONDS);
            if (sizeBytes != NO_SIZE) {
                getOrCreateSizeSummary().record(sizeBytes);
            }
        }

        private DistributionSummary getOrCreateSizeSummary() {
            DistributionSummary summary = size;
            if (summary == null) {
                summary = DistributionSummary.builder(name + ".size")
                        .description("The serialized size of " + description + ".")
                        .baseUnit("bytes")
                        .tags(tags)
                        .serviceLevelObjectives(SIZE_BUCKETS)
                        .register(registry);
                size = summary;
            }
            return summary;
        }
    }
}
