package dev.muster.membership.swim;

/** Whether the local node is receiving failure detection traffic from any other node. */
public enum Isolation {
    /** The node has recently received a packet from another node, or has no peers to expect one from. */
    CONNECTED,
    /**
     * The node has received nothing from any peer for at least the minimum suspicion timeout. It may itself be cut off
     * from the network, so it does not mark other nodes unreachable.
     */
    ISOLATED
}
