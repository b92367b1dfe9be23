package dev.muster.membership.downing;

import com.typesafe.config.Config;
import dev.muster.membership.swim.MembershipView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;

/**
 * Determines whether a node's connections are direct, with no proxy or firewall in between. A refused connection proves
 * that a member's process has exited only if the refusal comes from the member's own host, which requires both nodes to
 * have direct connections.
 */
public final class DirectConnections {
    /** The configuration key, whose value is {@code on}, {@code off} or {@code auto}. */
    public static final String SETTING = "muster.downing.direct-connections";

    /** The cluster role with which a member advertises that its connections are not direct. */
    public static final String BEHIND_PROXY_ROLE = MembershipView.INTERNAL_ROLE_PREFIX + "behind-proxy";

    private static final String ARTERY_PREFIX = "pekko.remote.artery.";

    private DirectConnections() {}

    /**
     * Returns whether the node with this configuration has direct connections. With {@code auto}, that is the case if
     * the node binds to the same address that it advertises.
     */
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

    /** Returns whether the setting is {@code auto}. */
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
