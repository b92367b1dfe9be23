package dev.muster.sharding.core.entity;

/** Thrown when user code has failed, so that the activation restarts the entity from its stored state. */
final class EntityFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    EntityFailure(Activation entity, Throwable cause) {
        super(entity.label() + " failed and restarts from its stored state", cause);
    }
}
