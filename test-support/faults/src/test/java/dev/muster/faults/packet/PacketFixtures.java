package dev.muster.faults.packet;

import dev.muster.faults.link.Direction;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Creates a packet switch with the nodes a, b and c, and packets to send through it. */
final class PacketFixtures {
    static final Direction A_TO_B = new Direction("a", "b");
    static final Direction B_TO_A = A_TO_B.reversed();
    static final int FIN = 1;
    static final int SYN = 2;
    static final int ACK = 16;
    static final int CAPACITY = 10_000;

    private PacketFixtures() {}

    static PacketSwitch open(long seed) {
        PacketSwitch packets = new PacketSwitch(new SplittableRandom(seed), CAPACITY);
        packets.attach("a", address('a'));
        packets.attach("b", address('b'));
        packets.attach("c", address('c'));
        return packets;
    }

    static PacketSwitch open(long seed, LinkFaults aToB) {
        PacketSwitch packets = open(seed);
        packets.setState(A_TO_B, new LinkState(LinkState.Passage.OPEN, aToB));
        return packets;
    }

    static int address(char node) {
        return 198 << 24 | 18 << 16 | node;
    }

    /** Builds a numbered UDP datagram without a checksum. */
    static byte[] udp(char from, char to, int number, int bytes) {
        byte[] datagram = new byte[bytes];
        ByteBuffer packet = header(datagram, from, to, 17);
        packet.putShort((short) 1000).putShort((short) 2000).putShort((short) (bytes - 20));
        packet.putShort((short) 0).putInt(number);
        return datagram;
    }

    static byte[] tcp(char from, char to, int sequence, int acknowledgement, int flags, int payloadBytes) {
        byte[] segment = new byte[40 + payloadBytes];
        ByteBuffer packet = header(segment, from, to, 6);
        packet.putShort((short) from).putShort((short) to).putInt(sequence).putInt(acknowledgement);
        packet.put((byte) 0x50).put((byte) flags);
        packet.putShort(36, (short) InternetChecksum.computeTcp(segment, 20, segment.length));
        return segment;
    }

    private static ByteBuffer header(byte[] bytes, char from, char to, int protocol) {
        ByteBuffer packet = ByteBuffer.wrap(bytes);
        packet.put((byte) 0x45).put((byte) 0).putShort((short) bytes.length).putInt(0x4000);
        packet.put((byte) 64).put((byte) protocol).putShort((short) 0);
        packet.putInt(address(from)).putInt(address(to));
        packet.putShort(10, (short) InternetChecksum.compute(bytes, 0, 20));
        return packet;
    }

    static int number(PacketDelivery delivery) {
        return delivery.packet().intAt(28);
    }

    static byte[] bytes(Ipv4Packet packet) {
        ByteBuffer bytes = ByteBuffer.allocate(packet.length());
        packet.writeTo(bytes);
        return bytes.array();
    }

    /** A delivered packet and its arrival time. */
    record Arrival(long atNanos, PacketDelivery delivery) {
        int number() {
            return PacketFixtures.number(delivery);
        }
    }

    /**
     * Sends {@code count} datagrams from a to b, one every {@code gapNanos}, and runs the switch until no packet is in
     * flight.
     */
    static List<Arrival> run(PacketSwitch packets, long startNanos, int count, long gapNanos, int bytes) {
        List<Arrival> arrivals = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            long nowNanos = startNanos + number * gapNanos;
            drain(packets, nowNanos - gapNanos, nowNanos, arrivals);
            for (PacketDelivery delivery : packets.receive(nowNanos, "a", udp('a', 'b', number, bytes))) {
                arrivals.add(new Arrival(nowNanos, delivery));
            }
        }
        drain(packets, startNanos + (count - 1) * gapNanos, Long.MAX_VALUE / 2 + startNanos, arrivals);
        return arrivals;
    }

    private static void drain(PacketSwitch packets, long fromNanos, long untilNanos, List<Arrival> arrivals) {
        long nowNanos = fromNanos;
        while (packets.inFlightCount() > 0 && nowNanos + packets.nanosUntilNextArrival(nowNanos) - untilNanos <= 0) {
            nowNanos += packets.nanosUntilNextArrival(nowNanos);
            for (PacketDelivery delivery : packets.tick(nowNanos)) {
                arrivals.add(new Arrival(nowNanos, delivery));
            }
        }
    }
}
