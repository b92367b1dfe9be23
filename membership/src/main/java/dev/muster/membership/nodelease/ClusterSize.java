package dev.muster.membership.nodelease;

import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.PlantedFaults;

/** Separates small clusters, whose members all renew with each other, from those that must save messages. */
public final class ClusterSize {
    private static final int MAX_SMALL_CLUSTER_SIZE = 8;

    private ClusterSize() {}

    public static boolean isLarge(int memberCount, PlantedFaults faults) {
        return memberCount > (faults.disables(DowningRule.SMALL_CLUSTERS_RENEW_DIRECTLY) ? 1 : MAX_SMALL_CLUSTER_SIZE);
    }
}
