package dev.muster.sharding.core.entity;

/** Thrown when user code has failed, so that the activation restarts the entity from its stored state. */
public final class EntityFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean isStoredWork;

    EntityFailure(EntityMailbox entity, Throwable cause, boolean isStoredWork) {
        super(entity.label() + " failed and restarts from its stored state", cause);
        this.isStoredWork = isStoredWork;
    }

    /** See {@link Turn#isStoredWork}. */
    boolean isStoredWork() {
        return isStoredWork;
    }
}
