package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The outputs of a dormant instance that wait until the entity is revived. Not thread safe. */
final class HeldOutputs {
    /** The outputs that start a timer, by its key. The delays begin with their release. */
    private final Map<String, BehaviorOutput> timers = new LinkedHashMap<>();

    private final Set<Runnable> actions = new LinkedHashSet<>();

    private boolean areTimersReleased;
    private @Nullable Turn reviving;

    /** Holds a turn that has to revive the entity, and returns whether there is one. */
    boolean tryHold(Turn turn) {
        if (turn.needsRevival()) {
            reviving = turn;
        }
        return reviving != null;
    }

    boolean tryHoldTimer(BehaviorOutput output) {
        return !areTimersReleased && output.tryHoldWhileDormant(timers);
    }

    boolean isOnlyRead() {
        return !areTimersReleased;
    }

    void holdAction(Runnable action) {
        actions.add(action);
    }

    /** Runs the held actions, returns the held timers, and holds no further ones. */
    List<BehaviorOutput> releaseTimers() {
        List<BehaviorOutput> released = List.copyOf(timers.values());
        timers.clear();
        areTimersReleased = true;
        actions.forEach(Runnable::run);
        actions.clear();
        return released;
    }

    /** Returns the turn that is reviving the entity, or null until there is one. */
    @Nullable
    Turn reviving() {
        return reviving;
    }
}
