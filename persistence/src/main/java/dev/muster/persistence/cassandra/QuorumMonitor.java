package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.servererrors.UnauthorizedException;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.plugin.PluginFutures;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Determines whether a quorum of replicas answers. Thread safe, provided that checks do not overlap.
 *
 * <p>The driver's view of the servers is not enough: a frozen server still counts as up, and so does one that the other
 * servers cannot reach. A check therefore reads a random key at quorum, unless a write has succeeded since
 * the previous check. After a failed request, and until a fault has ended, a node that writes probes with conditional
 * writes that change nothing. It takes three failed probes to report a fault. In a ring with more servers than
 * replicas, the random keys keep one unavailable token range from taking every node out of service for as long as it is
 * down.
 */
final class QuorumMonitor {
    private static final Logger LOG = OneLineLogger.of(QuorumMonitor.class);

    private static final String PROBE = "SELECT version FROM ${keyspace}.store WHERE name = ?";

    private static final String STATE_PROBE =
            "UPDATE ${keyspace}.state SET revision = 0 WHERE persistence_id = ? IF owner_epoch = -1";
    private static final String EVENT_PROBE =
            "UPDATE ${keyspace}.event SET highest = 0 WHERE persistence_id = ? AND ${partition} = 0 IF owner_epoch = -1";

    private record Outage(long startNanos, String description, boolean isRefusal) {}

    private final String keyspace;
    private final CassandraEventTable events;
    private final ConsistencyLevel consistency;
    private volatile boolean isWriter;
    private volatile boolean hasWritten;
    private volatile boolean hasFailed;
    private volatile boolean wasRefused;
    private volatile @Nullable Outage outage;

    QuorumMonitor(CassandraSettings settings, CassandraEventTable events) {
        this.events = events;
        this.keyspace = settings.keyspace();
        this.consistency = DriverSettings.consistencyOfFence(settings.driver());
    }

    /** Records that this is not a reader, whose role may lack the right to write. */
    void onWriteAttempt() {
        isWriter = true;
    }

    void onFailure(Throwable cause) {
        hasFailed = true;
        if (cause instanceof UnauthorizedException) {
            wasRefused = true;
        }
    }

    /** Records that a write completed, which proves that a quorum is available. */
    void onWrite() {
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
        boolean isQuorumProven = hasWritten && !wasRefused;
        boolean probesWrites = isWriter && (hasFailed || outage != null);
        hasWritten = false;
        hasFailed = false;
        wasRefused = false;
        CompletableFuture<?> answer = isQuorumProven
                ? completedFuture(true)
                : probeWithRetries(
                        () -> probesWrites ? probeWrites(session) : probe(session, PROBE, DriverSettings.PROFILE));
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

    private CompletableFuture<Boolean> probeWithRetries(Supplier<CompletableFuture<Boolean>> probe) {
        if (outage != null) {
            return probe.get();
        }
        return probe.get().exceptionallyCompose(first -> {
            CompletableFuture<Boolean> third = probe.get();
            return probe.get().exceptionallyCompose(second -> third);
        });
    }

    private CompletableFuture<Boolean> probeWrites(OpenSession session) {
        return probe(session, STATE_PROBE, DriverSettings.CONDITIONAL_PROFILE)
                .thenCombine(
                        events.run(layout ->
                                probe(session, layout.expand(EVENT_PROBE), DriverSettings.CONDITIONAL_PROFILE)),
                        (states, journal) -> true);
    }

    private CompletableFuture<Boolean> probe(OpenSession session, String cql, String profile) {
        return session.prepare(cql)
                .thenCompose(probe -> session.execute(
                        probe.bind(UUID.randomUUID().toString())
                                .setConsistencyLevel(consistency)
                                .setIdempotent(true),
                        profile))
                .thenApply(rows -> true);
    }

    /** Returns whether the current outage is a lack of permissions, which a new login may end. */
    boolean isRefused() {
        Outage current = outage;
        return current != null && current.isRefusal();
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
                CassandraFailures.noQuorumMessage(keyspace, cause),
                cause instanceof UnauthorizedException);
        outage = current;
        if (previous == null) {
            LOG.warn("{}", current.description());
        }
        return Duration.ofNanos(System.nanoTime() - current.startNanos());
    }
}
