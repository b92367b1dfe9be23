package dev.muster.entities.foundation.observation;

import org.jspecify.annotations.Nullable;

/**
 * Observes when one instance of an entity has effects, so that the multi-JVM test kit can check that no two instances
 * overlap. The factory is static because the kit has to set it before the JVM's node exists.
 */
public abstract class TurnObserver {
    private static volatile @Nullable Factory factory;

    /** Creates the observer of a new instance, or returns null to leave it unobserved. Thread safe. */
    @FunctionalInterface
    public interface Factory {
        @Nullable
        TurnObserver create(String nodeAddress, String entityType, String entityId);
    }

    public static void setFactory(Factory newFactory) {
        factory = newFactory;
    }

    /** Returns the observer of a new instance, which is null outside the test kit. */
    public static @Nullable TurnObserver forInstance(String nodeAddress, String entityType, String entityId) {
        Factory current = factory;
        return current == null ? null : current.create(nodeAddress, entityType, entityId);
    }

    /**
     * Called on the entity's thread when a handler or a callback has returned and the node lease permits its effects.
     *
     * @param beforeCheckNanos {@link System#nanoTime} before the lease was checked
     */
    public abstract void onTurnPermitted(long beforeCheckNanos);
}
