package dev.muster.sharding.core.behavior;

import dev.muster.sharding.foundation.codec.StateMemento;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Undoes what the latest handler has changed in place in a mutable state. Not thread safe.
 *
 * <p>The time for a query or an event must not grow with the state, so their mementos are bounded. If a request to a
 * durable entity turns out not to be a query, its stored encoding covers the rest.
 */
public final class StateGuard {
    private final boolean isEventSourced;
    private final Supplier<Object> committedState;

    /** The request classes that have last replied without a change. They are tracked only for a large state. */
    private Set<@Nullable Class<?>> queries = Set.of();

    private @Nullable Class<?> request;
    private boolean hasUnstoredChanges;
    private boolean mayHaveUnseenChanges;

    /** Null unless a handler has read the state, and its result can still be discarded. */
    private @Nullable StateMemento memento;

    /** Creates a guard. {@code committedState} returns the current object if that is unchanged, and may throw. */
    public StateGuard(boolean isEventSourced, Supplier<Object> committedState) {
        this.isEventSourced = isEventSourced;
        this.committedState = committedState;
    }

    void beforeUse(Object state, @Nullable Class<?> requestClass) {
        if (memento == null) {
            request = requestClass;
            memento = StateMemento.of(state, isEventSourced || isQuery());
        }
    }

    private boolean isQuery() {
        return !hasUnstoredChanges && !queries.isEmpty() && queries.contains(request);
    }

    boolean hasUnstoredChanges() {
        return hasUnstoredChanges || mayHaveUnseenChanges;
    }

    /** Is called when a handler has succeeded without a write. */
    @SuppressWarnings("ReferenceEquality") // An unchanged state keeps its identity.
    void keepChanges(Object state) {
        StateMemento before = memento;
        memento = null;
        if (before == null || isEventSourced) {
            return;
        }
        mayHaveUnseenChanges |= before.isPartial();
        hasUnstoredChanges |= before.hasChanged();
        if (before.isLarge() && !before.hasStructure() && !hasUnstoredChanges && !isQuery()) {
            hasUnstoredChanges = committedState.get() != state; // The encoding lacks what onActivate has prepared.
            queries = new HashSet<>(queries);
            queries.add(request);
        }
    }

    /** Returns the state from before the handler, which is normally the same object. */
    Object undo(Object state) {
        StateMemento before = memento;
        memento = null;
        return before == null || (before.restore() && (isEventSourced || !before.isPartial()))
                ? state
                : committedState.get();
    }

    void onStateReplaced() {
        if (memento != null && isQuery()) {
            queries.remove(request);
        }
        hasUnstoredChanges = false;
        mayHaveUnseenChanges = false;
        memento = null;
    }
}
