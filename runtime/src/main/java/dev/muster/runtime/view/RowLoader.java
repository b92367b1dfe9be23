package dev.muster.runtime.view;

import dev.muster.membership.log.MdcSnapshots;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.ApplicationFailures;
import dev.muster.persistence.view.ViewStore.Row;
import dev.muster.runtime.view.LoadLimiter.Slot;
import dev.muster.sharding.bridge.CommittedStates;
import dev.muster.sharding.bridge.CommittedStates.Committed;
import dev.muster.sharding.bridge.CommittedStates.Replay;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Loads an entity's committed state and computes its row. This is the only place where a view runs the application's
 * function, so whatever that throws, and however long it blocks, becomes a {@link Loaded} with a failure. Thread safe.
 *
 * <p>The states of recently loaded event-sourced entities are kept, so that the next load reads only the new events.
 */
final class RowLoader<R> {
    /** Restarts whenever the store delivers data, so it detects blocked user code, and not a long history. */
    static final Duration TIME_LIMIT = Duration.ofMinutes(1);

    static final int MIN_RUNNING_LOADS = 4;

    private static final int ENTRY_OVERHEAD_BYTES = 2 << 10;
    private static final int HEAP_BYTES_PER_ENCODED_BYTE = 8;

    /** Calls that ignore their interrupt keep their threads, so each entity may leave only a few behind. */
    private static final int MAX_ABANDONED_PER_ENTITY = 4;

    private final ViewDefinition<R> view;
    private final ViewHost host;
    private final CommittedStates states;
    private final Executor threads;

    private final LoadBudget budget;

    /** The least recently loaded entity comes first. A load removes its entry, so no two threads share one. */
    @GuardedBy("this")
    private final Map<String, Cached> replays = new LinkedHashMap<>();

    /** Has an entry for each entity that is being loaded. */
    @GuardedBy("this")
    private final Map<String, Queued> nextLoads = new HashMap<>();

    @GuardedBy("this")
    private final Map<String, Integer> abandonedCalls = new HashMap<>();

    @GuardedBy("this")
    private long cachedBytes;

    /** A decaying maximum of the heap that one load needs, in bytes; 0 before the first load. */
    @GuardedBy("this")
    private long recentStateBytes;

    private volatile Runnable onLimitRaised = () -> {};

    /**
     * The result of a load.
     *
     * @param row null if there is nothing to write, such as for an entity that has never stored anything
     * @param failure null if the row is correct
     * @param isPatched see {@link Committed#isPatched}
     * @param isUnread whether the state could not be read or the load has timed out
     */
    record Loaded(@Nullable Row row, @Nullable Failure failure, boolean isPatched, boolean isUnread) {
        static Loaded unread(Failure failure) {
            return new Loaded(null, failure, false, true);
        }
    }

    /** A temporary failure is one of the store or the node, and not of the entity. */
    record Failure(String reason, @Nullable Throwable cause, boolean isTemporary) {}

    private record Cached(Replay replay, long bytes) {}

    /** The load that follows a running one, for everyone who has asked since that began. */
    private static final class Queued {
        final CompletableFuture<Loaded> result = new CompletableFuture<>();
        boolean isWanted;
        boolean isRetry = true;

        @Nullable
        Slot slot;
    }

    RowLoader(ViewDefinition<R> view, ViewHost host, CommittedStates states, LoadBudget budget) {
        this.view = view;
        this.budget = budget;
        this.host = host;
        this.states = states;
        this.threads = host.loadThreads(view.name());
    }

    /**
     * Returns the result of a load that begins after this call. The future completes normally. Loads of one entity
     * take turns, so a blocked function holds one thread however many queries include its entity.
     *
     * @param isRetry whether the entity is not known to have changed since its last load
     * @param slot learns when the load waits for the store; null for a query, which is a request and needs none
     */
    CompletableFuture<Loaded> load(String entityId, boolean isRetry, @Nullable Slot slot) {
        CompletableFuture<Loaded> result;
        synchronized (this) {
            Queued next = nextLoads.get(entityId);
            if (next != null) {
                next.isRetry &= isRetry;
                next.isWanted = true;
                next.slot = slot == null ? next.slot : slot;
                return next.result.copy();
            }
            nextLoads.put(entityId, new Queued());
            result = new CompletableFuture<>();
        }
        runAndContinue(entityId, isRetry, slot, result);
        return result;
    }

