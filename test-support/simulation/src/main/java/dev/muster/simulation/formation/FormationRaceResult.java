package dev.muster.simulation.formation;

import org.jspecify.annotations.Nullable;

/**
 * The outcome and statistics of one simulated formation race.
 *
 * @param seed the seed that replays the race
 * @param nodeCount the number of hosts
 * @param initialNodes the number of nodes required to form a cluster
 * @param violation a description of the violated invariant, or null if there was none
 * @param settledNanos the time from the end of the faults until all nodes were in one cluster
 * @param clustersFormed the number of clusters that were formed during the race
 * @param dissolutions the number of times a node abandoned its cluster
 * @param voteRequests the number of vote requests that were sent
 * @param messagesDelivered the number of formation messages that were delivered
 * @param traceHash a hash of the network trace, which is identical for two runs with the same seed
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
