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

/** Asks entities every 50 ms, until each has answered that it lives anew. */
final class ReactivationPoller implements AutoCloseable {
    private static final long POLL_INTERVAL_MILLIS = 50;
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(1);

    private final List<PolledEntity> polledEntities = new ArrayList<>();
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();

    /**
     * The first answer of an entity's new life.
     *
     * @param activatedNanos when it came into memory
     * @param repliedNanos when its answer was here
     */
    record Reactivation(long activatedNanos, long repliedNanos) {}

    private record PolledEntity(
            TargetEntity target, long originalActivationNanos, CompletableFuture<Reactivation> reactivation) {
        void poll() {
            if (!reactivation.isDone()) {
                target.askActivationNanos(ASK_TIMEOUT)
                        .whenCompleteAsync((reply, failure) -> onReply(reply), TargetEntity.DIRECT_EXECUTOR);
            }
        }

        private void onReply(Object reply) {
            if (reply instanceof Long activatedNanos && activatedNanos != originalActivationNanos) {
                reactivation.complete(new Reactivation(activatedNanos, System.nanoTime()));
            }
        }
    }

    /** Begins to ask {@code targets}, which all live. */
    ReactivationPoller(List<TargetEntity> targets) throws Exception {
        List<CompletionStage<?>> activationTimes = new ArrayList<>();
        targets.forEach(target -> activationTimes.add(target.askActivationNanos(ASK_TIMEOUT)));
        for (int index = 0; index < targets.size(); index++) {
            long activationNanos =
                    (long) activationTimes.get(index).toCompletableFuture().get();
            polledEntities.add(new PolledEntity(targets.get(index), activationNanos, new CompletableFuture<>()));
        }
        var unused = scheduler.scheduleAtFixedRate(
                () -> polledEntities.forEach(PolledEntity::poll), 0, POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Waits for all answers. */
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
