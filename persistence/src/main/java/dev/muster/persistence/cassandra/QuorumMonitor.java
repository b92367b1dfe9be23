package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.plugin.PluginFutures;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Determines whether a quorum of replicas answers. Thread safe, provided that checks do not overlap.
 *
 * <p>The driver's view of the servers is not enough: a frozen server still counts as up, and so does one that the other
 * servers cannot reach. A check therefore reads a random key at quorum, unless a conditional write has succeeded since
 * the previous check. It takes three failed reads to report a fault. In a ring with more servers than replicas, the
 * random keys keep one unavailable token range from taking every node out of service for as long as it is down.
 */
final class QuorumMonitor {
    private static final Logger LOG = OneLineLogger.of(QuorumMonitor.class);

    private static final String PROBE = "SELECT version FROM ${keyspace}.store WHERE name = ?";

    private record Outage(long startNanos, String description) {}

    private final String keyspace;
    private final ConsistencyLevel consistency;
    private volatile boolean hasWritten;
    private volatile @Nullable Outage outage;

    QuorumMonitor(CassandraSettings settings) {
        this.keyspace = settings.keyspace();
        this.consistency = DriverSettings.consistencyForQuorumProbe(settings.driver());
    }

    /** Records that a conditional write completed, which proves that a quorum is available. */
    void onConditionalWrite() {
        hasWritten = true;
    }

    /** Returns the cause and remedy of the current outage, if there is one. */
    Optional<String> describeCurrentOutage() {
        return Optional.ofNullable(outage).map(Outage::description);
    }

    /**
     * Checks whether a quorum of replicas answers, and records the start or end of an outage. Completes with the
     * duration of the current outage, which is zero if there is none.
     */
    CompletableFuture<Duration> checkAndGetOutageDuration(OpenSession session) {
        boolean isQuorumProven = hasWritten;
        hasWritten = false;
        CompletableFuture<?> answer = isQuorumProven ? completedFuture(true) : readAtQuorumWithRetriesOrFail(session);
        return answer.handle((rows, failure) -> {
            if (failure == null) {
                onQuorumAvailable();
                return Duration.ZERO;
            }
            return session.session().isClosed()
                    ? Duration.ZERO
                    : recordOutageAndGetDuration(PluginFutures.unwrap(failure));
        });
    }

    private CompletableFuture<Boolean> readAtQuorumWithRetriesOrFail(OpenSession session) {
        if (outage != null) {
            return readAtQuorumOrFail(session);
        }
        return readAtQuorumOrFail(session).exceptionallyCompose(first -> {
            CompletableFuture<Boolean> third = readAtQuorumOrFail(session);
            return readAtQuorumOrFail(session).exceptionallyCompose(second -> third);
        });
    }

    private CompletableFuture<Boolean> readAtQuorumOrFail(OpenSession session) {
        return session.prepare(PROBE)
                .thenCompose(probe -> session.execute(
                        probe.bind(UUID.randomUUID().toString())
                                .setConsistencyLevel(consistency)
                                .setIdempotent(true),
                        DriverSettings.PROFILE))
                .thenApply(rows -> true);
    }

    /** Ends the current outage, if there is one. */
    void onQuorumAvailable() {
        if (outage != null) {
            outage = null;
            LOG.info("A quorum of the keyspace [{}] is available again", keyspace);
        }
    }

    private Duration recordOutageAndGetDuration(Throwable cause) {
        Outage previous = outage;
        Outage current = new Outage(
                previous == null ? System.nanoTime() : previous.startNanos(),
                CassandraFailures.noQuorumMessage(keyspace, cause));
        outage = current;
        if (previous == null) {
            LOG.warn("{}", current.description());
        }
        return Duration.ofNanos(System.nanoTime() - current.startNanos());
    }
}
