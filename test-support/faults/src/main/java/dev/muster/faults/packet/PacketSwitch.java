package dev.muster.faults.packet;

import dev.muster.faults.link.Direction;
import dev.muster.faults.link.LinkState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides the fate of each packet between two nodes according to the {@link LinkState} of its direction.
 *
 * <p>Delays are sampled per packet, so a delay range reorders packets. As in the simulator, a cut is checked at arrival
 * time, so packets that are in flight when a cut begins are lost. Bandwidth, loss, duplication, replay and delay also
 * follow the simulator's model, with the total packet length as the message size. Not thread safe.
 */
public final class PacketSwitch {
    private final RandomGenerator random;
    private final InFlightQueue inFlight;
    private final TcpFlowTable flows = new TcpFlowTable();
    private final SortedMap<String, Integer> addresses = new TreeMap<>();
    private final Map<Integer, String> names = new HashMap<>();
    private final SortedMap<Direction, PacketLink> links = new TreeMap<>();
    private final Map<Long, PacketLink> linksByAddresses = new HashMap<>();
    private final Map<PacketDropReason, Long> unroutable = new EnumMap<>(PacketDropReason.class);

    /**
     * Creates a switch without nodes.
     *
     * @param capacity the maximum number of in-flight packets, at least 1; further packets are dropped
     */
    public PacketSwitch(RandomGenerator random, int capacity) {
        this.random = random;
        this.inFlight = new InFlightQueue(capacity);
    }

    /**
     * Adds a node with the given IPv4 address.
     *
     * @throws IllegalArgumentException if the name or the address is already in use
     */
    public void attach(String name, int address) {
        if (addresses.containsKey(name) || names.containsKey(address)) {
            throw new IllegalArgumentException("name and address must not be in use, were " + name + " and " + address);
        }
        addresses.forEach((other, otherAddress) -> {
            addLink(name, address, other, otherAddress);
            addLink(other, otherAddress, name, address);
        });
        addresses.put(name, address);
        names.put(address, name);
    }

    private void addLink(String from, int fromAddress, String to, int toAddress) {
        PacketLink link = new PacketLink(to, inFlight);
        links.put(new Direction(from, to), link);
        linksByAddresses.put(addressPairKey(fromAddress, toAddress), link);
    }

    private static long addressPairKey(int from, int to) {
        return (long) from << 32 | (to & 0xFFFFFFFFL);
    }

    /**
     * Replaces the state of a direction.
     *
     * @throws IllegalArgumentException if one of the nodes is not attached
     */
    public void setState(Direction direction, LinkState state) {
        requireLink(direction).setState(state);
    }

    public LinkState state(Direction direction) {
        return requireLink(direction).state();
    }

    /** Returns a snapshot of the direction's packet counters. */
    public PacketLinkStats stats(Direction direction) {
        return requireLink(direction).stats();
    }

    private PacketLink requireLink(Direction direction) {
        PacketLink link = links.get(direction);
        if (link == null) {
            throw new IllegalArgumentException(
                    "both ends must be attached, were " + direction + "; attached are " + addresses.keySet());
        }
        return link;
    }

    /** Returns all directions between attached nodes, sorted. */
    public List<Direction> directions() {
        return List.copyOf(links.keySet());
    }

    /** Returns the number of packets that were dropped before they reached a link, by reason. */
    public SortedMap<PacketDropReason, Long> unroutableDrops() {
        return Collections.unmodifiableSortedMap(new TreeMap<>(unroutable));
    }

    public int inFlightCount() {
        return inFlight.size();
    }

    /**
     * Accepts a packet from the node {@code from} and returns all deliveries that are now due, which may include this
     * packet.
     */
    public List<PacketDelivery> receive(long nowNanos, String from, byte[] bytes) {
        long randomBits = random.nextLong();
        Optional<Ipv4Packet> packet = Ipv4Packet.parse(bytes);
        if (packet.isEmpty()) {
            countUnroutable(PacketDropReason.NOT_IPV4);
            return tick(nowNanos);
        }
        return receive(nowNanos, randomBits, from, packet.get());
    }

