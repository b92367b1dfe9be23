package dev.muster.membership.pekko;

/** SWIM's verdict on another member, as far as the {@link ClusterPacer} needs it. */
public enum PeerCondition {
    HEALTHY,
    /** It is alive, but answered this node's last probe only through helpers. */
    LINK_DOWN,
    /** It is a suspect or unknown, or this node is isolated. */
    UNCERTAIN,
    /** It is unreachable for all, is being downed, or has been replaced by another process. */
    FAILED
}
