package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;

/** Collects the messages of the lease protocol, in order. */
public interface LeaseOutputs {
    void send(NodeId to, LeaseMessage message);
}