    private void runAndContinue(
            String entityId, boolean isRetry, @Nullable Slot slot, CompletableFuture<Loaded> result) {
        CompletableFuture<?> unused = run(entityId, isRetry, slot).thenAccept(loaded -> {
            Queued next;
            synchronized (this) {
                next = Objects.requireNonNull(nextLoads.remove(entityId));
                if (next.isWanted) {
                    nextLoads.put(entityId, new Queued());
                }
            }
            if (next.isWanted) {
                runAndContinue(entityId, next.isRetry, next.slot, next.result);
            }
            result.complete(loaded);
        });
    }

    private CompletableFuture<Loaded> run(String entityId, boolean isRetry, @Nullable Slot slot) {
        if (countAbandoned(entityId, 0) >= (isRetry ? 1 : MAX_ABANDONED_PER_ENTITY)) {
            return CompletableFuture.completedFuture(
                    Loaded.unread(new Failure("An earlier attempt to compute the row is still blocked", null, false)));
        }
        Call call = new Call(entityId, slot);
        try {
            threads.execute(call);
        } catch (RejectedExecutionException exhausted) {
            return CompletableFuture.completedFuture(
                    Loaded.unread(new Failure("All threads of the view are busy or blocked", exhausted, true)));
        }
        return awaitResult(call, TIME_LIMIT);
    }

    private CompletableFuture<Loaded> awaitResult(Call call, Duration limit) {
        return host.platform().orTimeout(call.result.copy(), limit).exceptionallyCompose(timeout -> {
            Duration left = TIME_LIMIT.minusNanos(host.platform().nanoTime() - call.lastReadNanos);
            if (left.compareTo(Duration.ZERO) > 0) {
                return awaitResult(call, left);
            }
            call.result.complete(call.abandon());
            return call.result;
        });
    }

    LoadBudget budget() {
        return budget;
    }

    /** Returns how many loads should run at a time, judging by the recent states and their pages of events. */
    synchronized int maxRunningLoads() {
        long fitting = recentStateBytes == 0 ? 0 : budget.heapBytes() / recentStateBytes;
        return (int) Math.max(MIN_RUNNING_LOADS, Math.min(budget.maxLoads(), fitting));
    }

    /** Replaces the action that runs, on a load's thread, each time that {@link #maxRunningLoads} has risen. */
    void whenLimitRises(Runnable action) {
        onLimitRaised = action;
    }

    private void onStateRead(long heapBytes) {
        boolean hasLimitRisen;
        synchronized (this) {
            int earlierLimit = maxRunningLoads();
            recentStateBytes =
                    Math.max(Math.min(heapBytes, budget.heapBytes()), recentStateBytes - recentStateBytes / 8);
            hasLimitRisen = maxRunningLoads() > earlierLimit;
        }
        if (hasLimitRisen) {
            onLimitRaised.run();
        }
    }

    /** Drops what is kept about an entity, because it has been erased. */
    void forget(String entityId) {
        Replay unused = takeReplay(entityId);
    }

    private Loaded compute(Call call) {
        Map<String, String> earlierMdc = MdcSnapshots.take();
        try {
            return readRow(call);
        } finally {
            MdcSnapshots.restore(earlierMdc);
        }
    }

