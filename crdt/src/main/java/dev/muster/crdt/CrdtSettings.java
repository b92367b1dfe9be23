package dev.muster.crdt;

import java.time.Duration;

/**
 * Settings for the replication of CRDTs. They are set in code and have no configuration keys; the defaults below are
 * those of {@link #lan()}.
 *
 * @param flushInterval how long local writes are batched before they are sent. A shorter interval makes writes visible
 *     on other nodes sooner; a longer one combines more writes into each message. 1 ms to 10 s; default 20 ms.
 * @param retransmitAfter how long to wait for an acknowledgment before resending. The wait grows to eight times this
 *     value for a member that does not respond. Set it above the 99th percentile of the round-trip time. With more than nine members, it is also the time between two batches of relayed changes. From
 *     {@code flushInterval} to 1 minute; default 300 ms.
 * @param digestInterval how often this node compares digests with each peer to repair differences that deltas missed
 *     (anti-entropy). The interval grows to four times this value while no differences are found. From
 *     {@code retransmitAfter} to 1 h; default 1 s.
 * @param bufferBytes how many bytes of metadata about removed data are kept until all members have received it. A
 *     member that is unresponsive for longer is sent a list of all removed writes of each affected shard. 64 KiB to 1
 *     GiB; default 8 MiB.
 * @param maxClockDrift how far ahead another node's timestamp may be and still advance this node's hybrid logical
 *     clock. Data with a later timestamp is accepted but does not advance the clock. 1 ms to 1 h; default 60 s.
 * @param hideAfter how long a member may be unreachable before its presence entries are hidden. They reappear when the
 *     member is reachable again. If the member is hidden repeatedly, it must first stay reachable for this long, and
 *     for twice as long each further time, up to 16 times this value. Choose a value above your nodes' longest pauses,
 *     or their sessions disappear during those pauses. 0 to 1 h; default 5 s.
 */
public record CrdtSettings(
        Duration flushInterval,
        Duration retransmitAfter,
        Duration digestInterval,
        int bufferBytes,
        Duration maxClockDrift,
        Duration hideAfter) {

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a value is outside its range
     */
    public CrdtSettings {
        requireBetween("flushInterval", flushInterval, Duration.ofMillis(1), Duration.ofSeconds(10));
        requireBetween("retransmitAfter", retransmitAfter, flushInterval, Duration.ofMinutes(1));
        requireBetween("digestInterval", digestInterval, retransmitAfter, Duration.ofHours(1));
        requireBetween("maxClockDrift", maxClockDrift, Duration.ofMillis(1), Duration.ofHours(1));
        requireBetween("hideAfter", hideAfter, Duration.ZERO, Duration.ofHours(1));
        if (bufferBytes < 64 << 10 || bufferBytes > 1 << 30) {
            throw new IllegalArgumentException("bufferBytes must be 65536 to 1073741824, was " + bufferBytes);
        }
    }

    /** Returns the default settings, which suit nodes in one data center. */
    public static CrdtSettings lan() {
        return new CrdtSettings(
                Duration.ofMillis(20),
                Duration.ofMillis(300),
                Duration.ofSeconds(1),
                8 << 20,
                Duration.ofSeconds(60),
                Duration.ofSeconds(5));
    }

    /**
     * Returns settings for nodes on one machine, with which changes propagate and new nodes catch up sooner: a flush
     * interval of 10 ms, retransmission after 200 ms, and a digest interval of 500 ms.
     */
    public static CrdtSettings local() {
        return new CrdtSettings(
                Duration.ofMillis(10),
                Duration.ofMillis(200),
                Duration.ofMillis(500),
                8 << 20,
                Duration.ofSeconds(60),
                Duration.ofSeconds(5));
    }

    /**
     * Returns settings for nodes on a wide-area network: a flush interval of 50 ms, retransmission after 1 s, a digest
     * interval of 3 s, and presence entries that are hidden after 15 s.
     */
    public static CrdtSettings wan() {
        return new CrdtSettings(
                Duration.ofMillis(50),
                Duration.ofSeconds(1),
                Duration.ofSeconds(3),
                8 << 20,
                Duration.ofSeconds(60),
                Duration.ofSeconds(15));
    }

    /** Returns a copy with a different {@link #flushInterval()}. */
    public CrdtSettings withFlushInterval(Duration interval) {
        return new CrdtSettings(interval, retransmitAfter, digestInterval, bufferBytes, maxClockDrift, hideAfter);
    }

    /** Returns a copy with a different {@link #digestInterval()}. */
    public CrdtSettings withDigestInterval(Duration interval) {
        return new CrdtSettings(flushInterval, retransmitAfter, interval, bufferBytes, maxClockDrift, hideAfter);
    }

    /** Returns a copy with a different {@link #bufferBytes()}. */
    public CrdtSettings withBufferBytes(int bytes) {
        return new CrdtSettings(flushInterval, retransmitAfter, digestInterval, bytes, maxClockDrift, hideAfter);
    }

    private static void requireBetween(String name, Duration value, Duration min, Duration max) {
        if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
            throw new IllegalArgumentException(name + " must be " + min + " to " + max + ", was " + value);
        }
    }
}
