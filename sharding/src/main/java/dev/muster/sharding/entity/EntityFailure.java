package dev.muster.sharding.entity;

/** The user's code failed; the entity starts again from its stored state. */
final class EntityFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    EntityFailure(Activation entity, Throwable cause) {
        super(entity.label() + " failed and restarts from its stored state", cause);
    }
}
