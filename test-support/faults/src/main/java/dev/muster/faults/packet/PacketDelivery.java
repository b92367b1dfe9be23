package dev.muster.faults.packet;

/**
 * A packet that is due for delivery to a node.
 *
 * @param to the name of the receiving node
 * @param packet the packet to deliver
 */
public record PacketDelivery(String to, Ipv4Packet packet) {}
