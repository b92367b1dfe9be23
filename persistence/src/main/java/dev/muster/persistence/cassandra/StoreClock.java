package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.datastax.oss.driver.api.core.servererrors.QueryValidationException;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.persistence.cassandra.index.AsyncClock;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.persistence.plugin.PluginFutures;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/**
 * A clock that follows the time of the Cassandra servers. The event index uses it so that one node's wrong clock
 * affects no other node.
 *
 * <p>It takes the median of three measurements (Cristian's algorithm) and then advances with the monotonic clock, so a
 * jump of the node's wall clock has no effect either. While the store is in use, it measures again once a minute.
 * Thread safe.
 */
final class StoreClock implements AsyncClock, Extension {
    private static final Logger LOG = OneLineLogger.of(StoreClock.class);
    private static final PerSystemExtensionId<StoreClock> ID = new PerSystemExtensionId<>(system -> new StoreClock(
            CassandraSession.of(system), AsyncClock.system(NodeThreads.of(system)), JournalMetrics.of(system)));
    private static final String NOW = "SELECT toUnixTimestamp(now()) FROM system.local";
    private static final int SAMPLE_COUNT = 3;
    private static final long REFRESH_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * The largest measured clock skew that is treated as zero. Within this distance of the servers, the node's own
     * clock is more precise than the measurement.
     */
    private static final long TOLERANCE_MILLIS = 500;

    private static final long MIN_REPORTED_SKEW_MILLIS = 2000;

    private final CassandraSession session;
    private final AsyncClock local;
    private final JournalMetrics metrics;

    /** The offset to add to this node's monotonic clock to get the servers' time. */
    private volatile long offsetMillis;

    private volatile boolean isMeasured;
    private volatile long measuredNanos;

    @GuardedBy("this")
    private CompletableFuture<Boolean> measurement = completedFuture(true);

    @GuardedBy("this")
    private boolean isSkewReported;

    /** How far the node's wall clock is ahead of one server, give or take {@code errorMillis}. */
    private record SkewSample(long skewMillis, long errorMillis) {}

    StoreClock(CassandraSession session, AsyncClock local, JournalMetrics metrics) {
        this.session = session;
        this.local = local;
        this.metrics = metrics;
        this.offsetMillis = local.millis() - monotonicMillis();
    }

    static StoreClock of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Completes once the skew has been measured. Until then, {@link #millis} returns the node's own time. */
    CompletableFuture<Boolean> whenMeasured() {
        return isMeasured ? completedFuture(true) : measureSkewOrFail();
    }

    @Override
    public long millis() {
        if (isMeasured && local.nanos() - measuredNanos >= REFRESH_NANOS) {
            measuredNanos = local.nanos();
            // If the measurement fails, the previous offset stays in effect.
            CompletableFuture<Boolean> unused = measureSkewOrFail();
        }
        return monotonicMillis() + offsetMillis;
    }

    @Override
    public long nanos() {
        return local.nanos();
    }

    @Override
    public CompletableFuture<Boolean> completeAfter(Duration delay) {
        return local.completeAfter(delay);
    }

    private synchronized CompletableFuture<Boolean> measureSkewOrFail() {
        if (measurement.isDone()) {
            List<CompletableFuture<SkewSample>> samples =
                    Stream.generate(this::sampleSkew).limit(SAMPLE_COUNT).toList();
            measurement = CompletableFuture.allOf(samples.toArray(CompletableFuture[]::new))
                    .thenApply(all -> adjustClockForSkew(samples.stream()
                            .map(CompletableFuture::join)
                            .sorted(Comparator.comparingLong(SkewSample::skewMillis))
                            .toList()
                            .get(SAMPLE_COUNT / 2)));
        }
        return measurement;
    }

    private CompletableFuture<SkewSample> sampleSkew() {
        return session.bind(NOW)
                .thenCompose(query -> {
                    long sentNanos = local.nanos();
                    return session.execute(query).thenApply(rows -> {
                        long errorMillis = TimeUnit.NANOSECONDS.toMillis(local.nanos() - sentNanos) / 2;
                        long serverMillis = Objects.requireNonNull(rows.one()).getLong(0) + errorMillis;
                        return new SkewSample(local.millis() - serverMillis, errorMillis);
                    });
                })
                .exceptionallyCompose(failure -> PluginFutures.unwrap(failure) instanceof QueryValidationException
                        // A Cassandra-compatible database may lack the now() function.
                        ? completedFuture(new SkewSample(0, 0))
                        : failedFuture(failure));
    }

    private synchronized boolean adjustClockForSkew(SkewSample median) {
        long minSkewMillis = Math.abs(median.skewMillis()) - median.errorMillis();
        long skewMillis = minSkewMillis <= TOLERANCE_MILLIS ? 0 : median.skewMillis();
        offsetMillis = local.millis() - skewMillis - monotonicMillis();
        measuredNanos = local.nanos();
        isMeasured = true;
        metrics.recordClockSkew(Duration.ofMillis(skewMillis));
        boolean isSkewed = minSkewMillis >= MIN_REPORTED_SKEW_MILLIS;
        if (isSkewed && !isSkewReported) {
            LOG.warn(
                    "The clock of this node is {} s {} the Cassandra servers. The event index uses the servers' time, but"
                            + " now() and the reminders of entities on this node are off by as much. Check NTP",
                    Math.round(Math.abs(skewMillis) / 1000.0),
                    skewMillis > 0 ? "ahead of" : "behind");
        }
        isSkewReported = isSkewed;
        if (isSkewed) { // A node that is not ready may get no traffic, and must still notice a corrected clock.
            CompletableFuture<?> unused =
                    local.completeAfter(Duration.ofNanos(REFRESH_NANOS)).thenRun(this::millis);
        }
        return true;
    }

    private long monotonicMillis() {
        return Math.floorDiv(local.nanos(), 1_000_000);
    }
}
