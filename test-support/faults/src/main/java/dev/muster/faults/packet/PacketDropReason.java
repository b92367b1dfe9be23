package dev.muster.faults.packet;

/** The reason why the switch dropped a packet. */
public enum PacketDropReason {
    /** The direction was cut at the time when the packet would have arrived. */
    CUT,
    /** The packet was dropped by random loss. */
    LOST,
    /** The queue of a bandwidth-limited link was full. */
    QUEUE_FULL,
    /** The limit on in-flight packets across all links was reached. */
    TOO_MANY_UNDER_WAY,
    /** The packet belongs to a connection that was reset; its sender received another reset. */
    RESET,
    /** The packet belongs to a connection that was silenced. */
    SILENCED,
    /** The direction rejects TCP segments; the sender received a reset. */
    REJECTED,
    /** No node has the destination address, or the source address is not the sender's. */
    NO_NODE,
    /** The bytes are not a well-formed IPv4 packet. */
    NOT_IPV4
}
