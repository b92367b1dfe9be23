package dev.muster.simulation.formation;

import org.jspecify.annotations.Nullable;

/**
 * How one race ended.
 *
 * @param seed that replays it
 * @param nodeCount how many started
 * @param initialNodes how many were needed
 * @param violation the broken invariant, or null
 * @param settledNanos from the end of the faults until one cluster held everyone
 * @param clustersFormed how many clusters were formed, one after the other
 * @param dissolutions how many nodes dissolved what was not confirmed
 * @param voteRequests how often votes were asked for
 * @param messagesDelivered how many messages of formation were delivered
 * @param traceHash equal for two runs of one seed
 */
public record FormationRaceResult(
        long seed,
        int nodeCount,
        int initialNodes,
        @Nullable String violation,
        long settledNanos,
        int clustersFormed,
        int dissolutions,
        int voteRequests,
        long messagesDelivered,
        long traceHash) {}
