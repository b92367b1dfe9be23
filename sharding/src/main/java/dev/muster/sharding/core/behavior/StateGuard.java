package dev.muster.sharding.core.behavior;

import dev.muster.sharding.foundation.codec.StateMemento;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Undoes what the latest handler has changed in place in a mutable state. Not thread safe. */
public final class StateGuard {
    /** The time for storing an event must not grow with the state, which its handler should not change anyway. */
    private static final int MAX_EVENT_SOURCED_ELEMENTS = 1000;

    private final int maxElements;
    private final Supplier<Object> reload;

    private boolean hasUnstoredChanges;

    /** Null unless a handler has read the state, and its result can still be discarded. */
    private @Nullable StateMemento memento;

    /** Creates a guard. {@code reload} replaces a state that cannot be restored in place, or throws. */
    public StateGuard(boolean isEventSourced, Supplier<Object> reload) {
        this.maxElements = isEventSourced ? MAX_EVENT_SOURCED_ELEMENTS : Integer.MAX_VALUE;
        this.reload = reload;
    }

    void beforeUse(Object state) {
        if (memento == null) {
            memento = StateMemento.of(state, maxElements);
        }
    }

    boolean hasUnstoredChanges() {
        return hasUnstoredChanges;
    }

    /** Is called when a handler has succeeded without a write. */
    void keepChanges() {
        hasUnstoredChanges |= memento != null && memento.hasChanged();
        memento = null;
    }

    /** Returns the state from before the handler, which is normally the same object. */
    Object undo(Object state) {
        StateMemento before = memento;
        memento = null;
        return before == null || before.restore() ? state : reload.get();
    }

    void onStateReplaced() {
        hasUnstoredChanges = false;
        memento = null;
    }
}
