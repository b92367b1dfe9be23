package dev.muster.runtime.view;

import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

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
    private final Map<String, Load> changes = new LinkedHashMap<>();
    private final Map<String, Load> background = new LinkedHashMap<>();
    private final Map<String, Load> running = new HashMap<>();

    /** Each lane has its own order and its own slots, so that neither can starve the other. */
    enum Lane {
        CHANGES,

        /** The entities of a build, and those that are retried or polled. */
        BACKGROUND
    }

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

        /** The lane from which it was started. */
        private @Nullable Lane lane;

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
    void add(Lane lane, List<String> entityIds, boolean isRetry, FillPosition position, long changedAtMillis) {
        Checkpoint checkpoint = new Checkpoint(position, changedAtMillis);
        for (String id : entityIds) {
            Load load = changes.getOrDefault(id, background.get(id));
            if (load == null) {
                load = new Load(id, isRetry, checkpoint);
                checkpoint.unfinished++;
                waitingIn(lane).put(id, load);
            } else if (lane == Lane.CHANGES && background.remove(id) != null) {
                changes.put(id, load);
            }
            load.isRetry &= isRetry;
        }
        // Behind a slow load, finished checkpoints would pile up.
        while (!checkpoints.isEmpty() && checkpoints.getLast().unfinished == 0 && checkpoints.size() > 1) {
            FillPosition passed = checkpoints.removeLast().position;
            checkpoints.getLast().position = passed;
        }
        checkpoints.add(checkpoint);
    }

    boolean canStart(Lane lane, int maxRunning) {
        return findNext(lane, maxRunning) != null;
    }

    /** Starts the first load of a lane whose entity is not being loaded. Returns null if none can start. */
    @Nullable
    Load start(Lane lane, int maxRunning) {
        Load load = findNext(lane, maxRunning);
        if (load != null) {
            waitingIn(lane).remove(load.entityId);
            load.lane = lane;
            running.put(load.entityId, load);
        }
        return load;
    }

    /** Each lane may always have one load, so that the other cannot starve it. */
    private @Nullable Load findNext(Lane lane, int maxRunning) {
        if (running.size() < maxRunning || running.values().stream().noneMatch(load -> load.lane == lane)) {
            for (Load load : waitingIn(lane).values()) {
                if (!running.containsKey(load.entityId)) {
                    return load;
                }
            }
        }
        return null;
    }

    private Map<String, Load> waitingIn(Lane lane) {
        return lane == Lane.CHANGES ? changes : background;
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

    int waitingCount(Lane lane) {
        return waitingIn(lane).size();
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
