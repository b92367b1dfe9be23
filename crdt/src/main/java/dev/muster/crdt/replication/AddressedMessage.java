package dev.muster.crdt.replication;

import dev.muster.membership.NodeId;

/**
 * What the replicator wants done: send a message, which may be lost.
 *
 * @param to a neighbor
 * @param message what to send
 */
public record AddressedMessage(NodeId to, ReplicationMessage message) {}
