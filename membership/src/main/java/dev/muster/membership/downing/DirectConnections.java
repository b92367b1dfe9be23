package dev.muster.membership.downing;

import com.typesafe.config.Config;
import dev.muster.membership.swim.MembershipView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;

/** Whether a refused connection comes from a member's own host, so that it proves the member's end. Both ends have to be direct for that. */
public final class DirectConnections {
    /** On, off or auto. */
    public static final String SETTING = "muster.downing.direct-connections";

    /** The role of a member whose connections are not direct, by which the others know it. */
    public static final String BEHIND_PROXY_ROLE = MembershipView.INTERNAL_ROLE_PREFIX + "behind-proxy";

    private static final String ARTERY_PREFIX = "pekko.remote.artery.";

    private DirectConnections() {}

    /** Whether they are at the node with this configuration: as the setting says, or else if it listens where others look for it. */
    public static boolean areDirect(Config config) {
        if (!isAuto(config)) {
            return config.getBoolean(SETTING);
        }
        String port = config.getString(ARTERY_PREFIX + "canonical.port");
        String boundPort = config.getString(ARTERY_PREFIX + "bind.port");
        String host = config.getString(ARTERY_PREFIX + "canonical.hostname");
        String boundHost = config.getString(ARTERY_PREFIX + "bind.hostname");
        return (boundPort.isEmpty() || boundPort.equals(port))
                && (boundHost.isEmpty() || boundHost.equals(host) || isBoundToCanonicalHost(host, boundHost));
    }

    /** Whether a node is to find that out by itself. */
    public static boolean isAuto(Config config) {
        return config.getString(SETTING).equalsIgnoreCase("auto");
    }

    private static boolean isBoundToCanonicalHost(String host, String boundHost) {
        try {
            InetAddress canonical = InetAddress.getByName(host);
            InetAddress bound = InetAddress.getByName(boundHost);
            return bound.isAnyLocalAddress()
                    ? NetworkInterface.getByInetAddress(canonical) != null
                    : canonical.equals(bound);
        } catch (IOException unknown) {
            return false;
        }
    }
}
