package dev.muster.persistence.sqlite;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.store.ClosePolling;
import dev.muster.persistence.store.CommitNotices;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Polls the end of the event log with one query for all readers that wait there. Thread safe. */
final class LogEndPoller {
    /** A canceled stream leaves only by not coming back, so every wait has a limit. */
    private static final long MAX_WAIT_NANOS = Duration.ofSeconds(5).toNanos();

    private record Waiter(long ordinal, long sinceNanos, CompletableFuture<Boolean> shouldRead) {}

    private final Supplier<CompletableFuture<Long>> readHighestOrdinal;
    private final CommitNotices notices;
    private final ClosePolling closePolling;
    private final LongSupplier nanoClock;
    private final BiConsumer<Duration, Runnable> timer;

    @GuardedBy("this")
    private final List<Waiter> waiters = new ArrayList<>();

    @GuardedBy("this")
    private long highestOrdinal;

    private long lastPollNanos;

    @GuardedBy("this")
    private boolean isPolling;

    /** When the next poll is due, or null if none is scheduled. Timers that were set for another time do nothing. */
    @GuardedBy("this")
    private @Nullable Long nextPollNanos;

    private LogEndPoller(
            Supplier<CompletableFuture<Long>> readHighestOrdinal,
            CommitNotices notices,
            LongSupplier nanoClock,
            BiConsumer<Duration, Runnable> timer) {
        this.readHighestOrdinal = readHighestOrdinal;
        this.notices = notices;
        this.closePolling = new ClosePolling(nanoClock);
        this.nanoClock = nanoClock;
        this.timer = timer;
        this.lastPollNanos = nanoClock.getAsLong();
    }

    static LogEndPoller start(
            Supplier<CompletableFuture<Long>> readHighestOrdinal,
            CommitNotices notices,
            LongSupplier nanoClock,
            BiConsumer<Duration, Runnable> timer) {
        LogEndPoller poller = new LogEndPoller(readHighestOrdinal, notices, nanoClock, timer);
        notices.addListener(poller::schedulePoll);
        return poller;
    }

    /**
     * Completes with true when the log has grown beyond an ordinal, or a poll has failed, whose cause the reader then
     * finds by itself. Completes with false if neither has happened for a few seconds.
     */
    synchronized CompletableFuture<Boolean> whenBeyond(long ordinal) {
        if (highestOrdinal > ordinal) {
            return CompletableFuture.completedFuture(true);
        }
        Waiter waiter = new Waiter(ordinal, nanoClock.getAsLong(), new CompletableFuture<>());
        waiters.add(waiter);
        schedulePoll();
        return waiter.shouldRead();
    }

    /** Polls more often for a while, because a reader that needs low latency has found changes. */
    void pollClosely() {
        closePolling.extend();
        schedulePoll();
    }

    private synchronized void schedulePoll() {
        if (isPolling || waiters.isEmpty()) {
            return;
        }
        long dueNanos =
                lastPollNanos + closePolling.shorten(notices.pollInterval()).toNanos();
        if (nextPollNanos == null || dueNanos - nextPollNanos < 0) {
            nextPollNanos = dueNanos;
            timer.accept(Duration.ofNanos(Math.max(0, dueNanos - nanoClock.getAsLong())), () -> poll(dueNanos));
        }
    }

    private void poll(long dueNanos) {
        synchronized (this) {
            if (nextPollNanos == null || nextPollNanos != dueNanos) {
                return;
            }
            nextPollNanos = null;
            isPolling = true;
        }
        CompletableFuture<?> unused = readHighestOrdinal
                .get()
                .whenComplete((highest, failure) ->
                        onPolled(highest).forEach(waiter -> waiter.shouldRead().complete(shouldRead(waiter, highest))));
    }

    /** Returns the readers to wake. The ordinal is null if the poll has failed. */
    private synchronized List<Waiter> onPolled(@Nullable Long highest) {
        isPolling = false;
        lastPollNanos = nanoClock.getAsLong();
        if (highest == null || highest > highestOrdinal) {
            notices.markActive();
        }
        highestOrdinal = highest == null ? 0 : highest;
        Map<Boolean, List<Waiter>> byIsDue = waiters.stream()
                .collect(Collectors.partitioningBy(waiter ->
                        shouldRead(waiter, highest) || lastPollNanos - waiter.sinceNanos() >= MAX_WAIT_NANOS));
        waiters.clear();
        waiters.addAll(byIsDue.getOrDefault(false, List.of()));
        schedulePoll();
        return byIsDue.getOrDefault(true, List.of());
    }

    private static boolean shouldRead(Waiter waiter, @Nullable Long highest) {
        return highest == null || highest > waiter.ordinal();
    }
}
