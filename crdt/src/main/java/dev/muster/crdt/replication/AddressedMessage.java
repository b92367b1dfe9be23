package dev.muster.crdt.replication;

import dev.muster.membership.NodeId;

/**
 * An output of the replicator: a message to send, without a delivery guarantee.
 *
 * @param to the receiving member
 * @param message the message to send
 */
public record AddressedMessage(NodeId to, ReplicationMessage message) {}
