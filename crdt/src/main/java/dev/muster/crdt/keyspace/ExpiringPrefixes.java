package dev.muster.crdt.keyspace;

import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The times to live of top-level keys by name prefix. The longest matching prefix applies.
 *
 * @param millisByPrefix the time to live of each prefix, in milliseconds
 */
@Pure
public record ExpiringPrefixes(NavigableMap<String, Long> millisByPrefix) {
    public static final ExpiringPrefixes NONE = new ExpiringPrefixes(new TreeMap<>());

    private static final int MAX_DAYS = 3650;
    private static final String ROLE_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "expires:";

    public ExpiringPrefixes {
        millisByPrefix = Collections.unmodifiableNavigableMap(new TreeMap<>(millisByPrefix));
    }

    /** Validates a user-supplied time to live. */
    public static Duration requireValid(String name, Duration timeToLive) {
        if (!isValid(timeToLive)) {
            throw new IllegalArgumentException(name + " must be 1 second to " + MAX_DAYS + " days, was " + timeToLive);
        }
        return timeToLive;
    }

    static boolean isValid(Duration timeToLive) {
        return timeToLive.compareTo(Duration.ofSeconds(1)) >= 0 && timeToLive.compareTo(Duration.ofDays(MAX_DAYS)) <= 0;
    }

    /** Returns the cluster role with which a member advertises the time to live of a prefix. */
    public static String toRole(String prefix, Duration timeToLive) {
        return ROLE_PREFIX + timeToLive.toMillis() + ":" + prefix;
    }

    public static ExpiringPrefixes fromRoles(Collection<String> roles) {
        NavigableMap<String, Long> all = new TreeMap<>();
        for (String role : roles) {
            if (role.startsWith(ROLE_PREFIX)) {
                int colon = role.indexOf(':', ROLE_PREFIX.length());
                all.merge(
                        role.substring(colon + 1),
                        Long.parseLong(role.substring(ROLE_PREFIX.length(), colon)),
                        Math::max);
            }
        }
        return new ExpiringPrefixes(all);
    }

    /** Combines the prefixes of two members. If they disagree about a prefix, the longer time wins. */
    public ExpiringPrefixes union(ExpiringPrefixes other) {
        NavigableMap<String, Long> all = new TreeMap<>(millisByPrefix);
        other.millisByPrefix.forEach((prefix, millis) -> all.merge(prefix, millis, Math::max));
        return new ExpiringPrefixes(all);
    }

    /** Returns the time to live of a top-level name, or zero if it has none. */
    public long millisOf(String name) {
        for (Map.Entry<String, Long> rule :
                millisByPrefix.headMap(name, true).descendingMap().entrySet()) {
            if (name.startsWith(rule.getKey())) {
                return rule.getValue();
            }
        }
        return 0;
    }

    /** Returns the shortest time to live, or {@link Long#MAX_VALUE} if there is none. */
    public long shortestMillis() {
        return millisByPrefix.values().stream().min(Long::compare).orElse(Long.MAX_VALUE);
    }
}
