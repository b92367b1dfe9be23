package dev.muster.sharding.core.entity;

import dev.muster.sharding.RequestContext;

/** Thrown when user code has failed, so that the activation restarts the entity from its stored state. */
public final class EntityFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean isStoredWork;
    private final transient RequestContext context;

    EntityFailure(EntityMailbox entity, Throwable cause, boolean isStoredWork) {
        this(entity, cause, isStoredWork, RequestContext.empty());
    }

    EntityFailure(EntityMailbox entity, Throwable cause, boolean isStoredWork, RequestContext context) {
        super(entity.label() + " failed and restarts from its stored state", cause);
        this.isStoredWork = isStoredWork;
        this.context = context;
    }

    /** Returns the context of the turn that has failed, for the log. */
    RequestContext context() {
        return context;
    }

    /** See {@link Turn#isStoredWork}. */
    boolean isStoredWork() {
        return isStoredWork;
    }
}
