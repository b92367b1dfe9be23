package dev.muster.membership.swim;

/**
 * The protocol rules that a simulation can disable. Disabling an extension to plain SWIM measures its benefit, and
 * disabling an essential rule checks that the simulation detects the resulting bug. All rules are enabled in
 * production.
 */
public enum SwimRule {
    /** A suspected node refutes the suspicion by raising its incarnation (SWIM section 4.2). */
    REFUTATION,
    /** At equal incarnations, ALIVE does not override SUSPECT (SWIM section 4.2). */
    SUSPECT_OVERRIDES_ALIVE,
    /** The probe order is reshuffled for each round (SWIM section 4.3). */
    RESHUFFLE,
    /**
     * UNREACHABLE from an anti-entropy exchange counts only as SUSPECT, so that the node can refute it. UNREACHABLE for
     * an unknown node is ignored.
     */
    DISTRUST_STALE_UNREACHABLE,
    /** Queueing an update for gossip does not reset the transmit counts of other updates. */
    KEEP_TRANSMIT_COUNTS,
    /** Nodes that left or were removed keep a tombstone, so that stale gossip cannot bring them back. */
    TOMBSTONES,
    /** Two processes with the same address but different uids are different nodes. */
    DISTINGUISH_UIDS,

    /**
     * A node that misses acks or nacks, or has to refute a suspicion, lengthens its probe interval and timeout
     * (Lifeguard section IV.A).
     */
    LOCAL_HEALTH,
    /** A helper sends a nack if the target of an indirect probe does not respond (Lifeguard section IV.A). */
    NACKS,
    /** A suspicion timeout starts long, and confirmations by other nodes shorten it (Lifeguard section IV.B). */
    CONFIRMATIONS,
    /**
     * A ping to a suspect always carries the suspicion, ahead of other gossip (the buddy system of Lifeguard section
     * IV.C).
     */
    BUDDY,

    /** Suspicion timeouts advance only while this node is running and receiving packets; see {@link LiveClock}. */
    LIVE_CLOCK,
    /** A probe has no result if this node stalled, or received no packets at all, while it was in flight. */
    VOID_PROBES,
    /** A node whose probe fails asks other members to probe the suspect immediately. */
    WITNESSES,
    /**
     * The minimum suspicion timeout is based on the time that a refutation takes to spread, instead of growing with
     * log10 of the cluster size.
     */
    REFUTATION_TIME,
    /** An ack contains the status that its sender has stored for the recipient. */
    STATUS_IN_ACK,
    /** A suspect or unreachable node that sends packets without refuting is sent its own state. */
    ECHO,
    /** Acks carry a digest of the member table, and a persistent mismatch starts an anti-entropy exchange. */
    DIGESTS,
    /** The probe timeout adapts to the measured round-trip times. */
    ADAPTIVE_TIMEOUT,
    /**
     * A missing ack or nack does not worsen local health if other nodes also suspect the node that failed to send it.
     */
    SHARED_BLAME,
    /** A late tick worsens local health. */
    LATE_TIMERS,
    /**
     * A node that has bad local health, and was recently suspected itself, does not declare a member unreachable that no
     * other node suspects.
     */
    SELF_DOUBT,
    /** After a failed probe, the next target is a helper that did not respond either. */
    SILENT_HELPERS,
    /** In a large cluster, an ack that arrives after its timeout worsens local health. */
    LATE_ACKS
}
