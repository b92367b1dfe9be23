package dev.muster.sharding.core.behavior;

import dev.muster.sharding.foundation.codec.StateMemento;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Undoes what has been changed in place in a mutable state since its last write. Not thread safe. */
public final class StateGuard {
    /** The time for storing an event must not grow with the state, which its handler should not change anyway. */
    private static final int MAX_EVENT_SOURCED_ELEMENTS = 1000;

    private final int maxElements;
    private final Supplier<Object> reload;

    /** Null until a handler reads the state. What {@code onActivate} has prepared is therefore part of it. */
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

    boolean hasChanged() {
        return memento != null && memento.hasChanged();
    }

    /** Returns the committed state, which is normally the same object. */
    Object undo(Object state) {
        if (memento == null || memento.restore()) {
            return state;
        }
        memento = null;
        return reload.get();
    }

    void onStateReplaced() {
        memento = null;
    }
}
