package dev.muster.sharding.core.entity;

import dev.muster.sharding.RequestContext;

/** Thrown when user code has failed, so that the activation restarts the entity from its stored state. */
public final class EntityFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean skipsBackoff;
    private final transient RequestContext context;

    EntityFailure(EntityMailbox entity, Throwable cause, boolean skipsBackoff) {
        this(entity, cause, skipsBackoff, RequestContext.empty());
    }

    EntityFailure(EntityMailbox entity, Throwable cause, boolean skipsBackoff, RequestContext context) {
        super(entity.label() + " failed and restarts from its stored state", cause);
        this.skipsBackoff = skipsBackoff;
        this.context = context;
    }

    /** Returns the context of the turn that has failed, for the log. */
    RequestContext context() {
        return context;
    }

    /** See {@link Turn#skipsBackoff}. */
    boolean skipsBackoff() {
        return skipsBackoff;
    }
}
