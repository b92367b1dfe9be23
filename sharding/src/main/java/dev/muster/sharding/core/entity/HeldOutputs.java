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
        if (output instanceof BehaviorOutput.Schedule timer) {
            timers.put(timer.key(), output);
        } else if (output instanceof BehaviorOutput.Repeat timer) {
            timers.put(timer.key(), output);
        } else if (output instanceof BehaviorOutput.Cancel cancel) {
            timers.remove(cancel.key());
        } else if (output
                instanceof BehaviorOutput.Follow follow) { // An update could revive the entity, as a timer could.
            timers.put(new BehaviorOutput.Follow(follow.key(), null), output);
        } else if (!(output instanceof BehaviorOutput.Passivate)) {
            return false;
        }
        return true;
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
