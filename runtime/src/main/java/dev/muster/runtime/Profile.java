package dev.muster.runtime;

import dev.muster.membership.marker.Internal;
import dev.muster.runtime.settings.ClusterTimings;

/**
 * A preset of timings for the network between the nodes. It determines, among other things, how long an unresponsive
 * member is tolerated. Set it with {@link Node.Builder#profile} or {@code muster.profile}, to the same value on all
 * nodes.
 */
public enum Profile {
    /**
     * For nodes on one machine; the default. A killed member is replaced after about one second, and an unresponsive
     * one after about five.
     */
    LOCAL,
    /** For nodes on a local network. It tolerates longer pauses and more packet loss than {@link #LOCAL}. */
    LAN,
    /**
     * For nodes in several zones or sites that are tens of milliseconds apart. It tolerates longer interruptions than
     * {@link #LAN}, and takes about half a minute to replace an unresponsive member. It also raises the default of
     * {@code muster.join-timeout} to three minutes, because forming a cluster takes longer.
     */
    WAN;

    /** Returns this profile's timings for Pekko's membership protocol. */
    @Internal
    public ClusterTimings timings() {
        return switch (this) {
            case LOCAL -> ClusterTimings.local();
            case LAN -> ClusterTimings.lan();
            case WAN -> ClusterTimings.wan();
        };
    }
}
