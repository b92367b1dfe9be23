package dev.muster.sharding.core.behavior;

/** Undoes what a handler has changed in place if it then rejects its request. Either method may run user code. */
public interface StateGuard {
    StateGuard NONE = new StateGuard() {};

    /** Is called before a handler or {@code onActivate} gets the state. */
    default void beforeUse(Object state, boolean isActivating) {}

    /** Returns the committed state, which is {@code current} itself if that has not changed. */
    default Object committedState(Object current) {
        return current;
    }
}
