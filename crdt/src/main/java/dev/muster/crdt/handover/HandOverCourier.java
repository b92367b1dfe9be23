package dev.muster.crdt.handover;

import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.ScheduledTask;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Looks for the hand-overs of stopped nodes, posts them to the member that merges them, and deletes them once their
 * writes are safe. It looks when this node is up, and with growing pauses after a member has gone, because a downed
 * node may take a while to stop. Thread safe.
 */
public final class HandOverCourier implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(HandOverCourier.class);
    private static final int MAX_DOUBLINGS = 6;
    private static final Backoff PAUSES = Backoff.doubling(Duration.ofSeconds(1).toNanos(), MAX_DOUBLINGS);

    /** About ten minutes. */
    private static final int LOOKS_AFTER_DEPARTURE = 15;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final int MAX_POLLS = 200;

    private final HandOverPlaces places;
    private final CrdtStore store;
    private final DurableKeyPrefixes durablePrefixes;
    private final BooleanSupplier awaitSafe;
    private final NodeThreads threads;
    private final Executor executor;
    private final Set<String> reportedProblems = ConcurrentHashMap.newKeySet();

    @GuardedBy("this")
    private @Nullable ScheduledTask nextLook;

    @GuardedBy("this")
    private int lookCount;

    @GuardedBy("this")
    private int remainingLooks;

    @GuardedBy("this")
    private boolean isUp;

    @GuardedBy("this")
    private boolean isClosed;

    /**
     * Creates a courier that waits for {@link #onSelfUp}.
     *
     * @param awaitSafe blocks until all members and the log have this node's data, and returns false after a timeout
     */
    public HandOverCourier(
            HandOverPlaces places,
            CrdtStore store,
            DurableKeyPrefixes durablePrefixes,
            BooleanSupplier awaitSafe,
            NodeThreads threads) {
        this.places = places;
        this.store = store;
        this.durablePrefixes = durablePrefixes;
        this.awaitSafe = awaitSafe;
        this.threads = threads;
        this.executor = threads.newElasticPool(threads.named("muster-crdt-courier"), 1);
    }

    public synchronized void onSelfUp() {
        isUp = true;
        restart(Math.max(1, remainingLooks));
    }

    public synchronized void onMemberRemoved() {
        restart(LOOKS_AFTER_DEPARTURE);
    }

    private synchronized void restart(int looks) {
        lookCount = 0;
        remainingLooks = looks;
        scheduleLook();
    }

    private synchronized void scheduleLook() {
        if (nextLook != null) {
            nextLook.cancel();
        }
        if (isUp && !isClosed && remainingLooks > 0 && !places.all().isEmpty()) {
            // The members look at different times, so that usually only one of them posts a hand-over.
            long pauseNanos = PAUSES.delayNanos(++lookCount);
            nextLook = threads.schedule(
                    Duration.ofNanos(ThreadLocalRandom.current().nextLong(pauseNanos / 2, pauseNanos * 3 / 2)),
                    executor,
                    this::look);
        }
    }

    private void look() {
        boolean isUnfinished = false;
        for (HandOverPlace place : places.all()) {
            try {
                for (HandOverPlace.Batch batch : place.read()) {
                    isUnfinished |= !deliver(place, batch);
                }
            } catch (IOException | RuntimeException failure) {
                isUnfinished = true;
                logFailedLook(place, failure);
            }
        }
        onLooked(isUnfinished);
    }

    private synchronized void onLooked(boolean isUnfinished) {
        remainingLooks = Math.max(remainingLooks - 1, isUnfinished ? 1 : 0);
        scheduleLook();
    }

    /** Returns whether nothing is left to do for the batch. */
    private boolean deliver(HandOverPlace place, HandOverPlace.Batch batch) throws IOException {
        List<String> problems = new ArrayList<>();
        if (!post(HandOver.fromChunks(batch.chunks(), problems::add)).isEmpty()) {
            return false;
        }
        if (!problems.isEmpty()) {
            if (reportedProblems.add(place.description())) {
                LOG.warn(
                        "A hand-over of replicated writes in {} is corrupt or from a later release, and stays there: [{}]",
                        place.description(),
                        problems.get(0));
            }
            return true;
        }
        if (!awaitSafe.getAsBoolean()) {
            return false;
        }
        batch.deletion().run();
        return true;
    }

    /** Posts the hand-overs that are not merged yet, and returns them. */
    private List<HandOver> post(List<HandOver> found) {
        List<HandOver> missing = found.stream()
                .map(handOver -> isOfThisCluster(handOver) ? handOver : handOver.durablePart(durablePrefixes))
                .filter(handOver -> !handOver.isMergedInto(store))
                .toList();
        missing.forEach(handOver -> handOver.post(store, store.replica()));
        return missing;
    }

    private boolean isOfThisCluster(HandOver handOver) {
        return handOver.clusterId() == places.clusterId().getAsLong();
    }

    /**
     * Returns a stage that completes when the hand-overs that earlier clusters have left are merged, or after ten
     * seconds. It never fails, because later looks make up for any problem.
     */
    public CompletionStage<Void> awaitEarlierClusters() {
        CompletableFuture<@Nullable Void> merged = CompletableFuture.runAsync(
                () -> {
                    List<HandOver> missing = new ArrayList<>();
                    for (HandOverPlace place : places.all()) {
                        try {
                            for (HandOverPlace.Batch batch : place.read()) {
                                missing.addAll(post(HandOver.fromChunks(batch.chunks(), problem -> {}).stream()
                                        .filter(handOver -> !isOfThisCluster(handOver))
                                        .toList()));
                            }
                        } catch (IOException | RuntimeException failure) {
                            logFailedLook(place, failure);
                        }
                    }
                    for (int poll = 0;
                            poll < MAX_POLLS && !missing.stream().allMatch(handOver -> handOver.isMergedInto(store));
                            poll++) {
                        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
                    }
                },
                executor);
        return threads.completeOnTimeout(merged, null, POLL_INTERVAL.multipliedBy(MAX_POLLS));
    }

    private static void logFailedLook(HandOverPlace place, Exception failure) {
        LOG.debug("Cannot look for hand-overs in {}: [{}]", place.description(), failure.toString());
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        scheduleLook();
    }
}
