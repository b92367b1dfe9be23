package dev.muster.membership.downing;

import com.typesafe.config.Config;
import dev.muster.membership.swim.MembershipView;

/**
 * Reads the operator's promise that a node's connections are direct, with no proxy or rejecting firewall in between. A
 * refused connection proves that a member's process has exited only if both nodes have that promise.
 */
public final class DirectConnections {
    /** The configuration key, whose value is {@code on}, {@code off} or {@code auto}. */
    public static final String SETTING = "muster.downing.direct-connections";

    /** The cluster role with which a member advertises that its connections may not be direct. */
    public static final String BEHIND_PROXY_ROLE = MembershipView.INTERNAL_ROLE_PREFIX + "behind-proxy";

    private DirectConnections() {}

    /** Returns whether the setting is on. {@code auto} means off, because a node cannot detect a transparent proxy. */
    public static boolean areDirect(Config config) {
        return !config.getString(SETTING).equalsIgnoreCase("auto") && config.getBoolean(SETTING);
    }
}
