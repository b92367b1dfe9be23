package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A cluster member, with the attributes that matter for downing decisions.
 *
 * @param node the member's identity
 * @param phase the member's status
 * @param age the member's position in the order in which members became up, which Pekko calls the up number. The oldest
 *     member has the lowest value, and a member that has never been up has {@link #NOT_YET}
 * @param roles the member's cluster roles, and {@code muster:starting} or {@code muster:started} until it is a voter
 */
public record Voter(NodeId node, Phase phase, int age, SortedSet<String> roles) {
    /** The {@link #age} of a member that has never been up. It sorts after every other age. */
    public static final int NOT_YET = Integer.MAX_VALUE;

    /**
     * Creates a member with an unmodifiable copy of {@code roles}.
     *
     * @throws IllegalArgumentException if {@code age} is negative
     */
    public Voter {
        if (age < 0) {
            throw new IllegalArgumentException("age must be at least 0, was " + age);
        }
        roles = Collections.unmodifiableSortedSet(new TreeSet<>(roles));
    }

    /**
     * Creates a member without roles.
     *
     * @throws IllegalArgumentException if {@code age} is negative
     */
    public static Voter of(NodeId node, Phase phase, int age) {
        return new Voter(node, phase, age, Collections.emptySortedSet());
    }

    /** Returns whether this member has reached {@link Phase#UP}, whatever its status is now. */
    public boolean hasBeenUp() {
        return age != NOT_YET;
    }

    /** Returns a copy of this member with the given status and the same node, age and roles. */
    public Voter in(Phase newPhase) {
        return new Voter(node, newPhase, age, roles);
    }
}
