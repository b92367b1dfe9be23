package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.rules.FormationRule;
import dev.muster.membership.rules.PlantedFaults;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What the parts of {@link FormationProtocol} need to know about their node.
 *
 * @param startNanos the time at which the node started, on the clock of the protocol's inputs
 * @param startEpochSeconds the same time on the wall clock, which only determines the older of two clusters
 * @param listeningPeriod how long a node without a cluster record waits for the polls of a running cluster, before it may
 *     form another
 * @param maxLeaseDuration how long a member may keep acting after it loses contact with the others, or null if no store
 *     keeps a cluster record
 * @param storeId the id of the node's store, or 0 if it has none
 * @param isLeaseEnforced whether node leases are enforced. Any other downing relies on Pekko to remove a restarted
 *     member
 */
public record FormationContext(
        NodeId self,
        long startNanos,
        long startEpochSeconds,
        FormationSettings settings,
        Duration listeningPeriod,
        @Nullable Duration maxLeaseDuration,
        long storeId,
        boolean isLeaseEnforced,
        PlantedFaults faults) {
    long epochSecondsAt(long nowNanos) {
        return startEpochSeconds + (nowNanos - startNanos) / 1_000_000_000L;
    }

    boolean disables(FormationRule rule) {
        return faults.disables(rule);
    }
}
