package dev.muster.crdt.durable;

import dev.muster.crdt.causal.Key;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.wire.Pure;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The name prefixes that select the durable keys. Presence keys are never durable. */
@Pure
public record DurableKeyPrefixes(SortedSet<String> all) {
    /** The empty set of prefixes, with which no key is durable. */
    public static final DurableKeyPrefixes NONE = new DurableKeyPrefixes(new TreeSet<>());

    static final int MAX_PREFIX_BYTES = 128;
    private static final int MAX_PREFIXES = 64;
    private static final String ROLE_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "durable:";

    public DurableKeyPrefixes {
        all = Collections.unmodifiableSortedSet(new TreeSet<>(all));
    }

    /**
     * Parses the prefixes from a user's configuration. Each may end in {@code *}, and {@code *} alone matches all keys.
     *
     * @throws IllegalArgumentException if there are too many prefixes, or one is not a valid start of a key
     */
    public static DurableKeyPrefixes parse(String settingName, List<String> patterns) {
        if (patterns.size() > MAX_PREFIXES) {
            throw new IllegalArgumentException(
                    settingName + " must have at most " + MAX_PREFIXES + " prefixes, had " + patterns.size());
        }
        SortedSet<String> all = new TreeSet<>();
        for (String text : patterns) {
            String prefix = text.endsWith("*") ? text.substring(0, text.length() - 1) : text;
            byte[] bytes = prefix.getBytes(StandardCharsets.UTF_8);
            boolean isValidText =
                    prefix.indexOf(Key.DIVIDER) < 0 && new String(bytes, StandardCharsets.UTF_8).equals(prefix);
            if (text.isEmpty() || bytes.length > MAX_PREFIX_BYTES || prefix.contains("*") || !isValidText) {
                throw new IllegalArgumentException(settingName + " must contain key prefixes of 1 to "
                        + MAX_PREFIX_BYTES + " bytes of text with * only at the end, had [" + text + "]");
            }
            all.add(prefix);
        }
        return new DurableKeyPrefixes(all);
    }

    /** Extracts the prefixes that a member advertises in its cluster roles. */
    public static DurableKeyPrefixes fromRoles(Collection<String> roles) {
        return new DurableKeyPrefixes(roles.stream()
                .filter(role -> role.startsWith(ROLE_PREFIX))
                .map(role -> role.substring(ROLE_PREFIX.length()))
                .collect(Collectors.toCollection(TreeSet::new)));
    }

    /** Returns the cluster roles with which a member advertises these prefixes. */
    public List<String> toRoles() {
        return all.stream().map(prefix -> ROLE_PREFIX + prefix).toList();
    }

    public boolean isEmpty() {
        return all.isEmpty();
    }

    public DurableKeyPrefixes union(DurableKeyPrefixes others) {
        SortedSet<String> both = new TreeSet<>(all);
        return both.addAll(others.all) ? new DurableKeyPrefixes(both) : this;
    }

    boolean containsAll(DurableKeyPrefixes others) {
        return all.containsAll(others.all);
    }

    public boolean matches(Key key) {
        for (String prefix : all) {
            if (key.name().startsWith(prefix)) {
                return key.type() != Key.Type.PRESENCE;
            }
        }
        return false;
    }
}
