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

/** Which keys are durable: those whose names begin with one of these. Presence never is. */
@Pure
public record Prefixes(SortedSet<String> all) {
    /** No key is durable. */
    public static final Prefixes NONE = new Prefixes(new TreeSet<>());

    static final int MOST_BYTES = 128;
    private static final int MOST = 64;
    private static final String ROLE = MembershipView.OWN_ROLES + "durable:";

    /** Copies the set. */
    public Prefixes {
        all = Collections.unmodifiableSortedSet(new TreeSet<>(all));
    }

    /**
     * As a user has written them: each may end in a star, which alone stands for all keys.
     *
     * @throws IllegalArgumentException if there are too many, or one cannot be the beginning of a key
     */
    public static Prefixes parse(String setting, List<String> written) {
        if (written.size() > MOST) {
            throw new IllegalArgumentException(
                    setting + " must have at most " + MOST + " prefixes, had " + written.size());
        }
        SortedSet<String> all = new TreeSet<>();
        for (String text : written) {
            String prefix = text.endsWith("*") ? text.substring(0, text.length() - 1) : text;
            byte[] bytes = prefix.getBytes(StandardCharsets.UTF_8);
            boolean isText =
                    prefix.indexOf(Key.DIVIDER) < 0 && new String(bytes, StandardCharsets.UTF_8).equals(prefix);
            if (text.isEmpty() || bytes.length > MOST_BYTES || prefix.contains("*") || !isText) {
                throw new IllegalArgumentException(setting + " must have beginnings of keys, of 1 to " + MOST_BYTES
                        + " bytes of text with * only at the end, had [" + text + "]");
            }
            all.add(prefix);
        }
        return new Prefixes(all);
    }

    /** Those of a member with these roles. */
    public static Prefixes inRoles(Collection<String> roles) {
        return new Prefixes(roles.stream()
                .filter(role -> role.startsWith(ROLE))
                .map(role -> role.substring(ROLE.length()))
                .collect(Collectors.toCollection(TreeSet::new)));
    }

    /** The roles by which a member tells them to the others. */
    public List<String> roles() {
        return all.stream().map(prefix -> ROLE + prefix).toList();
    }

    /** Whether no key is durable. */
    public boolean isEmpty() {
        return all.isEmpty();
    }

    /** These and the others. */
    public Prefixes and(Prefixes others) {
        SortedSet<String> both = new TreeSet<>(all);
        return both.addAll(others.all) ? new Prefixes(both) : this;
    }

    boolean includes(Prefixes others) {
        return all.containsAll(others.all);
    }

    boolean covers(Key key) {
        for (String prefix : all) {
            if (key.name().startsWith(prefix)) {
                return key.type() != Key.Type.PRESENCE;
            }
        }
        return false;
    }
}