    private List<PacketDelivery> receive(long nowNanos, long randomBits, String from, Ipv4Packet packet) {
        PacketLink link = linksByAddresses.get(addressPairKey(packet.sourceAddress(), packet.destinationAddress()));
        if (link == null || !from.equals(names.get(packet.sourceAddress()))) {
            countUnroutable(PacketDropReason.NO_NODE);
            return tick(nowNanos);
        }
        link.countSent();
        TcpSegment segment = TcpSegment.parse(packet).orElse(null);
        if (segment != null && (link.state().isRejecting() || flows.trackAndCheckReset(segment))) {
            link.countDrop(link.state().isRejecting() ? PacketDropReason.REJECTED : PacketDropReason.RESET);
            List<PacketDelivery> deliveries = new ArrayList<>(tick(nowNanos));
            TcpFlow.resetReplyTo(segment).ifPresent(resetReply -> deliveries.add(new PacketDelivery(from, resetReply)));
            return deliveries;
        }
        if (segment != null && flows.isSilenced(segment)) {
            link.countDrop(PacketDropReason.SILENCED);
            return tick(nowNanos);
        }
        link.transmit(nowNanos, randomBits, packet);
        return tick(nowNanos);
    }

    private void countUnroutable(PacketDropReason reason) {
        unroutable.merge(reason, 1L, Long::sum);
    }

    /** Removes and returns the deliveries that are due at {@code nowNanos}. */
    public List<PacketDelivery> tick(long nowNanos) {
        List<PacketDelivery> deliveries = new ArrayList<>(1);
        for (InFlightQueue.InFlightPacket next = inFlight.pollArrived(nowNanos);
                next != null;
                next = inFlight.pollArrived(nowNanos)) {
            PacketLink link = next.link();
            if (link.state().isCut() && !passesCut(next.packet())) {
                link.countDrop(PacketDropReason.CUT);
            } else {
                link.countArrived();
                deliveries.add(new PacketDelivery(link.to(), next.packet()));
            }
        }
        return deliveries;
    }

    private boolean passesCut(Ipv4Packet packet) {
        @Nullable
        PacketLink reverseLink =
                linksByAddresses.get(addressPairKey(packet.destinationAddress(), packet.sourceAddress()));
        boolean isOneWay = reverseLink != null && !reverseLink.state().isCut();
        return isOneWay
                && TcpSegment.parse(packet).filter(TcpSegment::isBareAck).isPresent();
    }

    /** Returns the time until the next in-flight packet is due, or {@link Long#MAX_VALUE} if there is none. */
    public long nanosUntilNextArrival(long nowNanos) {
        return inFlight.nanosUntilNextArrival(nowNanos);
    }

    /**
     * Resets the tracked TCP connections between the two nodes; the switch tracks the 4096 most recently used
     * connections.
     *
     * @return the RST packets, which are to be delivered immediately, regardless of cuts and other faults
     * @throws IllegalArgumentException if one of the nodes is not attached
     */
    public List<PacketDelivery> reset(String first, String second) {
        requireLink(new Direction(first, second));
        List<PacketDelivery> deliveries = new ArrayList<>();
        for (Ipv4Packet reset : flows.resetAllBetween(addressOf(first), addressOf(second))) {
            deliveries.add(new PacketDelivery(reset.destinationAddress() == addressOf(first) ? first : second, reset));
        }
        return deliveries;
    }

    /**
     * Drops all further segments of the open TCP connections that were opened in the direction from the selected ports.
     *
     * @return the number of these connections
     * @throws IllegalArgumentException if one of the nodes is not attached
     */
    public int silence(Direction direction, IntPredicate sourcePorts) {
        requireLink(direction);
        return flows.silence(addressOf(direction.from()), addressOf(direction.to()), sourcePorts);
    }

    private int addressOf(String name) {
        Integer address = addresses.get(name);
        if (address == null) {
            throw new AssertionError("a link leads to [" + name + "], which has no address");
        }
        return address;
    }
}
