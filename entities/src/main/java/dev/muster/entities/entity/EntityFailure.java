package dev.muster.entities.entity;

import dev.muster.sharding.RequestContext;
import java.util.Objects;

/** Thrown when user code has failed, so that the activation restarts the entity from its stored state. */
public final class EntityFailure extends RuntimeException {
    static final String ACTIVITY = "failed and restarts from its stored state";

    private static final long serialVersionUID = 1L;

    private final boolean skipsBackoff;
    private final transient RequestContext context;

    EntityFailure(EntityMailbox entity, Throwable cause, boolean skipsBackoff) {
        this(entity, cause, skipsBackoff, RequestContext.empty());
    }

    EntityFailure(EntityMailbox entity, Throwable cause, boolean skipsBackoff, RequestContext context) {
        super(entity.label() + " " + ACTIVITY, cause);
        this.skipsBackoff = skipsBackoff;
        this.context = context;
    }

    Throwable userCause() {
        return Objects.requireNonNull(getCause());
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
