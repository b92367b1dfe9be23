package dev.muster.entities.behavior;

import java.util.function.Supplier;

/** One of Muster's own entities that needs services of its host which the API does not offer. */
public interface EnvironmentUser {
    /** Is called by the constructor of the superclass. The supplier works once the entity has been activated. */
    void setEnvironment(Supplier<EntityEnvironment> environment);
}
