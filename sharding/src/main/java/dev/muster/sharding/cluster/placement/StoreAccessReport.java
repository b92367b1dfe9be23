package dev.muster.sharding.cluster.placement;

import dev.muster.sharding.foundation.codec.Envelope;
import java.util.List;
import org.apache.pekko.actor.DeadLetterSuppression;

/**
 * A host's report that it has lost the store, or that it has just reached it.
 *
 * @param blockedTypes the hosted entity types that need the store; empty if the host has reached it
 */
public record StoreAccessReport(List<String> blockedTypes) implements Envelope, DeadLetterSuppression {
    static final StoreAccessReport REACHED = new StoreAccessReport(List.of());

    public StoreAccessReport {
        blockedTypes = List.copyOf(blockedTypes);
    }
}
