package dev.muster.entities.foundation.subscription;

/** A feed that has a name. */
public interface NamedPublisher {
    /** Returns the name of the entity or topic, which is the same on every node and in every release. */
    String sourceName();
}
