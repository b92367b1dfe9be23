package dev.muster.runtime.view;

import dev.muster.persistence.view.ViewStore.Row;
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
    static final Duration TIME_LIMIT = Duration.ofMinutes(1);

    private static final long MAX_CACHED_BYTES = 16 << 20;
    private static final int ENTRY_OVERHEAD_BYTES = 2 << 10;

    /** Calls that ignore their interrupt keep their threads, so each entity may leave only a few behind. */
    private static final int MAX_ABANDONED_PER_ENTITY = 4;

    private final ViewDefinition<R> view;
    private final ViewHost host;
    private final CommittedStates states;
    private final Executor threads;

    /** The least recently loaded entity comes first. A load removes its entry, so no two threads share one. */
    private final Map<String, Replay> replays = new LinkedHashMap<>();

    /** Has an entry for each entity that is being loaded. */
    private final Map<String, Queued> nextLoads = new HashMap<>();

    private final Map<String, Integer> abandonedCalls = new HashMap<>();
    private long cachedBytes;

    /**
     * The result of a load.
     *
     * @param row null if there is nothing to write, because the entity has never stored anything or could not be read
     * @param failure null if the row is correct
     * @param isPatched see {@link Committed#isPatched}
     */
    record Loaded(@Nullable Row row, @Nullable Failure failure, boolean isPatched) {
        static Loaded unread(String reason, @Nullable Throwable cause) {
            return new Loaded(null, new Failure(reason, cause), false);
        }

        /** Returns whether the state could not be read, which is often temporary. */
        boolean isUnread() {
            return failure != null && row == null;
        }
    }

    record Failure(String reason, @Nullable Throwable cause) {}

    /** The load that follows a running one, for everyone who has asked since that began. */
    private static final class Queued {
        final CompletableFuture<Loaded> result = new CompletableFuture<>();
        boolean isWanted;
        boolean isRetry = true;
    }

    RowLoader(ViewDefinition<R> view, ViewHost host, CommittedStates states) {
        this.view = view;
        this.host = host;
        this.states = states;
        this.threads = host.loadThreads(view.name());
    }

    /**
     * Returns the result of a load that begins after this call. The future completes normally. Loads of one entity
     * take turns, so a blocked function holds one thread however many queries include its entity.
     *
     * @param isRetry whether the entity is not known to have changed since its last load
     */
    CompletableFuture<Loaded> load(String entityId, boolean isRetry) {
        CompletableFuture<Loaded> result;
        synchronized (this) {
            Queued next = nextLoads.get(entityId);
            if (next != null) {
                next.isRetry &= isRetry;
                next.isWanted = true;
                return next.result.copy();
            }
            nextLoads.put(entityId, new Queued());
            result = new CompletableFuture<>();
        }
        runAndContinue(entityId, isRetry, result);
        return result;
    }

    private void runAndContinue(String entityId, boolean isRetry, CompletableFuture<Loaded> result) {
        CompletableFuture<?> unused = run(entityId, isRetry).thenAccept(loaded -> {
            Queued next;
            synchronized (this) {
                next = Objects.requireNonNull(nextLoads.remove(entityId));
                if (next.isWanted) {
                    nextLoads.put(entityId, new Queued());
                }
            }
            if (next.isWanted) {
                runAndContinue(entityId, next.isRetry, next.result);
            }
            result.complete(loaded);
        });
    }

    private CompletableFuture<Loaded> run(String entityId, boolean isRetry) {
        if (countAbandoned(entityId, 0) >= (isRetry ? 1 : MAX_ABANDONED_PER_ENTITY)) {
            return CompletableFuture.completedFuture(
                    Loaded.unread("An earlier attempt to compute the row is still blocked", null));
        }
        Call call = new Call(entityId);
        try {
            threads.execute(call);
        } catch (RejectedExecutionException exhausted) {
            return CompletableFuture.completedFuture(
                    Loaded.unread("All threads of the view are busy or blocked", exhausted));
        }
        return host.platform().orTimeout(call.result, TIME_LIMIT).exceptionally(timeout -> call.abandon());
    }

    /** Drops what is kept about an entity, because it has been erased. */
    void forget(String entityId) {
        Replay unused = takeReplay(entityId);
    }

    private Loaded compute(String entityId) {
        Committed committed;
        try {
            committed = states.read(entityId, host.source(), takeReplay(entityId));
        } catch (Throwable thrown) { // Constructors, upcasts and apply are user code.
            return Loaded.unread("Failed to read the state: " + Failures.describe(thrown), thrown);
        }
        Object state = committed.state();
        Row absence = RowCodec.encodeAbsence(entityId, committed.version());
        if (state == null) {
            return new Loaded(committed.version() == 0 ? null : absence, null, committed.isPatched());
        }
        try {
            Row row = view.rowOf(entityId, state)
                    .map(value -> RowCodec.encodeRow(view, entityId, committed.version(), value))
                    .orElse(absence);
            keepReplay(entityId, committed.replay());
            return new Loaded(row, null, committed.isPatched());
        } catch (Throwable thrown) {
            return new Loaded(
                    absence,
                    new Failure("Failed to compute the row: " + Failures.describe(thrown), thrown),
                    committed.isPatched());
        }
    }

    private synchronized @Nullable Replay takeReplay(String entityId) {
        Replay replay = replays.remove(entityId);
        cachedBytes -= replay == null ? 0 : weightOf(replay);
        return replay;
    }

    private synchronized void keepReplay(String entityId, @Nullable Replay replay) {
        forget(entityId);
        if (replay == null || weightOf(replay) > MAX_CACHED_BYTES / 4) {
            return;
        }
        replays.put(entityId, replay);
        cachedBytes += weightOf(replay);
        for (Iterator<Replay> oldest = replays.values().iterator(); cachedBytes > MAX_CACHED_BYTES; oldest.remove()) {
            cachedBytes -= weightOf(oldest.next());
        }
    }

    private static long weightOf(Replay replay) {
        return ENTRY_OVERHEAD_BYTES + replay.bytesRead();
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

    private final class Call implements Runnable {
        final CompletableFuture<Loaded> result = new CompletableFuture<>();
        private final String entityId;
        private @Nullable Thread thread;
        private boolean isAbandoned;

        Call(String entityId) {
            this.entityId = entityId;
        }

        @Override
        public void run() {
            synchronized (this) {
                if (result.isDone()) {
                    return;
                }
                thread = Thread.currentThread();
            }
            Loaded loaded = compute(entityId);
            synchronized (this) {
                thread = null;
                if (isAbandoned) {
                    countAbandoned(entityId, -1);
                    boolean unused = Thread.interrupted();
                }
            }
            result.complete(loaded);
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
            return Loaded.unread(
                    "Timed out after " + TIME_LIMIT.toSeconds() + " s; the view's function or apply may be blocked",
                    location);
        }
    }
}
