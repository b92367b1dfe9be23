package dev.muster.membership.swim;

/**
 * The event counters of {@link Swim}, cumulative since it was created. The constant names are published as metric
 * names.
 */
public enum SwimCounter {
    /** Probes that this node started. */
    PROBES,
    /** Probes that the target acknowledged directly. */
    PROBES_ANSWERED,
    /** Probes that were acknowledged only through a helper (an indirect probe). */
    PROBES_ANSWERED_INDIRECTLY,
    /** Probes that got no ack, which makes the target a suspect. */
    PROBES_FAILED,
    /** Probes whose result was discarded because this node stalled or received no packets at all. */
    PROBES_VOID,
    /** Nacks that were expected from helpers but did not arrive. */
    NACKS_MISSED,
    /** Times this node raised its incarnation to refute a suspicion. */
    REFUTATIONS,
    /** Suspicions that started, whether from a local probe or from gossip. */
    SUSPICIONS,
    /** Suspicions that timed out on this node, making the suspect unreachable. */
    CONVICTIONS,
    /** Probes that this node sent to confirm another node's suspicion. */
    WITNESSED,
    /** Witness requests that were rejected because too many witness probes were in flight. */
    WITNESSES_REFUSED,
    /** Indirect ping requests that were rejected because too many were in flight. */
    RELAYS_REFUSED,
    /** Times a suspect, unreachable or removed node was sent its own state because it appeared unaware of it. */
    ECHOES,
    /** Anti-entropy exchanges that this node started. */
    EXCHANGES,
    /** Updates that were dropped because the incarnation or metadata version was implausibly high. */
    IMPLAUSIBLE_FACTS,
    /** Updates about, or packets from, nodes that have a tombstone. */
    STALE_FACTS,
    /** New nodes that were rejected because the member table was full. */
    MEMBERS_REFUSED,
    /** Unknown nodes from gossip that were not pinged because too many were already pending. */
    STRANGERS_REFUSED,
    /** Times this node detected that its own process had stalled. */
    STALLS,
    /** Updates that were piggybacked on outgoing packets. */
    RUMORS_SENT
}
