package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;

/** Warns once about each foreign cluster or address, whether gossip or the join handshake reveals it. Thread safe. */
public final class StrangerLog {
    private static final Logger LOG = OneLineLogger.of(StrangerLog.class);
    private static final int MAX_ENTRIES = 1_000;

    @GuardedBy("this")
    private final Set<ContactPoint> addresses = new HashSet<>();

    @GuardedBy("this")
    private final Set<Long> clusters = new HashSet<>();

    /** Warns about the node at {@code address}, unless that has been done. */
    public synchronized void warnOnce(ContactPoint address, String reason) {
        if (addresses.size() < MAX_ENTRIES && addresses.add(address)) {
            LOG.warn("Ignoring the node at [{}], which belongs to another cluster: {}", address, reason);
        }
    }

    /** Warns about a stranger, unless that has been done for any node of its cluster. */
    synchronized void warnOnce(ContactPoint address, Strangers.Evidence evidence) {
        if (clusters.size() < MAX_ENTRIES && clusters.add(evidence.foreignId())) {
            warnOnce(
                    address,
                    "it has the same cluster name, but " + evidence.description()
                            + ". If it should be a member, connect it to the same store.");
        } else if (addresses.size() < MAX_ENTRIES) {
            addresses.add(address);
        }
    }
}
