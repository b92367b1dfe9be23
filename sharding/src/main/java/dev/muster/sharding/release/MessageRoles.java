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
    private static final String TAKES = MembershipView.OWN_ROLES + "takes:";
    private static final Pattern BYTES = Pattern.compile(TAKES + "([0-9]{1,9})");

    /** The role of a member that knows messages which entities store before they send them, and reminders. */
    public static final String STORED_MESSAGES = MembershipView.OWN_ROLES + "stored-messages";

    /** The role of a member that reads such messages and reminders with a trace context, too. */
    public static final String STORED_TRACES = MembershipView.OWN_ROLES + "stored-traces";

    private MessageRoles() {}

    /**
     * The role of a member with a configuration.
     *
     * @throws IllegalArgumentException if {@code muster.largest-message} is out of range
     */
    public static String of(Config config) {
        return TAKES + MessageLimit.of(config).bytes();
    }

    /** How many bytes a message to a member with these roles may have; 0 if it does not say it. */
    public static int largest(Collection<String> roles) {
        return roles.stream()
                .filter(role -> role.startsWith(TAKES))
                .map(BYTES::matcher)
                .filter(Matcher::matches)
                .mapToInt(bytes -> Integer.parseInt(bytes.group(1)))
                .findFirst()
                .orElse(0);
    }
}
