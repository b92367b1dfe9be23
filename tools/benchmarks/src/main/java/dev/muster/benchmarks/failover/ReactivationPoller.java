package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.TargetEntity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Asks each entity for its activation time every 50 ms, until the reply shows that it has been activated again. */
final class ReactivationPoller implements AutoCloseable {
    private static final long POLL_INTERVAL_MILLIS = 50;
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(1);

    private final List<PolledEntity> polledEntities = new ArrayList<>();
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();

    /**
     * The first reply from a new activation of an entity.
     *
     * @param activatedNanos when the entity was activated
     * @param repliedNanos when the reply arrived at this node
     */
    record Reactivation(long activatedNanos, long repliedNanos) {}

    private record PolledEntity(
            TargetEntity target, long originalActivationNanos, CompletableFuture<Reactivation> reactivation) {
        void poll() {
            if (!reactivation.isDone()) {
                target.askActivatedAtNanos(ASK_TIMEOUT)
                        .whenCompleteAsync((reply, failure) -> onReply(reply), TargetEntity.DIRECT_EXECUTOR);
            }
        }

        private void onReply(Object reply) {
            if (reply instanceof Long activatedNanos && activatedNanos != originalActivationNanos) {
                reactivation.complete(new Reactivation(activatedNanos, System.nanoTime()));
            }
        }
    }

    /** Reads the current activation time of each target and starts polling. All targets must be reachable. */
    ReactivationPoller(List<TargetEntity> targets) throws Exception {
        List<CompletionStage<?>> activationTimes = new ArrayList<>();
        targets.forEach(target -> activationTimes.add(target.askActivatedAtNanos(ASK_TIMEOUT)));
        for (int index = 0; index < targets.size(); index++) {
            long activationNanos =
                    (long) activationTimes.get(index).toCompletableFuture().get();
            polledEntities.add(new PolledEntity(targets.get(index), activationNanos, new CompletableFuture<>()));
        }
        var unused = scheduler.scheduleAtFixedRate(
                () -> polledEntities.forEach(PolledEntity::poll), 0, POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Waits until every entity has replied from a new activation. */
    List<Reactivation> awaitReactivations(Duration timeout) throws Exception {
        List<Reactivation> reactivations = new ArrayList<>();
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        for (PolledEntity polled : polledEntities) {
            reactivations.add(
                    polled.reactivation().get(Math.max(1, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS));
        }
        return reactivations;
    }

    @Override
    public void close() {
        scheduler.shutdownNow();
    }
}
