package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.BehaviorOutput;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The outputs of a dormant instance that wait until the entity is revived. Not thread safe. */
final class HeldOutputs {
    /** The outputs that start a timer, by its key. The delays begin with the revival. */
    private final Map<Object, BehaviorOutput> timers = new LinkedHashMap<>();

    private @Nullable Turn reviving;

    /** Holds a turn that has to revive the entity, and returns whether there is one. */
    boolean tryHold(Turn turn) {
        if (turn.needsRevival()) {
            reviving = turn;
        }
        return reviving != null;
    }

    boolean tryHoldTimer(BehaviorOutput output) {
        return output.tryHoldWhileDormant(timers);
    }

    Collection<BehaviorOutput> timers() {
        return timers.values();
    }

    /** Returns the turn that is reviving the entity, or null until there is one. */
    @Nullable
    Turn reviving() {
        return reviving;
    }
}
