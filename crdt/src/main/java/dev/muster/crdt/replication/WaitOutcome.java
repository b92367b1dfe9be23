package dev.muster.crdt.replication;

/**
 * The result of a flush, read or catch-up request.
 *
 * @param requestId the ID that the caller assigned to the request
 * @param reached the number of members that responded, including this node; for a session token, the number of its
 *     shards that caught up
 * @param needed the number required for success; the request failed if {@code reached} is less
 * @param isUnsatisfiable whether waiting longer could not help, because the cluster has too few members or the missing
 *     writes are lost
 */
public record WaitOutcome(long requestId, int reached, int needed, boolean isUnsatisfiable) {}
