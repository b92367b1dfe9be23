package dev.muster.sharding.cluster.release;

import com.typesafe.config.Config;
import dev.muster.membership.swim.MembershipView;
import dev.muster.sharding.foundation.codec.MessageLimit;
import java.util.Collection;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The cluster roles with which a member advertises its message size limit and the messaging features that it supports.
 * Members on older versions of Muster advertise no limit. They accept only messages that fit in one frame, and cannot
 * receive chunked ones.
 */
public final class MessageRoles {
    private static final String LIMIT_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "takes:";
    private static final Pattern LIMIT_PATTERN = Pattern.compile(LIMIT_PREFIX + "([0-9]{1,9})");

    /** The role of a member that supports outbox messages and reminders. */
    public static final String STORED_MESSAGES = MembershipView.INTERNAL_ROLE_PREFIX + "stored-messages";

    /** The role of a member that can also read outbox messages and reminders that carry a trace context. */
    public static final String STORED_TRACES = MembershipView.INTERNAL_ROLE_PREFIX + "stored-traces";

    /** The role of a member that can continue workflows with loops, detours, branches and children. */
    public static final String WORKFLOW_GRAPHS = MembershipView.INTERNAL_ROLE_PREFIX + "workflow-graphs";

    /** The role of a member that can continue a workflow whose next step is open. */
    public static final String OPEN_WORKFLOW_STEPS = MembershipView.INTERNAL_ROLE_PREFIX + "open-steps";

    /** The role of a member whose entities answer polls. */
    public static final String WATCHES = MembershipView.INTERNAL_ROLE_PREFIX + "watches";

    /** The role of a member that reports the load of its shards to the coordinator. */
    public static final String LOAD_REPORTS = MembershipView.INTERNAL_ROLE_PREFIX + "load-reports";

    /** The role of a member that accepts reports on which hosts reach the store. */
    public static final String STORE_REPORTS = MembershipView.INTERNAL_ROLE_PREFIX + "store-reports";

    /** The role of a member that stops storing the events and states that a joining release cannot read. */
    public static final String NARROWER_READERS = MembershipView.INTERNAL_ROLE_PREFIX + "narrower-readers";

    /** The role of a member that takes back its queued requests in a hand-off, and pauses them when told to. */
    public static final String BACK_PRESSURE = MembershipView.INTERNAL_ROLE_PREFIX + "back-pressure";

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