    private Loaded readRow(Call call) {
        String entityId = call.entityId;
        Committed committed;
        try {
            committed = states.read(
                    entityId, new MarkingSource(host.source(), call), takeReplay(entityId), call::onReplaced);
        } catch (MarkingSource.StoreFailedException failed) {
            if (call.slot != null) {
                call.slot.onStoreFailed();
            }
            return call.unread(
                    new Failure("Failed to read the store: " + failed.getMessage(), failed.getCause(), true));
        } catch (Throwable thrown) { // Constructors, upcasts and apply are user code.
            return call.unread(new Failure("Failed to read the state: " + Failures.describe(thrown), thrown, false));
        }
        call.onReplaced(committed.version());
        long heapBytes = ENTRY_OVERHEAD_BYTES + (long) HEAP_BYTES_PER_ENCODED_BYTE * committed.encodedBytes();
        long pageBytes = Math.min(call.eventBytes, ReaderSource.MAX_PAGE_BYTES);
        onStateRead(Math.max(heapBytes, HEAP_BYTES_PER_ENCODED_BYTE * pageBytes));
        Object state = committed.state();
        Row absence = RowCodec.encodeAbsence(entityId, committed.version());
        if (state == null) {
            return new Loaded(committed.version() == 0 ? null : absence, null, committed.isPatched(), false);
        }
        try {
            Row row = view.rowOf(entityId, state)
                    .map(value -> RowCodec.encodeRow(view, entityId, committed.version(), value))
                    .orElse(absence);
            Replay replay = committed.replay();
            if (replay != null) {
                keepReplay(entityId, new Cached(replay, heapBytes + states.fieldBytesOf(replay, entityId)));
            }
            return new Loaded(row, null, committed.isPatched(), false);
        } catch (Throwable thrown) {
            ApplicationFailures.report("The view function for [" + entityId + "]", thrown);
            return new Loaded(
                    absence,
                    new Failure("Failed to compute the row: " + Failures.describe(thrown), thrown, false),
                    committed.isPatched(),
                    false);
        }
    }

    private synchronized @Nullable Replay takeReplay(String entityId) {
        Cached cached = replays.remove(entityId);
        if (cached == null) {
            return null;
        }
        cachedBytes -= cached.bytes();
        return cached.replay();
    }

    private synchronized void keepReplay(String entityId, Cached cached) {
        forget(entityId);
        if (cached.bytes() > budget.heapBytes() / 2) {
            return;
        }
        replays.put(entityId, cached);
        cachedBytes += cached.bytes();
        for (Iterator<Cached> oldest = replays.values().iterator(); cachedBytes > budget.heapBytes(); oldest.remove()) {
            cachedBytes -= oldest.next().bytes();
        }
    }

    private synchronized int countAbandoned(String entityId, int difference) {
        int count = abandonedCalls.getOrDefault(entityId, 0) + difference;
        if (count == 0) {
            abandonedCalls.remove(entityId);
        } else {
            abandonedCalls.put(entityId, count);
        }
        return count;
    }

    private final class Call implements Runnable, MarkingSource.Listener {
        final CompletableFuture<Loaded> result = new CompletableFuture<>();
        private final String entityId;
        private final @Nullable Slot slot;

        @GuardedBy("this")
        private @Nullable Thread thread;

        @GuardedBy("this")
        private boolean isAbandoned;

        private volatile long lastReadNanos = host.platform().nanoTime();

        /** Confined to the thread that runs the call. */
        private long eventBytes;

        /** Rows below this version are known to be outdated, and may show erased data. */
        @GuardedBy("this")
        private long firstCurrentVersion;

        Call(String entityId, @Nullable Slot slot) {
            this.entityId = entityId;
            this.slot = slot;
        }

        @Override
        public void run() {
            synchronized (this) {
                if (result.isDone()) {
                    return;
                }
                thread = Thread.currentThread();
            }
            Loaded loaded = compute(this);
            synchronized (this) {
                thread = null;
                if (isAbandoned) {
                    countAbandoned(entityId, -1);
                    boolean unused = Thread.interrupted();
                }
            }
            result.complete(loaded);
        }

        @Override
        public void onWaiting() {
            if (slot != null) {
                slot.setReading(true);
            }
        }

        @Override
        public void onRead(long bytesOfEvent) {
            eventBytes += bytesOfEvent;
            lastReadNanos = host.platform().nanoTime();
            if (slot != null) {
                slot.setReading(false);
            }
        }

        synchronized void onReplaced(long version) {
            firstCurrentVersion = Math.max(firstCurrentVersion, version);
        }

        synchronized Loaded unread(Failure failure) {
            long outdated = firstCurrentVersion - 1;
            Row absence = outdated > 0 ? RowCodec.encodeAbsence(entityId, outdated) : null;
            return new Loaded(absence, failure, false, true);
        }

        synchronized Loaded abandon() {
            Throwable location = null;
            if (thread != null) {
                isAbandoned = true;
                countAbandoned(entityId, 1);
                location = new Throwable("The call was blocked here");
                location.setStackTrace(thread.getStackTrace());
                thread.interrupt();
            }
            return unread(new Failure(
                    "Timed out after " + TIME_LIMIT.toSeconds() + " s; the view's function or apply may be blocked",
                    location,
                    thread == null));
        }
    }
}
