package dev.muster.membership.swim;

import dev.muster.membership.swim.MemberState.SuspectingNodes;
import java.time.Duration;

/**
 * The settings of the SWIM protocol.
 *
 * @param probe the settings for probes
 * @param suspicion the settings for suspicion timeouts
 * @param gossip the settings for disseminating updates
 * @param exchange the settings for anti-entropy and tombstones
 */
public record SwimSettings(Probe probe, Suspicion suspicion, Gossip gossip, Exchange exchange) {
    /**
     * The settings for probes.
     *
     * @param interval the protocol period, in which one member is probed; 10 ms to 1 min. Defaults: LAN 1 s, local 200
     *     ms, WAN 3 s
     * @param leastTimeout the minimum time to wait for a direct ack, however short the round trips are. Defaults: LAN
     *     50 ms, local 20 ms, WAN 300 ms
     * @param mostTimeout the maximum time to wait for a direct ack, also used until a round trip has been measured;
     *     must be shorter than {@code interval}. Defaults: LAN 500 ms, local 100 ms, WAN 2 s
     * @param helpers the number of members that are asked for an indirect probe (SWIM's k), 0 to 16; default 3
     */
    public record Probe(Duration interval, Duration leastTimeout, Duration mostTimeout, int helpers) {
        public Probe {
            requireBetween("interval", interval, Duration.ofMillis(10), Duration.ofMinutes(1));
            requireBetween("leastTimeout", leastTimeout, Duration.ofMillis(1), mostTimeout);
            if (mostTimeout.compareTo(interval) >= 0) {
                throw new IllegalArgumentException(
                        "mostTimeout must be shorter than interval, was " + mostTimeout + " >= " + interval);
            }
            requireBetween("helpers", helpers, 0, 16);
        }
    }

    /**
     * The settings for the time that a suspect has to refute a suspicion.
     *
     * @param least the minimum timeout, which applies once enough nodes have confirmed the suspicion; at least two
     *     probe intervals. It is extended in clusters so large that a refutation takes longer to spread. Defaults: LAN
     *     4 s, local 2 s, WAN 12 s
     * @param factor the maximum timeout as a multiple of the minimum (Lifeguard's beta), 1 to 20; default 6
     * @param confirmations the number of additional suspecting nodes that reduces the timeout to the minimum
     *     (Lifeguard's K), 0 to 3; default 3
     */
    public record Suspicion(Duration least, double factor, int confirmations) {
        public Suspicion {
            requireBetween("least", least, Duration.ofMillis(20), Duration.ofMinutes(10));
            requireBetween("factor", factor, 1.0, 20.0);
            requireBetween("confirmations", confirmations, 0, SuspectingNodes.MAX_SIZE - 1);
        }
    }

    /**
     * The settings for disseminating updates.
     *
     * @param interval the time between gossip rounds while updates are queued; 10 ms to 1 min. Defaults: LAN 200 ms,
     *     local 50 ms, WAN 500 ms
     * @param fanout the number of random recipients per round, 1 to 16; default 3 (WAN 4)
     * @param retransmits how many times a node sends each update, as a multiple of the rounded-up natural logarithm of
     *     the cluster size (SWIM's lambda); 1 to 10; default 3
     * @param packetBytes the maximum size of a packet with gossip; 1200, so that the largest member state fits, to
     *     8192; default 1400
     */
    public record Gossip(Duration interval, int fanout, double retransmits, int packetBytes) {
        public Gossip {
            requireBetween("interval", interval, Duration.ofMillis(10), Duration.ofMinutes(1));
            requireBetween("fanout", fanout, 1, 16);
            requireBetween("retransmits", retransmits, 1.0, 10.0);
            requireBetween("packetBytes", packetBytes, 1200, 8192);
        }
    }

    /**
     * The settings for anti-entropy and tombstones.
     *
     * @param interval the time between periodic exchanges with a random member; it is extended in clusters of more than
     *     32 nodes. Defaults: LAN 30 s, local 15 s, WAN 60 s
     * @param gossipToUnreachable how long an unreachable node continues to receive gossip, so that it can refute.
     *     Defaults: LAN 30 s, local 15 s, WAN 60 s
     * @param tombstoneLife how long tombstones are kept. It must exceed the duration of any partition that should heal
     *     automatically. Default 24 h
     */
    public record Exchange(Duration interval, Duration gossipToUnreachable, Duration tombstoneLife) {
        public Exchange {
            requireBetween("interval", interval, Duration.ofMillis(100), Duration.ofHours(1));
            requireBetween("gossipToUnreachable", gossipToUnreachable, Duration.ZERO, Duration.ofHours(1));
            requireBetween("tombstoneLife", tombstoneLife, interval.multipliedBy(10), Duration.ofDays(30));
        }
    }

    public SwimSettings {
        requireBetween("suspicion.least", suspicion.least(), probe.interval().multipliedBy(2), Duration.ofMinutes(10));
        requireBetween("gossip.interval", gossip.interval(), Duration.ofMillis(10), probe.interval());
    }

    /** Returns the defaults for nodes on one local network. */
    public static SwimSettings lan() {
        return new SwimSettings(
                new Probe(Duration.ofSeconds(1), Duration.ofMillis(50), Duration.ofMillis(500), 3),
                new Suspicion(Duration.ofSeconds(4), 6, 3),
                new Gossip(Duration.ofMillis(200), 3, 3, 1400),
                new Exchange(Duration.ofSeconds(30), Duration.ofSeconds(30), Duration.ofHours(24)));
    }

    /** Returns a copy with the given suspicion settings. */
    public SwimSettings with(Suspicion other) {
        return new SwimSettings(probe, other, gossip, exchange);
    }

    /** Returns a copy with the given gossip settings. */
    public SwimSettings with(Gossip other) {
        return new SwimSettings(probe, suspicion, other, exchange);
    }

    private static <T extends Comparable<T>> void requireBetween(String name, T value, T min, T max) {
        if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
            throw new IllegalArgumentException(
                    name + " must be between " + format(min) + " and " + format(max) + ", was " + format(value));
        }
    }

    private static String format(Object value) {
        return value instanceof Duration duration ? duration.toMillis() + " ms" : value.toString();
    }
}
