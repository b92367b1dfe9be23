package dev.muster.sharding.cluster.release;

import com.typesafe.config.Config;
import dev.muster.entityapi.protocol.MessageLimit;
import dev.muster.membership.swim.MembershipView;
import java.util.Collection;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The cluster roles with which a member advertises the messages that it accepts. */
public final class MessageRoles {
    private static final String LIMIT_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "takes:";
    private static final Pattern LIMIT_PATTERN = Pattern.compile(LIMIT_PREFIX + "([0-9]{1,9})");

    private MessageRoles() {}

    /**
     * Returns the role that advertises the configured message size limit.
     *
     * @throws IllegalArgumentException if {@code muster.largest-message} is out of range
     */
    public static String limitRole(Config config) {
        return LIMIT_PREFIX + MessageLimit.fromConfig(config).bytes();
    }

    /** Returns the message size limit that a member with these roles advertises, or 0 if it advertises none. */
    public static int maxMessageBytes(Collection<String> roles) {
        return roles.stream()
                .filter(role -> role.startsWith(LIMIT_PREFIX))
                .map(LIMIT_PATTERN::matcher)
                .filter(Matcher::matches)
                .mapToInt(bytes -> Integer.parseInt(bytes.group(1)))
                .findFirst()
                .orElse(0);
    }
}
