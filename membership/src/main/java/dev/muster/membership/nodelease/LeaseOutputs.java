package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;

/** Collects what the lease protocol needs done, in order. */
public interface LeaseOutputs {
    void send(NodeId to, LeaseMessage message);

    void probePort(NodeId node);
}
