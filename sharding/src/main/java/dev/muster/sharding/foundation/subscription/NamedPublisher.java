package dev.muster.sharding.foundation.subscription;

/** A watch or a feed that can be compared with others. */
public interface NamedPublisher {
    /** Returns the name of the entity or topic, which is the same on every node and in every release. */
    String sourceName();

    /** Returns a value that is equal for publishers of the same data on this node, wherever they start. */
    Object sourceKey();
}
