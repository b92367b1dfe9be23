package dev.muster.sharding.release;

import com.typesafe.config.Config;
import dev.muster.membership.swim.MembershipView;
import dev.muster.sharding.codec.MessageLimit;
import java.util.Collection;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How large a message a member takes, as a role, which its cluster gossips with it. Members of former releases have none: they take only what fits a
 * frame, and know no messages that come in pieces.
 */
public final class MessageRoles {
    private static final String LIMIT_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "takes:";
    private static final Pattern LIMIT_PATTERN = Pattern.compile(LIMIT_PREFIX + "([0-9]{1,9})");

    /** The role of a member that knows messages which entities store before they send them, and reminders. */
    public static final String STORED_MESSAGES = MembershipView.INTERNAL_ROLE_PREFIX + "stored-messages";

    /** The role of a member that reads such messages and reminders with a trace context, too. */
    public static final String STORED_TRACES = MembershipView.INTERNAL_ROLE_PREFIX + "stored-traces";

    private MessageRoles() {}

    /**
     * The role of a member with a configuration.
     *
     * @throws IllegalArgumentException if {@code muster.largest-message} is out of range
     */
    public static String limitRole(Config config) {
        return LIMIT_PREFIX + MessageLimit.fromConfig(config).bytes();
    }

    /** How many bytes a message to a member with these roles may have; 0 if it does not say it. */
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
