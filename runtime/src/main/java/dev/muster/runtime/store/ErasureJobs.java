package dev.muster.runtime.store;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Runs a node's {@link ErasureFinisher} and {@link LeftoverSweep} in the background. Thread safe. */
public final class ErasureJobs implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(ErasureJobs.class);

    /** Keeps the sweep away from the store while a new node recovers its entities. */
    private static final Duration FIRST_SWEEP_DELAY = Duration.ofSeconds(10);

    private final ClassicActorSystemProvider system;
    private volatile @Nullable ErasureFinisher finisher;
    private volatile boolean isClosed;

    public ErasureJobs(ClassicActorSystemProvider system) {
        this.system = system;
    }

    /** Starts the jobs. Call this once, on a node that has a store and has joined its cluster. */
    public void start() {
        DatabaseStore store = NodeStore.open(system);
        ErasureFinisher started = new ErasureFinisher(store.erasures());
        finisher = started;
        repeat("list the unfinished erasures", Duration.ZERO, false, started::runRound);
        LeftoverSweep sweep = new LeftoverSweep(store.erasures(), store.states(), Clock.systemUTC());
        repeat(
                "sweep the store for leftovers of erasures",
                FIRST_SWEEP_DELAY,
                false,
                () -> isOldestHost() ? sweep.step() : CompletableFuture.completedFuture(ErasureFinisher.POLL_INTERVAL));
    }

    /** Returns how many erasures this node's last attempt could not finish. */
    public int failedCount() {
        ErasureFinisher started = finisher;
        return started == null ? 0 : started.failedCount();
    }

    @Override
    public void close() {
        isClosed = true;
    }

    private boolean isOldestHost() {
        Cluster cluster = Cluster.get(system);
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> !ReleaseRoles.hostsNothing(member.getRoles()))
                .min(Member.ageOrdering())
                .filter(oldest -> oldest.uniqueAddress().equals(cluster.selfUniqueAddress()))
                .isPresent();
    }

    /** Runs a job after a delay, and again after each delay that it returns. Logs the first of a series of failures. */
    private void repeat(String purpose, Duration delay, boolean isFailing, Supplier<CompletableFuture<Duration>> job) {
        NodeThreads.of(system).delayedUnlessClosed(delay).execute(() -> {
            if (!isClosed) {
                Future<?> unused = CompletableFuture.completedFuture(true)
                        .thenCompose(due -> job.get())
                        .whenComplete((next, failure) -> {
                            if (failure != null && !isFailing && !isClosed) {
                                LOG.warn("Failed to {}; retrying: {}", purpose, messageOf(failure));
                            }
                            repeat(purpose, failure == null ? next : Backoff.MAX_STORE_DELAY, failure != null, job);
                        });
            }
        });
    }

    static String messageOf(Throwable failure) {
        return String.valueOf(unwrap(failure).getMessage());
    }

    static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
