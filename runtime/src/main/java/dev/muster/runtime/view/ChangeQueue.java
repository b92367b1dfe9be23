package dev.muster.runtime.view;

import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The entities whose rows have to be loaded, and the positions that can be stored once they are. Loads finish in any
 * order, so a slow entity holds back the stored position, but no other row.
 *
 * <p>Each addition has a checkpoint, which is passed when its own entities and those of all earlier checkpoints have
 * been loaded. An entity that is already waiting is not added again, because its load has yet to begin and belongs to an
 * earlier checkpoint. One that is being loaded is added, and waits for that load to end. Not thread safe.
 */
@Pure
final class ChangeQueue {
    private final Deque<Checkpoint> checkpoints = new ArrayDeque<>();
    private final Map<String, Load> waiting = new LinkedHashMap<>();
    private final Map<String, Load> running = new HashMap<>();

    private static final class Checkpoint {
        FillPosition position;
        final long changedAtMillis;
        int unfinished;

        Checkpoint(FillPosition position, long changedAtMillis) {
            this.position = position;
            this.changedAtMillis = changedAtMillis;
        }
    }

    /** One load of an entity. It is a retry if nothing says that the entity has changed. */
    static final class Load {
        final String entityId;
        boolean isRetry;
        private final Checkpoint checkpoint;
        private long startNanos;

        private Load(String entityId, boolean isRetry, Checkpoint checkpoint) {
            this.entityId = entityId;
            this.isRetry = isRetry;
            this.checkpoint = checkpoint;
        }
    }

    /**
     * Adds entities, and the position that follows them.
     *
     * @param changedAtMillis when the first of them changed, or {@code Long.MAX_VALUE} if they do not count as lag
     */
    void add(List<String> entityIds, boolean isRetry, FillPosition position, long changedAtMillis) {
        Checkpoint checkpoint = new Checkpoint(position, changedAtMillis);
        for (String id : entityIds) {
            Load known = waiting.putIfAbsent(id, new Load(id, isRetry, checkpoint));
            if (known == null) {
                checkpoint.unfinished++;
            } else {
                known.isRetry &= isRetry;
            }
        }
        // Behind a slow load, finished checkpoints would pile up.
        while (!checkpoints.isEmpty() && checkpoints.getLast().unfinished == 0 && checkpoints.size() > 1) {
            FillPosition passed = checkpoints.removeLast().position;
            checkpoints.getLast().position = passed;
        }
        checkpoints.add(checkpoint);
    }

    /** Starts loads until {@code maxRecent} of those that are running have started since {@code recentNanos}. */
    List<Load> start(long nowNanos, long recentNanos, int maxRecent, int maxRunning) {
        long recent = running.values().stream()
                .filter(load -> load.startNanos - recentNanos >= 0)
                .count();
        List<Load> started = new ArrayList<>();
        Iterator<Load> candidates = waiting.values().iterator();
        while (recent + started.size() < maxRecent && running.size() < maxRunning && candidates.hasNext()) {
            Load load = candidates.next();
            if (running.putIfAbsent(load.entityId, load) == null) {
                candidates.remove();
                load.startNanos = nowNanos;
                started.add(load);
            }
        }
        return started;
    }

    /** Ends a load, and returns when the change happened that it was added for. */
    long finish(Load load) {
        running.remove(load.entityId);
        load.checkpoint.unfinished--;
        return load.checkpoint.changedAtMillis;
    }

    /** Removes the checkpoints that have been passed, and returns the position of the last one. */
    Optional<FillPosition> takePassed() {
        FillPosition passed = null;
        while (!checkpoints.isEmpty() && checkpoints.getFirst().unfinished == 0) {
            passed = checkpoints.removeFirst().position;
        }
        return Optional.ofNullable(passed);
    }

    int waitingCount() {
        return waiting.size();
    }

    boolean isEmpty() {
        return checkpoints.isEmpty();
    }

    /** Returns when the oldest change happened that has not been loaded, or {@code Long.MAX_VALUE}. */
    long oldestChangeMillis() {
        return checkpoints.stream()
                .filter(checkpoint -> checkpoint.unfinished > 0)
                .mapToLong(checkpoint -> checkpoint.changedAtMillis)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
