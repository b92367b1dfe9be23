package dev.muster.sharding.core.entity;

/** Thrown when user code has failed, so that the activation restarts the entity from its stored state. */
final class EntityFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    EntityFailure(String entityLabel, Throwable cause) {
        super(entityLabel + " failed and restarts from its stored state", cause);
    }
}
