package dev.muster.sharding.cluster.placement;

import dev.muster.entityapi.protocol.Envelope;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.apache.pekko.actor.DeadLetterSuppression;

/**
 * A host's report that it has lost the store, or that it has just reached it.
 *
 * @param blockedTypes the hosted entity types that need the store; empty if the host has reached it
 */
public record StoreAccessReport(List<String> blockedTypes) implements Envelope, DeadLetterSuppression {
    static final StoreAccessReport REACHED = new StoreAccessReport(List.of());

    private static final String UNREADY_MARK = "unready ";

    public StoreAccessReport {
        blockedTypes = List.copyOf(blockedTypes);
    }

    /** Returns the report of a host that has not been ready yet. */
    static StoreAccessReport unready(Collection<String> hostedTypes) {
        List<String> names = new ArrayList<>(hostedTypes);
        names.add(UNREADY_MARK);
        return new StoreAccessReport(names);
    }

    /** Returns the report of a closed gate. Each has another number, because equal ones add up to an evacuation. */
    static StoreAccessReport joining(Collection<String> hostedTypes, long number) {
        List<String> names = new ArrayList<>(hostedTypes);
        names.add(StoreAccessTable.JOINING_MARK + number);
        return new StoreAccessReport(names);
    }

    boolean isUnready() {
        return blockedTypes.stream().anyMatch(name -> name.startsWith(UNREADY_MARK));
    }
}
