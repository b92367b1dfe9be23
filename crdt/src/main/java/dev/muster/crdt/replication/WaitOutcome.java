package dev.muster.crdt.replication;

/**
 * The end of a request.
 *
 * @param requestId given by whoever asked
 * @param reached how many members took part in a level, this node included; how many parts of a token this node has
 * @param needed how many it takes; fewer were reached if the request failed
 * @param isUnsatisfiable whether it failed because time would not help: there are not as many members, or what is missing is lost
 */
public record WaitOutcome(long requestId, int reached, int needed, boolean isUnsatisfiable) {}
