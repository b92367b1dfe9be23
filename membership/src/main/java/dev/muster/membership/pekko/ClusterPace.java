package dev.muster.membership.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The settings that let Pekko Cluster run slowly while membership is settled. Pekko's timers cannot change their
 * intervals, so they get the slow ones, and {@link ClusterPacer} adds the ticks and messages that a change needs.
 */
public final class ClusterPace {
    /** Heartbeats at this multiple of their interval still arrive well within the acceptable pause of each profile. */
    public static final int SLOWDOWN = 4;

    /**
     * {@link GossipStar} spreads the changes, so Pekko's random gossip only repairs what that misses. Its cost grows with
     * the time that a change takes, and it triples its rate meanwhile.
     */
    public static final int GOSSIP_SLOWDOWN = 25;

    private static final String DETECTOR = "pekko.cluster.failure-detector";

    /** The factor is in the detector's section, because a failure detector receives no other settings. */
    public static final String SLOWDOWN_KEY = "muster-slowdown";

    private static final String GOSSIP = "pekko.cluster.gossip-interval";
    private static final String LEADER = "pekko.cluster.leader-actions-interval";
    private static final String REAPER = "pekko.cluster.unreachable-nodes-reaper-interval";
    private static final String HEARTBEAT = DETECTOR + ".heartbeat-interval";
    private static final String MONITORS = DETECTOR + ".monitored-by-nr-of-members";
    private static final String WEAKLY_UP = "pekko.cluster.allow-weakly-up-members";
    private static final String HANDSHAKE = "pekko.remote.artery.advanced.inject-handshake-interval";
    private static final String STOP_IDLE = "pekko.remote.artery.advanced.stop-idle-outbound-after";

    /** The settings that {@link #slowDown} changes or relies on. */
    public static final List<String> KEYS =
            List.of(GOSSIP, LEADER, REAPER, HEARTBEAT, WEAKLY_UP, HANDSHAKE, DETECTOR + ".acceptable-heartbeat-pause");

    private ClusterPace() {}

    /** Returns a configuration in which the intervals of {@code config} apply only while membership changes. */
    public static Config slowDown(Config config) {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put(DETECTOR + "." + SLOWDOWN_KEY, SLOWDOWN);
        for (String key : List.of(LEADER, REAPER, HEARTBEAT)) {
            values.put(key, config.getDuration(key).toMillis() * SLOWDOWN + " ms");
        }
        values.put(GOSSIP, config.getDuration(GOSSIP).toMillis() * GOSSIP_SLOWDOWN + " ms");
        // Pekko measures this wait by counting the leader's ticks, which are its own and those of the pacer.
        if (config.getString(WEAKLY_UP).matches("\\d.*")) { // It can also be on or off.
            values.put(WEAKLY_UP, config.getDuration(WEAKLY_UP).toMillis() * (SLOWDOWN + 1) + " ms");
        }
        // SWIM watches all members, and ExtraMonitors passes its findings to Pekko.
        if ("reference.conf".equals(config.getValue(MONITORS).origin().resource())) {
            values.put(MONITORS, 3);
        }
        // ControlTransport repeats the handshake at once if a peer may have restarted.
        // Artery stops a connection that has had no handshake for its idle time, even if it carries messages.
        values.put(HANDSHAKE, config.getDuration(STOP_IDLE).toMillis() * 4 / 5 + " ms");
        return ConfigFactory.parseMap(values).withFallback(config);
    }

    /** Returns the factor by which Pekko's intervals have been lengthened, or 1. */
    public static int readSlowdown(Config detectorSection) {
        return detectorSection.hasPath(SLOWDOWN_KEY) ? detectorSection.getInt(SLOWDOWN_KEY) : 1;
    }
}
